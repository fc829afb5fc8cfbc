import { selfTestBatchEngine } from '../../../../src/adapters/dns/udp-batch/self-test.ts'

const fault = selfTestBatchEngine()

/**
 * Whether the batched UDP engine works on this machine. If not, its tests are skipped with a
 * warning.
 */
export const isBatchEngineAvailable: boolean = fault === undefined
if (fault !== undefined) console.warn(`the batched engine is not tested: ${fault}`)
