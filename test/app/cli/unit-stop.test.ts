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

/** Returns the fields of a response in which one instance is free after `freeInMs`. */
function freeIn(freeInMs: number, waitsFor: string): object {
  const instance = { service: 'web', ip: '10.0.0.2', port: 80, offeredBy: [] }
  return { instances: [{ ...instance, freeInMs, waitsFor }] }
}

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
    // Only the first question for free times finds somebody who still has an instance.
    const isRepeated = requests.filter((path) => path === 'free').length > 1
    response.setHeader('connection', 'close')
    if (found === 'down') response.statusCode = 503
    response.end(
      JSON.stringify({
        replacement,
        checker: 'TCP',
        drain: 'draining',
        clearInMs: 0,
        instances: [],
        silentMembers: [],
        ...(isRepeated ? {} : fields),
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

test('a unit drains all its instances before it asks when they are free', async () => {
  const requests: string[] = []
  await stop(['available'], 'active', { clearInMs: 100 }, { instances: [':80', ':81'], requests })
  expect(requests.slice(0, 3)).toEqual(['drain', 'drain', 'free'])
})

test.each([
  ['callers', 'web 127.0.0.1:80 is drained\n'],
  ['proxies', NOT_DRAINED],
])('a unit outwaits the grace of another host that waits for %s', async (holder, result) => {
  // The other host is back after 48 s.
  const replacements = [...Array.from({ length: 12 }, () => 'expected'), 'available']
  expect(await stop(replacements, 'active', freeIn(34_000, holder))).toBe(WAITING + result)
})

test('a unit that waits for another host outlasts a failure of the server', async () => {
  const output = await stop(['expected', 'down', 'available'])
  expect(output).toBe(`${WAITING}web 127.0.0.1:80 is drained\n`)
  expect(await stop(['expected', 'down'])).toContain('stops without a drain')
  expect(await stop(['down', 'available'])).toContain('stops without a drain')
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

test('a unit waits until the server says that its instance is free', async () => {
  const requests: string[] = []
  const output = await stop(['available'], 'active', freeIn(100, 'proxies'), { requests })
  expect(output).toContain('waiting 1 s for proxies')
  expect(requests).toEqual(['drain', 'free', 'free'])
})
