import { parseArgs } from 'node:util'
import { cpuSince, describeMachine, readCpu, readRss } from '../../../bench/process.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { requestMember } from './http-client.ts'
import { enterLab, Lab } from './lab.ts'
import { measurePropagation, quantileOf } from './propagation.ts'

const HELP = `node test/manual/cluster/measure.ts MEASUREMENT [options]   (as root: it creates network namespaces)
  spread      time from a registration on member a until member c returns it over DNS
  rest        resource usage of idle members
  --seconds 30
  --changes 500       changes per second
  --instances 100000  registered over connections, 1,000 each
`

const MEMBERS = ['a', 'b', 'c'] as const

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seconds: { type: 'string', default: '30' },
      changes: { type: 'string', default: '500' },
      instances: { type: 'string', default: '100000' },
    },
  })
  const [what] = positionals
  if (what !== 'spread' && what !== 'rest') return console.log(HELP)
  if (enterLab()) return
  await using lab = new Lab(MEMBERS)
  await Promise.all(MEMBERS.map((name) => lab.start(name)))
  console.log(describeMachine())
  const ms = Number(values.seconds) * 1_000
  if (what === 'spread') await spread(lab, Number(values.changes), ms)
  else await rest(lab, Number(values.instances), ms)
}

async function spread(lab: Lab, perSecond: number, ms: number): Promise<void> {
  await measurePropagation(lab, 100, 3_000)
  const read = await reader(lab)
  const { changes, refused, lost, seen } = await measurePropagation(lab, perSecond, ms)
  const [p50, p99, most] = [0.5, 0.99, 1].map((q) => quantileOf(seen, q))
  console.log(`${changes} changes, ${refused} rejected, ${lost} not seen within 5 s`)
  console.log(`visible on the other member after ${p50} ms, p99 ${p99} ms, max ${most} ms`)
  console.log(await read())
}

async function rest(lab: Lab, instances: number, ms: number): Promise<void> {
  const host = (i: number): string => lab.members[i % lab.members.length]?.address ?? ''
  const clients: GrpcClient[] = []
  const keep = setInterval(() => {
    for (const client of clients) client.request('HealthCheckRequest').catch(() => undefined)
  }, 5_000)
  for (let i = 0; i < instances / 1_000; i++) {
    const client = new GrpcClient(9_848, 'http', host(i))
    await hold(client, i)
    clients.push(client)
  }
  await sleep(10_000)
  const read = await reader(lab)
  await sleep(ms)
  console.log(await read())
  clearInterval(keep)
  for (const client of clients) client.session.destroy()
}

/** Registers 1,000 instances of one service over one connection. */
async function hold(client: GrpcClient, number: number): Promise<void> {
  await client.request('ServerCheckRequest')
  client.setUp()
  await sleep(50)
  const instances = Array.from({ length: 1_000 }, (_, i) => {
    const ip = `10.${50 + (number >> 6)}.${(number & 63) * 4 + (i >> 8)}.${i & 255}`
    return { ip, port: 80, ephemeral: true, healthy: true, enabled: true, weight: 1 }
  })
  const names = { namespace: 'public', serviceName: `rest${number}`, groupName: 'DEFAULT_GROUP' }
  const request = { ...names, type: 'batchRegisterInstance', instances }
  const { json } = await client.request('BatchInstanceRequest', request)
  if (json['resultCode'] !== 200) throw new Error(JSON.stringify(json))
}

/** Returns a function that reports the resource usage of each member since this call. */
async function reader(lab: Lab): Promise<() => Promise<string>> {
  const begin = performance.now()
  const before = await Promise.all(
    lab.members.map(async ({ name, address }) => {
      const pid = lab.serverOf(name)?.pid ?? 0
      return { name, address, pid, cpu: readCpu(pid), bytes: await peerBytesOf(address) }
    }),
  )
  return async () => {
    const seconds = (performance.now() - begin) / 1_000
    const rows = before.map(async ({ name, address, pid, cpu, bytes }) => {
      const share = (cpuSince(pid, cpu).run / 1e7 / seconds).toFixed(1)
      const rate = (((await peerBytesOf(address)) - bytes) / 1_000 / seconds).toFixed(1)
      const memory = Math.round(readRss(pid))
      return `${name}: ${share} % of a core, ${rate} kB/s to peers, ${memory} MB`
    })
    return (await Promise.all(rows)).join('\n')
  }
}

/** Returns the bytes that a member has sent to its peers, excluding TLS overhead. */
async function peerBytesOf(address: string): Promise<number> {
  const page = (await requestMember(address, 'GET', '/metrics')) ?? ''
  const sent = page.matchAll(/^cairn_peer_bytes_total\{.*way="sent".*\} (\S+)$/gm)
  return [...sent].reduce((sum, [, bytes]) => sum + Number(bytes), 0)
}

await main()
