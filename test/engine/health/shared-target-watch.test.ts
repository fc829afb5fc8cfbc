import { expect, test } from 'vitest'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { parsePort } from '../../../src/core/registry/ids.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build } from '../build.ts'
import { toWrite } from '../grants.ts'

const WEB = ref('web')
const FIRST = instance(1, { port: parsePort('8001') })
const SECOND = instance(1, { port: parsePort('8002') })

test('the status names registered instances for as long as they share a check port', async () => {
  const { naming, serviceFacts } = (await build()).member
  const listShared = async () => (await serviceFacts.read()).sharedTargets
  for (const each of [FIRST, SECOND]) await naming.register(toWrite(WEB), each)
  expect(await listShared()).toEqual([])

  const input = parseCheck({ type: 'http', port: 9001 })
  await naming.services.setCheck(toWrite(WEB), { cluster: undefined, input, isDryRun: false })
  const addresses = [`${FIRST.ip}:8001`, `${FIRST.ip}:8002`]
  expect(await listShared()).toEqual([{ ref: WEB, addresses }])

  await naming.register(toWrite(WEB), {
    ...SECOND,
    metadata: new Map([['management.port', '9002']]),
  })
  expect(await listShared()).toEqual([])
})
