// `large-publish.bench.ts [grpc|tls|http] [LISTENERS]` publishes a config of 1 MiB three times on a
// server with 512 MiB. Fails unless every listener gets each version within that memory.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { md5 } from '../src/kernel/hash.ts'
import { GrpcClient } from '../test/adapters/grpc/client.ts'
import { makeCertificate } from '../test/support/certificate.ts'
import { eventually, makeDirectory, TestServer } from '../test/support/server.ts'

const [transport = 'grpc', count = '1000'] = process.argv.slice(2)
const MIB = 2 ** 20
const MEMORY_MIB = 512
const CONFIG = { dataId: 'large', group: 'G', tenant: '' }

/** Waits until the config's MD5 differs from `known`, and returns the content. */
type Listener = (known: string) => Promise<unknown>

const folder = makeDirectory()
const { cert, key } = makeCertificate(folder)
const flags = [
  // All listeners have one address.
  '--http.connections_per_client_max=10000',
  `--server.memory=${MEMORY_MIB}MiB`,
  `--grpc.tls_cert=${cert}`,
  `--grpc.tls_key=${key}`,
]
await using server = await TestServer.start({ flags }, folder)
using clients = new DisposableStack()
const url = `${server.url}/nacos/v1/cs/configs`

async function connectListener(): Promise<Listener> {
  const client = clients.use(new GrpcClient(server.grpc, transport === 'tls' ? 'https' : 'http'))
  client.setUp({ abilityTable: {} })
  await client.next()
  // Real clients send this request every 5 s, and a silent one would be disconnected.
  clients.use(setInterval(() => void client.request('HealthCheckRequest').catch(String), 5_000))
  // The windows of the Java client, with which the socket fills before flow control applies.
  client.session.settings({ initialWindowSize: MIB })
  client.session.setLocalWindowSize(MIB)
  const configListenContexts = [{ ...CONFIG, md5: '' }]
  await client.request('ConfigBatchListenRequest', { listen: true, configListenContexts })
  const read = async (): Promise<unknown> => {
    while ((await client.next()).type !== 'ConfigChangeNotifyRequest');
    return (await client.request('ConfigQueryRequest', CONFIG)).json['content']
  }
  return () => (client.session.destroyed ? Promise.resolve('disconnected') : read())
}

async function longPoll(known: string): Promise<string> {
  const body = `Listening-Configs=large%02G%02${known}%01`
  const poll = { method: 'POST', headers: { 'long-pulling-timeout': '30000' }, body }
  while ((await (await fetch(`${url}/listener`, poll)).text()) === '');
  return (await fetch(`${url}?dataId=large&group=G`)).text()
}

async function publish(content: string): Promise<void> {
  const body = new URLSearchParams({ ...CONFIG, content })
  assert.equal(await (await fetch(url, { method: 'POST', body })).text(), 'true')
}

const listeners: Listener[] = []
while (listeners.length < Number(count)) {
  const length = Math.min(100, Number(count) - listeners.length)
  const connect = async (): Promise<Listener> =>
    transport === 'http' ? longPoll : connectListener()
  listeners.push(...(await Promise.all(Array.from({ length }, connect))))
}
let previous = ''
for (const version of ['1', '2', '3']) {
  const content = version.padEnd(MIB, 'key=value\n')
  const known = previous
  const began = performance.now()
  const reads = listeners.map(async (listen) => (await listen(known).catch(String)) === content)
  await eventually(() => publish(content))
  const served = (await Promise.all(reads)).filter(Boolean).length
  const seconds = ((performance.now() - began) / 1_000).toFixed(1)
  const status = readFileSync(`/proc/${server.pid}/status`, 'utf8')
  const peakMib = Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1_024)
  console.log(`${transport}: ${served} of ${count} listeners in ${seconds} s, peak ${peakMib} MiB`)
  const metrics = await (await fetch(`${server.url}/metrics`)).text()
  for (const [line] of metrics.matchAll(/^cairn_\w+\{cause=.* [1-9]\d*$/gm)) console.log(line)
  assert.ok(served === listeners.length && peakMib < MEMORY_MIB)
  previous = md5(content)
}
