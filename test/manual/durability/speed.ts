import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { SqliteEphemeralStore } from '../../../src/adapters/sqlite/ephemeral-store.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'

/**
 * `speed.ts [SECONDS]`: measures the cost of the durable store and the ephemeral store. CPU time is
 * that of the main thread. To simulate a slow disk, set LD_PRELOAD=disk.so
 * DISK_DATA=/an/empty/folder DISK_SYNC_US=5000.
 */
const seconds = Number(process.argv[2] ?? 5)
const folder = process.env['DISK_DATA'] ?? mkdtempSync(join(tmpdir(), 'cairn-speed-'))
const IN_FLIGHT = 64
const INSTANCES = 100_000

/** Returns the CPU time of all threads of the process, in ms. */
function cpuMsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before)
  return Math.round((user + system) / 1000)
}

const textOf = (i: number): string =>
  JSON.stringify({
    ip: `10.0.${(i >> 8) & 255}.${i & 255}`,
    port: 8080,
    weight: 1,
    metadata: { version: `1.${i % 10}`, 'preserved.register.source': 'SPRING_CLOUD' },
  })

const keyOf = (i: number): string =>
  `public/DEFAULT_GROUP/service-${i % 1000}/10.0.0.1#${i}#DEFAULT`

async function writes(store: SqliteStore): Promise<unknown> {
  const took: number[] = []
  const end = performance.now() + seconds * 1000
  const cpu = process.threadCpuUsage()
  using delay = monitorEventLoopDelay({ resolution: 1 })
  delay.enable()
  const writer = async (): Promise<void> => {
    while (performance.now() < end) {
      const begin = performance.now()
      await store.commit(writeOf({ [keyOf(took.length % 10_000)]: textOf(took.length) }))
      took.push(performance.now() - begin)
    }
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, writer))
  const used = process.threadCpuUsage(cpu)
  took.sort((a, b) => a - b)
  const at = (share: number): string => (took[Math.floor(took.length * share)] ?? 0).toFixed(1)
  return {
    perSecond: Math.round(took.length / seconds),
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    cpuUsPerWrite: Math.round((used.user + used.system) / took.length),
    loopDelayP99Ms: (delay.percentile(99) / 1e6).toFixed(1),
  }
}

async function load(store: SqliteStore): Promise<unknown> {
  for (let i = 0; i < INSTANCES; i += 100) {
    const keys = Array.from({ length: 100 }, (_, j) => [keyOf(i + j), textOf(i + j)] as const)
    await store.commit(writeOf(Object.fromEntries(keys)))
  }
  await store[Symbol.asyncDispose]()
  const cpu = process.cpuUsage()
  const begin = performance.now()
  await using again = await SqliteStore.open(join(folder, 'durable.db'))
  const openMs = Math.round(performance.now() - begin)
  using mirror = new StoreMirror(again)
  await mirror.until(() => mirror.position !== undefined)
  const allMs = Math.round(performance.now() - begin)
  assert.equal(mirror.entries.size, INSTANCES)
  return { entries: mirror.entries.size, openMs, allMs, cpuMs: cpuMsSince(cpu) }
}

async function copies(): Promise<unknown> {
  const path = join(folder, 'copy.db')
  let writtenMs = performance.now()
  {
    await using copy = await SqliteEphemeralStore.open(path)
    for (let i = 0; i < INSTANCES; i++) copy.put(keyOf(i), () => textOf(i))
  }
  writtenMs = performance.now() - writtenMs
  const loadCpu = process.cpuUsage()
  const begin = performance.now()
  await using copy = await SqliteEphemeralStore.open(path)
  const loaded = new Map<string, unknown>()
  await copy.load((page) => {
    for (const [key, text] of page) loaded.set(key, JSON.parse(text))
  })
  const loadMs = performance.now() - begin
  const loadCpuMs = cpuMsSince(loadCpu)
  assert.equal(loaded.size, INSTANCES)
  const cpu = process.threadCpuUsage()
  for (let i = 0; i < seconds * 100; i++) {
    for (let j = 0; j < 10; j++) copy.put(keyOf((i * 7919 + j) % INSTANCES), () => textOf(i))
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
  const { user, system } = process.threadCpuUsage(cpu)
  return {
    entries: loaded.size,
    writtenMs: Math.round(writtenMs),
    loadAndParseMs: Math.round(loadMs),
    loadCpuMs,
    cpuShareAt1000PerSecond: ((user + system) / seconds / 1e6).toFixed(3),
  }
}

try {
  const store = await SqliteStore.open(join(folder, 'durable.db'))
  console.log('writes', JSON.stringify(await writes(store)))
  console.log('store', JSON.stringify(await load(store)))
  console.log('copy', JSON.stringify(await copies()))
} finally {
  rmSync(folder, { recursive: true })
}
