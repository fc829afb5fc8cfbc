import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { SqliteEphemeralStore } from '../../../src/adapters/sqlite/ephemeral-store.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { configWrites } from '../../../src/core/config/records.ts'
import { publishRelease } from '../../../src/core/config/mutations.ts'
import { parseConfigGroup, parseDataId, versionId } from '../../../src/core/config/ids.ts'
import { FORMAL } from '../../../src/core/config/state.ts'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

/**
 * `start.ts [instances|configs|empty] [COUNT] [ROUNDS]`: measures the time until a server with
 * COUNT stored entries is ready, the CPU time of each thread, and memory use.
 */
const [kind = 'instances', ...numbers] = process.argv.slice(2)
const [count = 100_000, rounds = 5] = numbers.map(Number)
/** Number of entries per write. */
const BATCH_SIZE = 90
const SERVICES = 10_000
const CONTENT_LENGTH = 2_048
/** Time for the server to write its compile cache for the next start. */
const WRITING_MS = 500
/** Length of a clock tick in /proc. */
const TICK_MS = 10

const folder = makeDirectory()

async function fillInstances(store: SqliteStore, copy: SqliteEphemeralStore): Promise<void> {
  const since = Date.now()
  const timeouts = ['preserved.heart.beat.timeout', 'preserved.ip.delete.timeout']
  const metadata = timeouts.map((key) => [key, '3600000'])
  const common = { weight: 1, enabled: true, healthy: true, since }
  const durable: (readonly [string, string])[] = []
  for (let i = 0; i < count; i++) {
    const address = `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}#80#DEFAULT`
    const key = `instance/public/DEFAULT_GROUP/service-${i % SERVICES}/${address}`
    if (i % 2 === 0) durable.push([`${key}#p`, JSON.stringify({ ...common, metadata: [] })])
    else copy.put(`${key}#e`, () => JSON.stringify({ ...common, metadata }))
  }
  await writeAll(store, durable)
}

async function fillConfigs(store: SqliteStore): Promise<void> {
  const entries: (readonly [string, string])[] = []
  for (let i = 0; i < count; i++) {
    const ref = {
      namespace: PUBLIC_NAMESPACE,
      group: parseConfigGroup('G'),
      dataId: parseDataId(`c-${i}`),
    }
    const content = `key=${i}\n`.padEnd(CONTENT_LENGTH, 'x=1\n')
    const request = {
      channel: FORMAL,
      addresses: [],
      content,
      type: 'properties',
      encryptedDataKey: '',
      details: { description: '', use: '', effect: '', schema: '' },
      app: '',
      labels: [],
      expectedMd5: undefined,
      message: '',
    }
    const at = millis(Date.now())
    const moment = {
      id: versionId(at * 1_000 + i),
      number: 1,
      at,
      author: { user: '', address: '10.0.0.1' },
    }
    const text = { md5: md5(content), bytes: Buffer.byteLength(content) }
    const step = publishRelease(undefined, ref, request, text, moment)
    if (step === 'stale') throw new Error('stale')
    for (const { key, value } of configWrites(step, content)) entries.push([key, value ?? ''])
  }
  await writeAll(store, entries)
}

async function writeAll(
  store: SqliteStore,
  entries: readonly (readonly [string, string])[],
): Promise<void> {
  for (let i = 0; i < entries.length; i += BATCH_SIZE) {
    await store.commit(writeOf(Object.fromEntries(entries.slice(i, i + BATCH_SIZE))))
  }
}

/** Returns the CPU time of each thread in ms, by thread name. */
function threadsOf(pid: number): Readonly<Record<string, number>> {
  const threads: Record<string, number> = {}
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    const line = readFileSync(`/proc/${pid}/task/${id}/stat`, 'utf8')
    const end = line.lastIndexOf(')')
    const name = line.slice(line.indexOf('(') + 1, end)
    const [user, system] = line
      .slice(end + 2)
      .split(' ')
      .slice(11, 13)
      .map(Number)
    threads[name] = (threads[name] ?? 0) + ((user ?? 0) + (system ?? 0)) * TICK_MS
  }
  return threads
}

function memoryOf(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) / 1024)
}

/** Throws unless the server has the last stored entry. */
async function assertLoaded({ url }: TestServer): Promise<void> {
  const read = async (path: string) => (await fetch(`${url}/nacos/v1/${path}`)).text()
  const last = count - 1
  if (kind === 'configs') assert.match(await read(`cs/configs?group=G&dataId=c-${last}`), /^key=/)
  if (kind === 'instances')
    assert.match(await read(`ns/instance/list?serviceName=service-${last % SERVICES}`), /"ip"/)
}

async function round(): Promise<number> {
  const began = performance.now()
  const flags = ['--grpc.port=off', '--log.level=warn']
  // This script owns the directory, so stopping the server does not delete it.
  const server = await TestServer.start({ flags }, folder)
  const readyMs = Math.round(performance.now() - began)
  const threads = threadsOf(server.pid)
  const cpuMs = Object.values(threads).reduce((sum, ms) => sum + ms, 0)
  const memoryMiB = memoryOf(server.pid, 'VmRSS')
  console.log(JSON.stringify({ readyMs, cpuMs, memoryMiB, threads }))
  await assertLoaded(server)
  await setTimeout(WRITING_MS)
  await server.stop('SIGKILL')
  return readyMs
}

try {
  {
    await using store = await SqliteStore.open(join(folder, 'data', 'durable.db'))
    await using copy = await SqliteEphemeralStore.open(join(folder, 'data', 'copy.db'))
    if (kind === 'instances') await fillInstances(store, copy)
    if (kind === 'configs') await fillConfigs(store)
  }
  const times: number[] = []
  for (let i = 0; i < rounds; i++) times.push(await round())
  times.sort((a, b) => a - b)
  console.log(JSON.stringify({ kind, count, least: times[0], median: times[rounds >> 1] }))
} finally {
  rmSync(folder, { recursive: true, force: true })
}
