import { once } from 'node:events'
import { createServer, type AddressInfo, type Server } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import type { ProbeEgressSettings } from '../../../src/adapters/probes/egress-policy.ts'
import { NetworkProber } from '../../../src/adapters/probes/network-prober.ts'
import type { HostLookup } from '../../../src/adapters/resolver/host-resolver.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import type { HealthCheck, ProbeResult } from '../../../src/core/health/check.ts'
import { SimClock } from '../../sim/clock.ts'
import { eventually } from '../../support/eventually.ts'

const NO_NAMES = { lookUp: () => Promise.resolve({ addresses: [] }) }

const servers: Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
})

async function listen(): Promise<number> {
  const server = createServer((socket) => socket.on('error', () => {}))
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

function runCheck(
  check: HealthCheck,
  guard: Partial<ProbeEgressSettings> = {},
): Promise<ProbeResult> {
  const all = { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: 100, ...guard }
  const prober = new NetworkProber(all, new SimClock(), NO_NAMES)
  return new Promise((resolve) => void prober.probe(check, resolve))
}

function tcp(port: number, ip = '127.0.0.1'): HealthCheck {
  return { checker: { type: 'TCP' }, ip: parseHost(ip), port: parsePort(`${port}`) }
}

test('an open port passes and a closed port fails as refused', async () => {
  const port = await listen()
  expect(await runCheck(tcp(port))).toEqual({ outcome: 'passed', error: '' })
  const closed = servers.splice(0)
  await Promise.all(closed.map((server) => once(server.close(), 'close')))
  expect(await runCheck(tcp(port))).toEqual({ outcome: 'failed', error: 'refused' })
})

test.each(['[0:0:0:0:0:ffff:7f00:1]', '::ffff:127.0.0.1%eth9'])(
  '%s is checked as the address that it spells, if the egress policy allows that',
  async (ip) => {
    const check = tcp(await listen(), ip)
    expect((await runCheck(check)).outcome).toBe('passed')
    const denied = await runCheck(check, { exceptNetworks: ['127.0.0.1'] })
    expect(denied.error).toBe('network_not_allowed')
  },
)

test('does not connect to an address that the egress policy denies', async () => {
  const result = await runCheck(tcp(await listen()), { exceptNetworks: ['127.0.0.1'] })
  expect(result).toEqual({ outcome: 'untried', error: 'network_not_allowed' })
})

test.each([
  ['the only address', ['127.0.0.1'], [], 'passed', ''],
  ['the address that accepts', ['127.0.0.2', '127.0.0.3', '127.0.0.1'], [], 'passed', ''],
  ['every address', ['127.0.0.2', '127.0.0.3'], [], 'failed', 'refused'],
  ['only allowed addresses', ['127.0.0.2', '127.0.0.1'], ['127.0.0.1'], 'failed', 'refused'],
  ['no denied address', ['127.0.0.1'], ['127.0.0.1'], 'untried', 'network_not_allowed'],
  ['nothing if it has no address', [], [], 'untried', 'unknown_name'],
])('a check of a host name uses %s', async (_, addresses, exceptNetworks, outcome, error) => {
  const settings = { networks: ['127.0.0.0/8'], exceptNetworks, perHostMax: 100 }
  const resolver = { lookUp: () => Promise.resolve({ addresses }) }
  const prober = new NetworkProber(settings, new SimClock(), resolver)
  const check = tcp(await listen(), 'db.test')
  expect(await new Promise((resolve) => void prober.probe(check, resolve))).toEqual({
    outcome,
    error,
  })
})

test.each<HealthCheck['checker']>([
  { type: 'REDIS', user: '', password: 'secret' },
  { type: 'MYSQL', user: '', password: '', command: '' },
])('a denied name is judged by its last address, which gets no data: %j', async (checker) => {
  const denial = { addresses: [], isDenied: true }
  let lookup: HostLookup = denial
  const settings = { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: 100 }
  const prober = new NetworkProber(settings, new SimClock(), { lookUp: async () => lookup })
  const check = { ...tcp(await listen(), 'db.test'), checker }
  const received: number[] = []
  servers[0]?.on('connection', (socket) =>
    socket.resume().on('close', () => received.push(socket.bytesRead)),
  )
  const errorAfter = (next: HostLookup, run: HealthCheck = check): Promise<string> => {
    lookup = next
    return new Promise((resolve) => void prober.probe(run, ({ error }) => resolve(error)))
  }
  expect(await errorAfter(denial)).toBe('unknown_name')
  expect(await errorAfter({ addresses: ['127.0.0.1'] }, tcp(check.port, 'db.test'))).toBe('')
  for (let i = 0; i < 8; i++) expect(await errorAfter(denial)).toBe('name_denied')
  await eventually(() => expect(received).toEqual(Array(9).fill(0)))
  await Promise.all(servers.splice(0).map((server) => once(server.close(), 'close')))
  expect(await errorAfter({ addresses: [] })).toBe('unknown_name')
  for (let i = 0; i < 3; i++) expect(await errorAfter(denial)).toBe('name_not_found')
})

test("a name of Cairn's own without an address is lost, although its last address works", async () => {
  let addresses = ['127.0.0.1']
  const settings = { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: 100 }
  const lookUp = async () => ({ addresses, isOwn: true })
  const prober = new NetworkProber(settings, new SimClock(), { lookUp })
  const check = tcp(await listen(), 'db.test')
  const run = () => new Promise((resolve) => void prober.probe(check, resolve))
  expect(await run()).toEqual({ outcome: 'passed', error: '' })
  addresses = []
  expect(await run()).toEqual({ outcome: 'untried', error: 'name_not_found' })
})

test('slow name resolution is not counted as a failure of the instance', async () => {
  const clock = new SimClock()
  const lookUp = () => {
    clock.pass(1_150)
    return Promise.resolve({ addresses: ['127.0.0.1'] })
  }
  const settings = { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: 100 }
  const prober = new NetworkProber(settings, clock, { lookUp })
  const check = tcp(await listen(), 'db.test')
  const result = await new Promise((onResult) => void prober.probe(check, onResult))
  expect(result).toEqual({ outcome: 'untried', error: 'unknown_name' })
})

test('checks of one address are rate limited per second', async () => {
  const clock = new SimClock()
  const guard = { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: 2 }
  const prober = new NetworkProber(guard, clock, NO_NAMES)
  const check = tcp(await listen())
  const next = (): Promise<string> =>
    new Promise((resolve) => void prober.probe(check, ({ outcome }) => resolve(outcome)))
  expect([await next(), await next(), await next()]).toEqual(['passed', 'passed', 'untried'])
  clock.pass(1_000)
  expect(await next()).toBe('passed')
})

test('an aborted attempt reports no further result', async () => {
  const guard = { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: 2 }
  const results: ProbeResult[] = []
  const check = tcp(await listen())
  const attempt = new NetworkProber(guard, new SimClock(), NO_NAMES).probe(check, (result) =>
    results.push(result),
  )
  expect(attempt.abort()).toEqual({ outcome: 'silent', error: 'timeout' })
  // Wait until an attempt that started later has completed.
  expect(await runCheck(check)).toEqual({ outcome: 'passed', error: '' })
  expect(results).toEqual([])
})
