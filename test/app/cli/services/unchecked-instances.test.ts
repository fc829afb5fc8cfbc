import { expect, test, vi } from 'vitest'
import type { CommandContext } from '../../../../src/app/cli/command-types.ts'
import { parseJob } from '../../../support/parse-job.ts'
import { describeState } from '../../../../src/app/cli/services/instance-state.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import type { InstanceJson } from '../../../../src/api/services.ts'

async function cairn(
  url: string,
  line: string,
  flags: Readonly<Record<string, string>> = {},
  whileRegistered?: () => Promise<void>,
): Promise<string> {
  const job = parseJob(line, flags)
  if (typeof job === 'string') throw new Error(job)
  let printed = ''
  const write = (text: string): string => (printed += text)
  await job({
    url,
    zone: 'nacos.',
    write,
    writeStderr: write,
    waitForSignal: async (): Promise<true> => {
      await expect.poll(() => printed).toContain('DNS name')
      await whileRegistered?.()
      return true
    },
  } as unknown as CommandContext)
  return printed
}

test('tables call an instance unchecked, while JSON keeps its health', async () => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const { targets } = fixture.prober
  targets.set('lost.test:80', { afterMs: 1, finding: { outcome: 'untried', error: 'emfile' } })
  targets.set('good.test:80', { afterMs: 1, finding: { outcome: 'passed', error: '' } })
  for (const host of ['lost', 'good'])
    await cairn(url, `register web ${host}.test:80`, { persistent: 'true' })
  await expect
    .poll(() => {
      for (let i = 0; i < 20; i++) fixture.clock.pass(500)
      return cairn(url, 'service show web')
    })
    .toMatch(/lost\.test:80 .*unchecked/)
  const why = await cairn(url, 'why web')
  expect(why).toMatch(/lost\.test:80 .*unchecked/)
  expect(why).toMatch(/good\.test:80 .* healthy/)
  expect(await cairn(url, 'instance list web', { output: 'json' })).not.toContain('unchecked')
  for (const path of ['service?serviceName=web', 'host?ip=lost.test']) {
    const response = await fetch(`${url}/cairn/v1/${path}`)
    const { instances } = (await response.json()) as { instances: readonly InstanceJson[] }
    const unchecked = instances.filter((instance) => describeState(instance) === 'unchecked')
    expect(unchecked).toMatchObject([{ ip: 'lost.test', state: 'well', reason: null }])
  }
})

test('register says that a declared check does not run, and --use-check runs it', async () => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const register = 'register cart 127.0.0.2:9'
  expect(await cairn(url, register)).not.toContain('does not run')
  await cairn(url, 'service set cart check=http:/livez,all_instances=false')
  const skipped = await cairn(url, register, {}, async () => {
    expect(await cairn(url, 'why cart')).toContain('Check of 127.0.0.2 does not run')
  })
  expect(skipped).toContain('does not run on 127.0.0.2:9; pass --use-check')
  const checked = await cairn(url, register, { 'use-check': 'true' }, async () => {
    expect(await cairn(url, 'service show cart')).toMatch(/livez[^]*127\.0\.0\.2:9 .*pending/)
  })
  expect(checked).not.toContain('does not run')
})

test('an instance that is added without a check is not pending', async () => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  // A pending state would end within moments, so only the write itself shows it every time.
  const register = vi.spyOn(fixture.member.naming, 'register')
  const printed = await cairn(url, 'instance add cart 127.0.0.2:9', { check: 'none' })
  expect(printed).toContain('DNS name')
  expect(printed).not.toContain('pending')
  expect(register.mock.calls.map(([, spec]) => spec.pending)).toEqual([undefined])
})

test('the lists of instances note a check that does not run', async () => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const instance = 'serviceName=cart&ip=127.0.0.2&port=9&healthy=false'
  await fetch(`${url}/nacos/v1/ns/instance?${instance}`, { method: 'POST' })
  await cairn(url, 'service set cart check=http:/livez,all_instances=false')
  const row = /127\.0\.0\.2:9 .*check does not run/
  expect(await cairn(url, 'instance list', { unhealthy: 'true' })).toMatch(row)
  expect(await cairn(url, 'instance list cart')).toMatch(row)
})

test.each([
  ['no_answer', 'failed', 'no response', 'within 700 ms'],
  ['timeout', 'silent', 'timed out', 'after 700 ms'],
] as const)('%s comes with its time', async (code, outcome, text, time) => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  fixture.prober.targets.set('slow.test:80', { afterMs: 1, finding: { outcome, error: code } })
  await cairn(url, 'service add web check=http:/,timeout=700ms')
  await cairn(url, 'register web slow.test:80', { persistent: 'true' })
  for (let i = 0; i < 60; i++) fixture.clock.pass(500)
  expect(await cairn(url, 'why web')).toContain(`(last check: ${text} ${time})`)
  for (const line of ['service show web', 'instance list web'])
    expect(await cairn(url, line)).toMatch(new RegExp(`^slow.test:80 .*${text} ${time}`, 'm'))
})
