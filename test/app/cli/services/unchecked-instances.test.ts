import { expect, test } from 'vitest'
import { runServiceCommand } from '../../../../src/app/cli/services/commands.ts'
import { describeState } from '../../../../src/app/cli/services/instance-state.ts'
import { listInstances, showService } from '../../../../src/app/cli/services/show.ts'
import { parseServiceCommand, SERVICE_VERBS } from '../../../../src/app/cli/services/usage.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import type { InstanceJson } from '../../../../src/api/services.ts'

async function cairn(
  url: string,
  line: string,
  flags: Readonly<Record<string, string>> = {},
  whileRegistered?: () => Promise<void>,
): Promise<string> {
  const [name, ...args] = line.split(' ')
  const verb = SERVICE_VERBS.find((candidate) => candidate === name)
  if (verb === undefined) throw new Error(`no command ${name}`)
  const parsed = parseServiceCommand(verb, args, new Map(Object.entries(flags)))
  if (typeof parsed === 'string') throw new Error(parsed)
  let printed = ''
  const write = (text: string): string => (printed += text)
  await runServiceCommand(parsed, {
    url,
    zone: 'nacos.',
    write,
    writeStderr: write,
    waitForSignal: async (): Promise<true> => {
      await expect.poll(() => printed).toContain('DNS name')
      await whileRegistered?.()
      return true
    },
  })
  return printed
}

test('tables call an instance unchecked, while JSON and YAML keep its health', async () => {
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
      return cairn(url, 'checks web')
    })
    .toMatch(/lost\.test:80 .*unchecked/)
  const why = await cairn(url, 'why web')
  expect(why).toMatch(/lost\.test:80 .*unchecked/)
  expect(why).toMatch(/good\.test:80 .* healthy/)
  expect(await cairn(url, 'checks web', { output: 'yaml' })).not.toContain('unchecked')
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
  await cairn(url, 'policy cart check=http:/livez')
  const skipped = await cairn(url, register, {}, async () => {
    expect(await cairn(url, 'why cart')).toContain('Check of 127.0.0.2 does not run')
  })
  expect(skipped).toContain('does not run on 127.0.0.2:9; pass --use-check')
  const checked = await cairn(url, register, { 'use-check': 'true' }, async () => {
    expect(await cairn(url, 'checks cart')).toMatch(/livez[^]*127\.0\.0\.2:9 .*pending/)
  })
  expect(checked).not.toContain('does not run')
})

test('the YAML list of all unhealthy instances keeps its released notes', async () => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const instance = 'serviceName=cart&ip=127.0.0.2&port=9&healthy=false'
  await fetch(`${url}/nacos/v1/ns/instance?${instance}`, { method: 'POST' })
  await cairn(url, 'policy cart check=http:/livez')
  const args = parseServiceCommand('checks', ['cart'], new Map())
  if (typeof args === 'string') throw new Error(args)
  for (const output of ['table', 'yaml'] as const) {
    let printed = ''
    const write = (text: string): string => (printed += text)
    await listInstances(
      { ...args, name: '', output },
      {
        url,
        zone: 'nacos.',
        write,
        writeStderr: write,
        waitForSignal: () => Promise.resolve(true),
      },
    )
    expect(printed).toContain('127.0.0.2:9')
    expect(printed.includes('check does not run')).toBe(output === 'table')
  }
  const piped = { stdout: '', stderr: '' }
  await listInstances(args, {
    url,
    zone: 'nacos.',
    write: (text) => (piped.stdout += text),
    writeStderr: (text) => (piped.stderr += text),
    waitForSignal: () => Promise.resolve(true),
  })
  expect(piped.stdout).not.toContain('does not run')
  expect(piped.stderr).toContain('the check does not run on 127.0.0.2:9')
})

test.each([
  ['no_answer', 'failed', 'no response', 'within 700 ms'],
  ['timeout', 'silent', 'timed out', 'after 700 ms'],
] as const)('%s comes with its time, except in a piped row', async (code, outcome, text, time) => {
  await using fixture = new HttpFixture()
  fixture.members = []
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  fixture.prober.targets.set('slow.test:80', { afterMs: 1, finding: { outcome, error: code } })
  await cairn(url, 'policy web check=http:/,timeout=700ms')
  await cairn(url, 'register web slow.test:80', { persistent: 'true' })
  for (let i = 0; i < 60; i++) fixture.clock.pass(500)
  expect(await cairn(url, 'why web')).toContain(`(last check: ${text} ${time})`)
  const args = parseServiceCommand('checks', ['web'], new Map())
  if (typeof args === 'string') throw new Error(args)
  for (const command of [showService, listInstances]) {
    const piped = { stdout: '', stderr: '' }
    await command(args, {
      url,
      zone: 'nacos.',
      write: (part) => (piped.stdout += part),
      writeStderr: (part) => (piped.stderr += part),
      waitForSignal: () => Promise.resolve(true),
    })
    expect(piped.stdout).toContain(text)
    expect(piped.stdout).not.toContain(time)
    expect(piped.stderr).toBe(`note: slow.test:80: ${text} ${time}\n`)
  }
})
