/**
 * Measures what the table of callers adds to an answer in process. Then floods a server with two
 * DNS threads, and checks that single lookups stay listed. Usage: `callers.bench.ts [QUERIES]`.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { CallersResponse } from '../src/api/callers.ts'
import { FastPath } from '../src/core/dns/answer/fast-path.ts'
import { DnsClient } from '../src/core/dns/message/client.ts'
import { createCallerMemory, CallerTable } from '../src/core/dns/callers/caller-table.ts'
import { SeededRng } from '../src/kernel/rng.ts'
import { at, DnsFixture, query } from '../test/core/dns/answer/fixture.ts'
import { ref } from '../test/core/registry/build.ts'
import { digAsync } from '../test/support/dig.ts'
import { TestServer } from '../test/support/server.ts'
import { mainThreadOf } from './cpu-stopwatch.ts'
import { generate } from './dns/generator.ts'
import { NativeTools } from './dns/native.ts'
import { writePackets } from './dns/packets-file.ts'
import { buildPackets, INSTANCES, questionsOf, type Mix } from './dns/packets.ts'
import { populate } from './http/populate.ts'
import { sleep } from './process.ts'
import { LookupQueue } from '../src/core/dns/callers/lookup-queue.ts'

const NAMES = 2_000
/** Most rounds are so short that no other process interrupts them. */
const ROUNDS = 4_001
const ANSWERS = 255

function measureInProcess(clients: number, namesPerClient: number): void {
  const dns = new DnsFixture({ bytes: 1 << 25 })
  const packets = Array.from({ length: NAMES }, (_, i) => {
    dns.put(ref(`s${i}`), [at('10.0.0.1'), at('10.0.0.2'), at('10.0.0.3')])
    return query(`s${i}.nacos.`, 'A')
  })
  const memory = createCallerMemory({ namesMax: 500_000, pairsMax: 200_000 }, 1)
  const table = new CallerTable(memory)
  const queue = new LookupQueue(memory, 0)
  const rng = new SeededRng(1)
  const client = new DnsClient()
  const bytes = new Uint8Array(2_000)
  const view = new DataView(bytes.buffer)
  const open = (callers?: LookupQueue): FastPath =>
    new FastPath({ memory: dns.memory, settings: { ...dns.settings, callers }, rng, client })
  const time = (fast: FastPath): number => {
    const before = performance.now()
    for (let i = 0; i < ANSWERS; i++) {
      const source = rng.u32() % clients
      const packet = packets[(4 * source + (rng.u32() % namesPerClient)) % NAMES] ?? bytes
      client.setV4(0x0a00_0000 + source)
      bytes.set(packet)
      assert(fast.respond(view, 0, packet.length, bytes.length) > 0)
    }
    return ((performance.now() - before) * 1e6) / ANSWERS
  }
  const [plain, recording] = [open(), open(queue)]
  const rounds = Array.from({ length: ROUNDS }, (_, i) => {
    if (i % 200 === 0) queue.tick(++table.now)
    return [time(plain), time(recording)] as const
  })
  const base = formatMedian(rounds.map(([without]) => without))
  const added = formatMedian(rounds.map(([without, total]) => total - without))
  console.log(`${clients} clients, ${table.pairs.size} pairs: ${base} + ${added} ns per answer`)
}

function formatMedian(values: readonly number[]): string {
  return (values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0).toFixed(0)
}

async function flood(queries: number): Promise<void> {
  using native = await NativeTools.make()
  assert(native, 'the flood needs a C compiler')
  await using server = await TestServer.start({
    flags: ['--dns.workers=2', '--health.checks=false', '--dns.warm-up=0s'],
  })
  await populate(server.http, { services: NAMES, instances: 'persistent' })
  const name = questionsOf('a', 1, INSTANCES)[0]?.name ?? ''
  const [service, group] = name.split('.')
  const get = async (path: string): Promise<string> => (await fetch(server.url + path)).text()
  const mainMs = (): number => Number.parseInt(readFileSync(mainThreadOf(server.pid), 'utf8')) / 1e6
  const send = async (mix: Mix, names: number, clients: number, count: number): Promise<number> => {
    const packets = `${native.directory}/packets`
    writePackets(packets, buildPackets(questionsOf(mix, names, INSTANCES)))
    const load = { port: server.dns, pid: server.pid, mix, names, clients, isSpread: true }
    const shape = { seconds: 5, warmupSeconds: 0.1, sockets: 16, window: 32 }
    let answered = 0
    while (answered < count)
      answered += (await generate({ ...load, ...shape, native: { blast: native.blast, packets } }))
        .answered
    return answered
  }
  const phases: Record<string, () => Promise<number>> = {
    '50 clients': async () => {
      const single = sleep(3_000).then(() => digAsync(server.dns, `-b 127.9.9.9 ${name}`))
      return (await Promise.all([send('a', NAMES, 50, queries), single]))[0]
    },
    '65,000 sources': () => send('a', NAMES, 65_000, queries / 10),
    'missing names': () => send('nx', 100_000, 65_000, queries / 10),
    idle: () => sleep(15_000).then(() => 0),
  }
  for (const [phase, run] of Object.entries(phases)) {
    const [before, started] = [mainMs(), performance.now()]
    const answered = await run()
    const mainPercent = ((100 * (mainMs() - before)) / (performance.now() - started)).toFixed(2)
    const memory = /RssAnon:\s*(.*)/.exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))?.[1]
    const rows = (await get('/metrics'))
      .match(/(?<=^cairn_dns_)(?:callers|asked_names) \d+/gm)
      ?.join()
    const path = `/cairn/v1/service/callers?serviceName=${service}&groupName=${group}`
    const { clients, isWhole } = JSON.parse(await get(path)) as CallersResponse
    console.log(phase, JSON.stringify({ answered, mainPercent, memory, rows, isWhole }))
    assert.equal(clients?.filter(({ ip }) => ip === '127.9.9.9').length, 1)
  }
}

measureInProcess(1, NAMES)
measureInProcess(500, 200)
measureInProcess(500, NAMES)
const queries = Number(process.argv[2] ?? 10_000_000)
if (queries > 0) await flood(queries)
