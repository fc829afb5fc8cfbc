import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { parseArgs } from 'node:util'
import { errorMessage } from '../../src/kernel/errors.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import type { TestServer } from '../../test/support/server.ts'
import { buildServer, readMemoryMib } from '../built-server.ts'
import { measureUnderAbuse } from './abuse.ts'
import { DnsBursts, NAME_VARIANT_QUERIES } from './dns-bursts.ts'
import { FIXED_REQUESTS } from './fixed-requests.ts'
import { FLOOD_KINDS, measureUnderFlood } from './flood-latency.ts'
import { HttpRequests } from './http-requests.ts'
import { NO_BEATS, startLarge, targetOf } from './large-registry.ts'
import { MemoryCgroup } from './memory-cgroup.ts'

/**
 * `src/launcher/node bench/hostile/small-host.ts [--mib 512] [--seconds 40] [--count 2000] [--only
 * TEXT] [--dist DIR]` runs every load of this directory against one built server that holds 20,000
 * instances in a cgroup with little memory. Exits with 1 if the server dies, exceeds the memory,
 * or loses instances, heartbeats or DNS queries.
 */
const { values } = parseArgs({
  options: {
    mib: { type: 'string', default: '512' },
    seconds: { type: 'string', default: '40' },
    count: { type: 'string', default: '2000' },
    only: { type: 'string', default: '' },
    dist: { type: 'string' },
  },
})
const mib = Number(values.mib)
const seconds = Number(values.seconds)
const INSTANCES = 20_000
/** The registry has six times this many instances. Valid requests deregister a few. */
const SIZE = 3_400

/** A load, which resolves with a remark for its row and throws if the server fails. */
type Load = readonly [name: string, run: (server: TestServer) => Promise<string>]

function abuse(isUnreadLists: boolean): Load[1] {
  return async (server) => {
    const options = { connections: 2_000, beating: 500, seconds, isUnreadLists }
    const { beats, lost, beatP50, expired, unanswered } = await measureUnderAbuse(server, options)
    if (lost + expired + unanswered > 0) process.exitCode = 1
    return (
      `${lost} of ${beats} heartbeats lost (p50 ${beatP50.toFixed(0)} ms), ` +
      `${expired} instances expired, ${unanswered} DNS queries unanswered`
    )
  }
}

function flood(kind: (typeof FLOOD_KINDS)[number]): Load {
  const run: Load[1] = async (server) => {
    const { p99 } = await measureUnderFlood(server, kind)
    return `registration p99 ${p99.toFixed(0)} ms`
  }
  return [`flood of ${kind}`, run]
}

async function sendRequests(server: TestServer): Promise<string> {
  const rng = new SeededRng(7)
  const requests = new HttpRequests(rng)
  const queries = new DnsBursts(rng)
  const target = targetOf(server)
  for (const request of [...FIXED_REQUESTS, ...NAME_VARIANT_QUERIES]) await request.send(target)
  for (let i = 0; i < Number(values.count); i++) {
    await (i % 2 === 0 ? requests : queries).next().send(target)
  }
  return ''
}

/** Registers instances until the server rejects one, which must be for lack of memory. */
async function fill({ url }: TestServer): Promise<string> {
  let count = 0
  const register = async (): Promise<string> => {
    for (;;) {
      const i = count++
      const ip = `10.${100 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}`
      const query = `serviceName=fill${Math.floor(i / 5)}&ip=${ip}&port=80&metadata=${NO_BEATS}`
      const response = await fetch(`${url}/nacos/v1/ns/instance?${query}`, { method: 'POST' })
      const text = await response.text()
      if (!response.ok) return text
    }
  }
  const [error = ''] = await Promise.all(Array.from({ length: 16 }, register))
  if (!error.includes('naming.memory_max')) throw new Error(error)
  return error
}

const LOADS: readonly Load[] = [
  ['abusive connections', abuse(false)],
  ['unread lists', abuse(true)],
  ...FLOOD_KINDS.map(flood),
  ['fixed and random requests', sendRequests],
  ['registrations up to the limit', fill],
]

async function countInstances({ url }: TestServer): Promise<number> {
  const response = await fetch(`${url}/nacos/v1/ns/operator/metrics?onlyStatus=false`)
  return ((await response.json()) as { instanceCount: number }).instanceCount
}

function createCgroup(): MemoryCgroup | undefined {
  try {
    return new MemoryCgroup(mib * 2 ** 20)
  } catch (error) {
    console.log(`no cgroup (${errorMessage(error)}); setting server.memory and the heap limit`)
    return undefined
  }
}

async function runLoads(): Promise<void> {
  using build = await buildServer(values.dist)
  using cgroup = createCgroup()
  const limits = {
    CAIRN_SERVER_MEMORY: `${mib}MiB`,
    NODE_OPTIONS: `--max-heap-size=${mib * 0.75}`,
  }
  const limited = cgroup === undefined ? { env: limits } : { wrapper: cgroup.wrapper }
  await using server = await startLarge(SIZE, { ...limited, command: build.command })
  console.log('load: peak RSS in MiB, instances, remark')
  const chosen = LOADS.filter(([name]) => name.includes(values.only))
  for (const [name, run] of [['start', async () => ''] satisfies Load, ...chosen]) {
    const remark = await run(server)
    const peak = readMemoryMib(server.pid, 'VmHWM')
    const instances = await countInstances(server)
    console.log(`${name}: ${peak.toFixed(0)}, ${instances}, ${remark}`)
    if (peak > mib || instances < INSTANCES) process.exitCode = 1
    // Resets the peak.
    writeFileSync(`/proc/${server.pid}/clear_refs`, '5')
  }
  if (cgroup !== undefined) console.log(`peak of the cgroup: ${cgroup.peakMib.toFixed(0)} MiB`)
}

// Some requests make the server send pushes and webhooks, which must not leave this host.
if (Object.keys(networkInterfaces()).every((name) => name === 'lo')) await runLoads()
else {
  const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user']
  const script = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...process.argv]
  const { status } = spawnSync('unshare', [...asRoot, '--net', ...script], { stdio: 'inherit' })
  process.exitCode = status ?? 1
}
