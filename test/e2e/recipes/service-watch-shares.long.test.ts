// Draws services with weights, splits, sites, dead instances and hosts that are other services.
// `SERVICES` sets their number.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { encode } from 'dns-packet'
import { expect, test } from 'vitest'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import { startWatch } from './service-watch.ts'

const SERVICES = Number(process.env['SERVICES'] ?? 20)
/** The standard deviation of a share is then at most 0.35 percentage points. */
const LOOKUPS = 20_000
const BATCH = 100
const TIMEOUTS = {
  'preserved.heart.beat.timeout': '3600000',
  'preserved.ip.delete.timeout': '3600000',
}
const HOST_KINDS = ['service', 'cname', 'alias'] as const

const rng = new SeededRng(7)
const draw = <T>(...choices: readonly T[]): T => choices[rng.u32() % choices.length] as T

/** Returns how often each address comes first in the A answers for a name. */
async function countFirstAddresses(port: number, name: string): Promise<Map<string, number>> {
  const query = encode({ type: 'query', questions: [{ name, type: 'A' }] })
  const framed = Buffer.concat([Buffer.of(0, query.length), query])
  const batch = Buffer.concat(Array.from({ length: BATCH }, () => framed))
  const socket = connect(port, '127.0.0.1')
  const counts = new Map<string, number>()
  let received = Buffer.alloc(0)
  for (let done = 0; done < LOOKUPS; done++) {
    if (done % BATCH === 0) socket.write(batch)
    while (received.length < 2 || received.length < 2 + received.readUInt16BE(0))
      received = Buffer.concat([received, ((await once(socket, 'data')) as [Buffer])[0]])
    // Each record has a compressed owner. Skip the CNAMEs.
    let at = framed.length
    while (received.readUInt16BE(at + 2) !== 1) at += 12 + received.readUInt16BE(at + 10)
    const address = received.subarray(at + 12, at + 16).join('.')
    counts.set(address, (counts.get(address) ?? 0) + 1)
    received = received.subarray(2 + received.readUInt16BE(0))
  }
  socket.destroy()
  return counts
}

async function addService(api: NacosApi, index: number, hosts: readonly string[]): Promise<void> {
  const name = `s${index}`
  const split = draw('', 'v=2:1', 'v=2:5', 'v=2:30', 'v=2:10;v=3:20')
  const policy = {
    'dns.locality': draw('off', 'prefer', 'spill', 'only'),
    ...(split && { 'dns.split': split }),
  }
  const metadata = encodeURIComponent(JSON.stringify(policy))
  const query = `serviceName=${name}&protectThreshold=${draw(0, 0, 0.6)}&metadata=${metadata}`
  await api.call('POST', `/nacos/v1/ns/service?${query}`)
  const addresses = Array.from({ length: draw(2, 4, 7, 12) }, (_, i) => `10.1.${index}.${i + 1}`)
  for (const [i, host] of (hosts.length > 0 ? hosts : addresses).entries()) {
    // The first instance keeps the name from being empty in the mode `only`.
    const [cluster, isHealthy, v] =
      i === 0
        ? ['east', true, '1']
        : [draw('east', 'east', 'west', 'north'), draw(true, true, false), draw('1', '1', '2', '3')]
    const own = encodeURIComponent(JSON.stringify({ ...TIMEOUTS, v }))
    const values = `&clusterName=${cluster}&healthy=${isHealthy}&weight=${draw(1, 1, 2, 5)}`
    await api.register(name, host, 80, `${values}&ephemeral=true&metadata=${own}`)
  }
}

test('the files have the shares of A lookups, and an unchanged service causes no reload', async () => {
  await using server = await TestServer.start({ flags: ['--dns.localities=127.0.0.0/8=east'] })
  const { folder } = server
  const api = new NacosApi(server.url)
  const nameHost = async (target: number, kind: (typeof HOST_KINDS)[number]): Promise<string> => {
    if (kind === 'service') return `s${target}.nacos`
    const name = `${kind}${target}.corp.example`
    const args = [
      'record',
      'add',
      name,
      kind.toUpperCase(),
      `s${target}.nacos`,
      '--server',
      server.url,
    ]
    expect(await runCairn(args, { folder })).toMatchObject({ code: 0 })
    return name
  }
  for (let i = 0; i < SERVICES; i++) {
    // Every fifth service has the three before it as its hosts.
    const kinds = i % 5 === 4 ? HOST_KINDS : []
    const hosts = await Promise.all(kinds.map((kind, k) => nameHost(i - 1 - ((i + k) % 3), kind)))
    await addService(api, i, hosts)
  }
  const names = Array.from({ length: SERVICES }, (_, i) => `s${i}`)
  const flags = ['--dns-server', `127.0.0.1:${server.dns}`, '--run', 'echo run >>runs']
  await using watch = startWatch(folder, [...names, 'last', ...flags])
  const countRuns = () => readFileSync(join(folder, 'runs'), 'utf8').match(/run/g)?.length
  await eventually(() => expect(countRuns()).toBe(1))

  let largestError = 0
  for (const name of names) {
    const lines = [...watch.read(`${name}.conf`).matchAll(/server (\S+):80 weight=(\d+)/g)]
    const weights = new Map(lines.map(([, address = '', weight]) => [address, Number(weight)]))
    const total = [...weights.values()].reduce((a, b) => a + b, 0)
    const counts = await countFirstAddresses(server.dns, `${name}.nacos`)
    for (const address of new Set([...weights.keys(), ...counts.keys()])) {
      const error = Math.abs(
        (weights.get(address) ?? 0) / total - (counts.get(address) ?? 0) / LOOKUPS,
      )
      expect(error, `${address} of ${name}`).toBeLessThan(0.02)
      largestError = Math.max(largestError, error)
    }
  }
  console.log(`the largest difference is ${(100 * largestError).toFixed(2)} percentage points`)

  // Each change of another service proves that the watch has read all lists twice more.
  for (const port of [1, 2, 3]) {
    await api.register('last', '10.2.0.1', port)
    await eventually(() => expect(countRuns()).toBe(1 + port))
  }
  expect(watch.stderr().match(/^wrote \S+\/s\d+\.conf/gm)).toHaveLength(SERVICES)
}, 600_000)
