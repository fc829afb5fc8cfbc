import { assert, expect, test } from 'vitest'
import { runServiceCommand } from '../../../../src/app/cli/services/commands.ts'
import { parseServiceCommand } from '../../../../src/app/cli/services/usage.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

test('history shows a drain that comes together with a weight', async () => {
  await using fixture = new HttpFixture()
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const register = 'POST /nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=80'
  await fixture.text(register)
  await fixture.text(`${register}&weight=2&metadata=dns.drain%3Dtrue`)
  const command = parseServiceCommand('history', ['orders'], new Map())
  assert(typeof command !== 'string')
  let printed = ''
  const write = (text: string) => (printed += text)
  await runServiceCommand(command, {
    url,
    zone: 'nacos.',
    write,
    writeStderr: write,
    waitForSignal: () => Promise.resolve(true),
  })
  expect(printed).toMatch(/weight 1 to 2, .*, drained /)
})
