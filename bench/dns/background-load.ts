import type { DnsLoad, DnsMeasurement } from './load-types.ts'
import type { Churning } from './plan.ts'

/** Longer than the generator needs to start and to drain. */
const MARGIN_SECONDS = 0.5

/**
 * Runs a measurement while Cairn changes its own registry or blocks its main thread.
 * See commit-preload.ts.
 */
export async function whileBusy(
  controlPort: number | undefined,
  churn: Churning,
  load: DnsLoad,
  measure: () => Promise<DnsMeasurement>,
): Promise<DnsMeasurement> {
  if (controlPort === undefined || churn === 0) return await measure()
  const control = async (query: string): Promise<number> => {
    const response = await fetch(`http://127.0.0.1:${controlPort}/?${query}`)
    return Number(await response.text())
  }
  if (churn === 'blocked') {
    await control(`block=${(load.warmupSeconds + load.seconds + MARGIN_SECONDS) * 1_000}`)
    return await measure()
  }
  const made = await control(`changes=${churn}`)
  const start = performance.now()
  const measured = await measure()
  const changes = (await control('changes=0')) - made
  const changesPerSecond = Math.round((changes / (performance.now() - start)) * 1_000)
  if (measured.churn === undefined) return measured
  return { ...measured, churn: { ...measured.churn, changesPerSecond } }
}
