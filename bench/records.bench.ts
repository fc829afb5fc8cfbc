// `records.bench.ts [RECORDS] [COMMAND]` compares a change among 100,000 stored records with one
// among 100, and measures how much their import delays DNS answers and heartbeats. With dnsperf, it
// also compares the cost of an answer with a zone file's. COMMAND is a build's `cairn`.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { DnsClient } from '../test/support/dns-client.ts'
import { makeDirectory, TestServer } from '../test/support/server.ts'
import { threadsOf } from './cpu-stopwatch.ts'
import { findProgram, run, sleep } from './process.ts'

const [count = '100000', command] = process.argv.slice(2)
const SMALL = 100
/** Enough for the median to come after the warm-up of the compiler. */
const ROUNDS = 21
const CHANGES = 100
const HEARTBEAT = '/nacos/v1/ns/instance/beat?serviceName=web&ip=10.0.0.1&port=80'

function formatZone(zone: string, size: number): string {
  const lines = Array.from({ length: size }, (_, i) => {
    return `h${i} A 10.${i >> 16}.${(i >> 8) & 255}.${i & 255}\n`
  })
  return `$ORIGIN ${zone}.\n$TTL 60\n@ SOA ns admin 1 1h 1h 1w 5\n@ NS h0\n${lines.join('')}`
}

async function start(): Promise<TestServer> {
  const folder = makeDirectory()
  mkdirSync(join(folder, 'zones'))
  writeFileSync(join(folder, 'zones/file.test.zone'), formatZone('file.test', SMALL))
  const flags = ['--dns.workers=1', '--log.level=error']
  return await TestServer.start({ flags, command: command && resolve(command) }, folder)
}

async function send(server: TestServer, line: string, form = {}): Promise<void> {
  const [method = '', path = ''] = line.split(' ')
  const response = await fetch(server.url + path, { method, body: new URLSearchParams(form) })
  assert.ok(response.ok, await response.text())
}

function importZone(server: TestServer, size: number): Promise<void> {
  return send(server, 'POST /cairn/v1/records/import', { content: formatZone('kept.test', size) })
}

/** Returns the CPU time in µs that the threads spend while the work runs. */
async function measureCpu(threads: readonly string[], work: () => Promise<void>): Promise<number> {
  const read = (): number =>
    threads.reduce((sum, path) => sum + Number.parseInt(readFileSync(path, 'utf8'), 10), 0)
  const before = read()
  await work()
  return (read() - before) / 1_000
}

function percentile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) * share)] ?? 0
}

/** Repeats a request until the work ends, and describes its latencies. */
async function watch(work: Promise<void>, request: () => Promise<unknown>): Promise<string> {
  const state = { isDone: false }
  const finish = (): void => void (state.isDone = true)
  work.then(finish, finish)
  const times: number[] = []
  do {
    const began = performance.now()
    await request()
    times.push(performance.now() - began)
    await sleep(10)
  } while (!state.isDone)
  const [median, p99, max] = [0.5, 0.99, 1].map((share) => percentile(times, share).toFixed(1))
  return `median ${median}, p99 ${p99}, max ${max} ms`
}

async function measureChange(server: TestServer, round: number): Promise<number> {
  const cpu = await measureCpu(threadsOf(server.pid, ''), async () => {
    for (let i = 0; i < CHANGES; i++) {
      const form = { name: `h${i}.kept.test`, values: `10.200.${round}.${i}` }
      await send(server, 'PUT /cairn/v1/record', form)
    }
  })
  return cpu / CHANGES
}

async function measureAnswer(server: TestServer, domain: string): Promise<number> {
  const path = join(server.folder, 'queries')
  writeFileSync(path, Array.from({ length: SMALL }, (_, i) => `h${i}.${domain} A\n`).join(''))
  const repeats = 500
  const cpu = await measureCpu(threadsOf(server.pid, 'dns-'), async () => {
    await run(`dnsperf -s 127.0.0.1 -p ${server.dns} -d ${path} -n ${repeats}`.split(' '))
  })
  return cpu / (SMALL * repeats)
}

/** Alternates between the subjects, and returns the median of each. */
async function compare(
  subjects: readonly ((round: number) => Promise<number>)[],
): Promise<readonly string[]> {
  const results = subjects.map((): number[] => [])
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, measure] of subjects.entries()) results[i]?.push(await measure(round))
  }
  return results.map((values) => `${percentile(values, 0.5).toFixed(1)} µs`)
}

await using small = await start()
await using large = await start()
await importZone(small, SMALL)
await send(large, 'POST /nacos/v1/ns/instance?serviceName=web&ip=10.0.0.1&port=80')
using dns = new DnsClient(large.dns)
for (const [phase, work] of [
  ['Idle', () => sleep(2_000)],
  ['Import', () => importZone(large, Number(count))],
] as const) {
  const began = performance.now()
  const running = work()
  const [answers, heartbeats] = await Promise.all([
    watch(running, () => dns.query('web.nacos', 'A')),
    watch(running, () => send(large, `PUT ${HEARTBEAT}`)),
    running,
  ])
  const seconds = ((performance.now() - began) / 1_000).toFixed(1)
  console.log(`${phase}, ${seconds} s. DNS: ${answers}. Heartbeats: ${heartbeats}`)
}
const [few, many] = await compare([small, large].map((it) => (round) => measureChange(it, round)))
console.log(`CPU per change: ${few} among ${SMALL} records, ${many} among ${count}`)
if (findProgram('dnsperf') !== undefined) {
  const content = Array.from({ length: SMALL }, (_, i) => `10.9.0.${i} h${i}.free.test\n`).join('')
  await send(small, 'POST /cairn/v1/records/import', { content })
  const domains = ['file.test', 'kept.test', 'free.test']
  const [file, zone, loose] = await compare(domains.map((it) => () => measureAnswer(small, it)))
  console.log(`CPU per answer: ${file} from a file, ${zone} from a stored zone, ${loose} without`)
}
