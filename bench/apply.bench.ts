// `apply.bench.ts COMMAND...` compares builds of `cairn`, such as dist/cairn and that of a release.
// It measures the CPU time of command and server for applies that move no traffic, and the longest
// delay of a heartbeat meanwhile, and during a release of 2,000 services. It also times the drain
// of a host with 100 services.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { TestServer } from '../test/support/server.ts'
import { cpuSince, readCpu } from './process.ts'

const ROUNDS = 3
const BEAT = '/nacos/v1/ns/instance/beat?serviceName=beating&ip=127.0.0.1&port=1'

interface Cost {
  readonly cpuMs: number
  readonly wallMs: number
}

// The instances are in 127.0.0.0/8, so the listener needs all addresses. Use a network namespace.
await using listener = createServer((socket) => socket.resume().on('error', () => undefined))
await new Promise<void>((done) => void listener.listen(0, '0.0.0.0', done))
const { port } = listener.address() as AddressInfo

function formatFile(services: number, block: number, ttl: number): string {
  return Array.from({ length: services }, (_, i) => {
    const address = `127.${block}.${i >> 8}.${i & 255}:${port}`
    const check = 'check = { type = "tcp", interval = "1h" }'
    return `[service.s${i}]\nttl = ${ttl}\n${check}\ninstances = ["${address}"]\n`
  }).join('')
}

async function apply(command: string, server: TestServer, text: string): Promise<Cost> {
  const file = join(server.folder, 'services.toml')
  writeFileSync(file, text)
  const words = [command, 'apply', file, '--owner=bench', '--prune', `--server=${server.url}`]
  const [before, started] = [readCpu(server.pid), performance.now()]
  const script = 'TIMEFORMAT="%U %S"; time "$@" >/dev/null'
  const { stderr } = await promisify(execFile)('bash', ['-c', script, '-', ...words])
  const [user = 0, system = 0] = stderr.trim().split(/\s/).slice(-2).map(Number)
  const cpuMs = (user + system) * 1_000 + cpuSince(server.pid, before).run / 1e6
  return { cpuMs, wallMs: performance.now() - started }
}

/** Sends a heartbeat every 10 ms until `work` has ended, and returns the longest delay. */
async function watchHeartbeats(server: TestServer, work: Promise<unknown>): Promise<number> {
  const state = { hasEnded: false }
  void Promise.allSettled([work]).then(() => (state.hasEnded = true))
  let longestMs = 0
  while (!state.hasEnded) {
    const started = performance.now()
    await (await fetch(server.url + BEAT, { method: 'PUT' })).text()
    longestMs = Math.max(longestMs, performance.now() - started)
    await sleep(10)
  }
  await work
  return longestMs
}

function start(command: string): Promise<TestServer> {
  const flags = ['--dns.workers=1', '--log.level=error', '--health.checks=true']
  return TestServer.start({ flags, command })
}

async function measure(command: string, services: number): Promise<Record<string, Cost>> {
  await using server = await start(command)
  const first = await apply(command, server, formatFile(services, 1, 5))
  const wait = ['apply', join(server.folder, 'services.toml'), '--owner=bench', '--wait']
  await promisify(execFile)(command, [...wait, `--server=${server.url}`])
  const unchanged = await apply(command, server, formatFile(services, 1, 5))
  return { first, unchanged, 'new TTL': await apply(command, server, formatFile(services, 1, 6)) }
}

/** Returns the median time of a drain. The other instance of each service is on one other host. */
async function timeHostDrain(command: string): Promise<number> {
  await using server = await start(command)
  const run = (...words: string[]) =>
    promisify(execFile)(command, [...words, `--server=${server.url}`])
  const instances = `instances = ["127.3.0.1:${port}", "127.3.0.2:${port}"]\n`
  const file = join(server.folder, 'services.toml')
  writeFileSync(
    file,
    Array.from({ length: 100 }, (_, i) => `[service.s${i}]\n${instances}`).join(''),
  )
  await run('apply', file, '--wait')
  const times: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    await sleep(3_000)
    const started = performance.now()
    await run('host', 'drain', '127.3.0.1')
    times.push(performance.now() - started)
    await run('host', 'undrain', '127.3.0.1')
  }
  return times.toSorted((a, b) => a - b)[ROUNDS >> 1] ?? Number.NaN
}

const commands = process.argv.slice(2).map((command) => resolve(command))
assert.ok(commands.length > 0, 'usage: apply.bench.ts COMMAND...')
for (const command of commands) {
  const ms = await timeHostDrain(command)
  console.log(`drain of a host with 100 services, ${command}: ${ms.toFixed(0)} ms`)
}
for (const services of [200, 2_000]) {
  const results = new Map<string, Cost[]>()
  for (let round = 0; round < ROUNDS; round++) {
    for (const command of commands) {
      for (const [name, cost] of Object.entries(await measure(command, services)))
        results.getOrInsert(`${services} services, ${name}, ${command}`, []).push(cost)
    }
  }
  for (const [name, costs] of [...results].toSorted(([a], [b]) => a.localeCompare(b))) {
    const median = costs.toSorted((a, b) => a.cpuMs - b.cpuMs)[ROUNDS >> 1]
    console.log(`${name}: ${median?.cpuMs.toFixed(0)} ms CPU, ${median?.wallMs.toFixed(0)} ms`)
  }
}
for (const command of commands) {
  await using server = await start(command)
  await watchHeartbeats(server, sleep(1_000))
  const steps = [
    ['first deployment', 1],
    ['release', 2],
  ] as const
  for (const [name, block] of steps) {
    const ms = await watchHeartbeats(server, apply(command, server, formatFile(2_000, block, 5)))
    console.log(`longest heartbeat during a ${name}, ${command}: ${ms.toFixed(0)} ms`)
    await sleep(10_000)
  }
}
