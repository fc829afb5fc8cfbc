import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { stopUnit } from '../../../src/app/cli/unit/stop.ts'

const OWN = { ip: '127.0.0.1', port: 80, state: 'well' }
const PEER = { ip: '10.0.0.12', port: 80 }
const RESTARTING = { ...PEER, state: 'draining', drain: { owner: '10.0.0.12/nginx' } }
const WAITING = 'waiting for another instance that can take over\n'
const NOT_DRAINED = 'web 127.0.0.1:80 is not drained, because no other instance can take over\n'

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

/**
 * Runs `cairn unit stop` and returns its output. The server lists the next of `peers` in each
 * response and repeats the last. Each such response takes 4 s on the command's clock.
 */
async function stop(peers: readonly object[], activeState = 'active', own = OWN): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'nginx.toml')
  writeFileSync(file, '[service.web]\ninstances = [":80"]\n')
  writeFileSync(join(folder, 'systemctl'), `#!/bin/sh\necho ${activeState}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', folder)
  let listings = 0
  vi.spyOn(performance, 'now').mockImplementation(() => listings * 4_000)
  await using server = createServer(({ url = '' }, response) => {
    const isListing = url.startsWith('/cairn/v1/service?')
    const peer = isListing ? peers[Math.min(listings++, peers.length - 1)] : undefined
    const instances = peer === undefined ? [own] : [own, peer]
    response.setHeader('connection', 'close')
    response.end(JSON.stringify({ instances, checker: 'TCP', drain: 'draining', clearInMs: 0 }))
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
  const peers = [RESTARTING, { ...PEER, state: 'unhealthy' }, { ...PEER, state: 'well' }]
  expect(await stop(peers)).toBe(`${WAITING}web 127.0.0.1:80 is drained\n`)
})

test('the wait ends if the other instance does not return', async () => {
  expect(await stop([RESTARTING])).toBe(WAITING + NOT_DRAINED)
})

test.each([
  ['the instance is the only one', [], 'active'],
  ['an operator has drained the other', [{ ...RESTARTING, drain: { by: 'ops' } }], 'active'],
  ['the application has crashed', [RESTARTING], 'failed'],
])('a unit does not wait if %s', async (_, peers, activeState) => {
  expect(await stop(peers, activeState)).toBe(NOT_DRAINED)
})

test('a unit waits for a member that still takes all instances for unhealthy', async () => {
  const peers = [
    { ...PEER, state: 'unhealthy' },
    { ...PEER, state: 'well' },
  ]
  const output = await stop(peers, 'active', { ...OWN, state: 'unhealthy' })
  expect(output).toContain(`${WAITING}web 127.0.0.1:80 is drained\n`)
})
