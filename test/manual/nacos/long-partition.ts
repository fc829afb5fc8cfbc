import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Nacos } from '../../../src/client/index.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { PartitionProxy } from './partition-proxy.ts'
import { portOf, program } from './program.ts'
import { logStep } from './log-step.ts'
import { StartedRegistry } from './started-registry.ts'
import { bridgeTo, listedAt, REMOTE_LOGIN, endpointAt } from './remote.ts'

/**
 * `long-partition.ts PORT COMMAND [MINUTES]` starts a registry with COMMAND on PORT of 127.0.0.1
 * and partitions the bridge from it for MINUTES. The bridge's `keep` is half of that time. Prints
 * each state change.
 */
const [port, command = ''] = [Number(process.argv[2]), process.argv[3]]
if (!(port > 0) || command === '')
  throw new Error('usage: long-partition.ts PORT COMMAND [MINUTES]')
const MINUTES = Number(process.argv[4] ?? 120)
const MINUTE = 60_000

await using _ = await StartedRegistry.start(port, command)
const line = await freeHttpPort()
using cut = await PartitionProxy.open(line, port)
const remote = new Nacos(`127.0.0.1:${port}`, { ...REMOTE_LOGIN, timeout: MINUTE })

async function start(ip: string) {
  const server = await program(ip)
  return { server, registered: await remote.register('orders', { ip, port: portOf(server) }) }
}

const [stays, dies, leaves] = [
  await start('127.0.0.1'),
  await start('127.0.0.2'),
  await start('127.0.0.3'),
]
const folder = makeDirectory()
const file = join(folder, 'bridge.toml')
writeFileSync(file, `${bridgeTo(`http://127.0.0.1:${line}`, folder)}keep = "${MINUTES * 30}s"\n`)
const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`, '--health.checks=true']
await using server = await TestServer.start({ flags }, folder)
using dns = new DnsClient(server.dns)
const local = new Nacos(server.url)
await local.register('mine', { ip: '10.2.0.1', port: 80 })

let shown = ''
await watch(MINUTE / 4)
assert.equal(shown, 'connected; DNS returns .1 .2 .3 of .1 .2 .3; 1 instances are exported')
cut.silence()
dies.server.close()
await Promise.all([dies.registered.remove(), leaves.registered.remove()])
const fresh = await start('127.0.0.4')
logStep('partitioned. Meanwhile .2 exits, .3 deregisters but keeps running, and .4 starts')
await watch(MINUTES * MINUTE)
assert.match(shown, /^cut;/)
cut.isCut = false
logStep('the partition is healed')
await watch(1.5 * MINUTE)
assert.equal(shown, 'connected; DNS returns .1 .4 of .1 .4; 1 instances are exported')
await Promise.all([local.close(), remote.close()])
for (const started of [stays, leaves, fresh]) started.server.close()

async function watch(ms: number): Promise<void> {
  for (const end = performance.now() + ms; performance.now() < end; await sleep(250)) {
    const now = await look()
    if (now !== shown) logStep(`  ${now}`)
    shown = now
  }
}

async function look(): Promise<string> {
  const answered = endsOf(await dns.addresses('orders.nacos'))
  const all = endsOf(await listedAt({ address: `127.0.0.1:${server.http}` }, 'orders'))
  const status = await fetch(`${server.url}/cairn/v1/bridges`)
  const [bridge] = (await status.json()) as readonly { readonly cutSince: string | null }[]
  const state = bridge?.cutSince === null ? 'connected' : 'cut'
  const ours = await listedAt(endpointAt(port), 'mine')
  return `${state}; DNS returns ${answered} of ${all}; ${ours.length} instances are exported`
}

function endsOf(addresses: readonly string[]): string {
  return addresses.toSorted().join(' ').replaceAll('127.0.0', '') || 'none'
}
