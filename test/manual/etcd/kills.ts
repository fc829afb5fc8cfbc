import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { CryptoRng } from '../../../src/adapters/dns/forward/crypto-rng.ts'
import { StoreClient, INTERNAL_WRITE } from '../../../src/engine/store-client.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { startEtcds } from '../../support/etcd-process.ts'
import { accessTo, MemberStore } from '../../support/etcd-fixture.ts'

// Three members increment three counters while etcd members are killed at random. Each acknowledged
// increment must be applied exactly once.
// Usage: node test/manual/etcd/kills.ts [KILLS]

const NAMES = ['a', 'b', 'c']
const KEYS = ['n0', 'n1', 'n2']

interface Counting {
  readonly member: MemberStore
  readonly durable: StoreClient
  readonly numbers: Map<string, number>
}

const folder = mkdtempSync(join(tmpdir(), 'cairn-kills-'))
const etcds = await startEtcds(NAMES)
await Promise.all(etcds.map((etcd) => etcd.waitUntilReady()))
const urls = etcds.map(({ url }) => url)
const counting = await Promise.all(NAMES.map((name, i) => open(name, urls.slice(i))))
const made = new Map(KEYS.map((key) => [key, 0]))
const failed = new Map<string, number>()
const run = { isOver: false, madeAt: performance.now(), longestMs: 0 }

async function open(name: string, own: readonly string[]): Promise<Counting> {
  const member = await MemberStore.open(join(folder, name), accessTo(...own, ...urls), name)
  const telemetry = { event: () => undefined }
  const clock = new SystemClock()
  const deps = { store: member.store, clock, rng: new CryptoRng(), telemetry }
  const durable = new StoreClient(deps)
  const numbers = new Map<string, number>()
  durable.addConsumer({
    prefix: 'n',
    read: (change) => change,
    apply: (changes) => {
      for (const { key, value } of changes) numbers.set(key, Number(value))
    },
  })
  await durable.start()
  return { member, durable, numbers }
}

async function count({ durable, numbers }: Counting, key: string): Promise<void> {
  while (!run.isOver) {
    try {
      await durable.write(INTERNAL_WRITE, () => {
        return { changes: [{ key, value: String((numbers.get(key) ?? 0) + 1) }], outcome: 1 }
      })
      made.set(key, (made.get(key) ?? 0) + 1)
      run.longestMs = Math.max(run.longestMs, performance.now() - run.madeAt)
      run.madeAt = performance.now()
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      failed.set(error.code, (failed.get(error.code) ?? 0) + 1)
    }
    await sleep(30)
  }
}

const tasks = counting.flatMap((counter) => KEYS.map((key) => count(counter, key)))
const kills = Number(process.argv[2] ?? 10)
for (let i = 0; i < kills; i++) {
  await sleep(1_500)
  const etcd = etcds[Math.floor(Math.random() * etcds.length)]
  await etcd?.kill()
  await sleep(1_500)
  etcd?.start()
  await etcd?.waitUntilReady()
}
await sleep(1_500)
run.isOver = true
await Promise.all(tasks)
await sleep(1_500)
let isRight = true
for (const [key, steps] of made) {
  const values = counting.map(({ numbers }) => numbers.get(key) ?? 0)
  const most = steps + (failed.get('timeout') ?? 0)
  isRight &&= new Set(values).size === 1 && values.every((value) => value >= steps && value <= most)
  console.log(`${key}: ${steps} acknowledged, values on the members: ${values.join(', ')}`)
}
console.log(`failed: ${JSON.stringify(Object.fromEntries(failed))}`)
console.log(`${kills} kills, longest time without a write ${Math.round(run.longestMs)} ms`)
for (const { member } of counting) await member[Symbol.asyncDispose]()
for (const etcd of etcds) await etcd[Symbol.asyncDispose]()
rmSync(folder, { recursive: true, force: true })
process.exit(isRight ? 0 : 1)
