import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { stopUnit } from '../../../src/app/cli/unit/stop.ts'

const WAITING = 'waiting for another instance that can take over\n'
const NOT_DRAINED = 'web 127.0.0.1:80 is not drained, because no other instance can take over\n'

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

/**
 * Runs `cairn unit stop` and returns its output. The server gives the next of `replacements` to
 * each drain, and repeats the last. Each such response takes 4 s on the command's clock. Every
 * response also has `fields`. The last part of each request's path is added to `requests`.
 */
async function stop(
  replacements: readonly string[],
  activeState = 'active',
  fields: object = {},
  { instances = [':80'], requests = [] as string[] } = {},
): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'nginx.toml')
  writeFileSync(file, `[service.web]\ninstances = ${JSON.stringify(instances)}\n`)
  writeFileSync(join(folder, 'systemctl'), `#!/bin/sh\necho ${activeState}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', folder)
  let drains = 0
  vi.spyOn(performance, 'now').mockImplementation(() => drains * 4_000)
  await using server = createServer(({ url = '' }, response) => {
    requests.push(url.replace(/\?.*/, '').replace(/.*\//, ''))
    const isDrain = url.endsWith('/instance/drain')
    const found = isDrain ? replacements[Math.min(drains++, replacements.length - 1)] : undefined
    const replacement = found === 'available' ? undefined : found
    response.setHeader('connection', 'close')
    response.end(
      JSON.stringify({
        replacement,
        checker: 'TCP',
        drain: 'draining',
        clearInMs: 0,
        mayHaveProxies: false,
        ...fields,
      }),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  let output = ''
  const write = (text: string): void => void (output += text)
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const context = { url, zone: 'nacos.', write, writeStderr: write }
  const args = { verb: 'stop', unit: 'nginx', file, env: {} } as const
  await stopUnit(args, { ...context, waitForSignal: async () => true })
  return output
}

test('in a rolling restart, a unit waits for the previous host and then drains', async () => {
  const replacements = ['expected', 'expected', 'available']
  expect(await stop(replacements)).toBe(`${WAITING}web 127.0.0.1:80 is drained\n`)
})

test('a unit outwaits a host that first waits for its proxies', async () => {
  // The other host is still away after 12 s.
  const replacements = ['expected', 'expected', 'expected', 'available']
  expect(await stop(replacements)).toBe(`${WAITING}web 127.0.0.1:80 is drained\n`)
})

test('a unit drains all its instances before it asks for proxies', async () => {
  const requests: string[] = []
  await stop(['available'], 'active', { clearInMs: 100 }, { instances: [':80', ':81'], requests })
  expect(requests.slice(0, 3)).toEqual(['drain', 'drain', 'proxies'])
})

test('a unit waits for proxies after an earlier drain has left the caches', async () => {
  const output = await stop(['available'], 'active', { clearInMs: 0, mayHaveProxies: true })
  expect(output).toContain('waiting 5 s for DNS caches and proxies')
})

test('the wait ends if the other instance does not return', async () => {
  expect(await stop(['expected'])).toBe(WAITING + NOT_DRAINED)
})

test.each([
  ['nobody can take over', 'none', 'active'],
  ['the application has crashed', 'expected', 'failed'],
])('a unit does not wait if %s', async (_, replacement, activeState) => {
  expect(await stop([replacement], activeState)).toBe(NOT_DRAINED)
})

test.each([
  [false, 1],
  [true, 6],
])('if the name has proxies: %s, a unit waits %i s', async (mayHaveProxies, seconds) => {
  const output = await stop(['available'], 'active', { clearInMs: 100, mayHaveProxies })
  expect(output).toContain(`waiting ${seconds} s for DNS caches and proxies`)
})
