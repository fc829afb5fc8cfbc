import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import type { RegistryEndpoint } from './applications/application.ts'
import { DUBBO, HELLO, startDubbo } from './applications/dubbo.ts'
import { waitForConsumer, SPRING, startSpring } from './applications/spring.ts'
import { TrafficSource, leave } from './applications/traffic.ts'
import { fetchPackages } from './client.ts'
import { logStep } from './log-step.ts'
import { StartedRegistry } from './started-registry.ts'
import { bridgeTo, endpointAt } from './remote.ts'

/**
 * `move.ts PORT COMMAND [WORD]` migrates real applications one by one to Cairn and back, from the
 * registry that COMMAND starts on PORT of 127.0.0.1.
 */
const [port, command = '', word = ''] = [Number(process.argv[2]), process.argv[3], process.argv[4]]
if (!(port > 0) || command === '' || ![SPRING, DUBBO].some(({ name }) => name.includes(word)))
  throw new Error('usage: move.ts PORT COMMAND [Spring | Dubbo]')
const SECOND = 1_000
const SETTLE_MS = 20 * SECOND

const BY_APPLICATION = ['application.service-discovery.migration=FORCE_APPLICATION']

interface Sides extends AsyncDisposable {
  readonly registry: StartedRegistry
  readonly cairn: TestServer
  readonly remote: RegistryEndpoint
  readonly local: RegistryEndpoint
}

/** Starts the remote registry and a Cairn server with a two-way bridge to it. */
async function startBoth(): Promise<Sides> {
  const registry = await StartedRegistry.start(port, command)
  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  writeFileSync(file, bridgeTo(`http://127.0.0.1:${port}`, folder))
  const flags = [`--http.port=${await freeHttpPort()}`, `--config=${file}`, '--health.checks=true']
  const cairn = await TestServer.start({ flags }, folder)
  return {
    registry,
    cairn,
    remote: endpointAt(port),
    local: { address: `127.0.0.1:${cairn.http}` },
    async [Symbol.asyncDispose]() {
      await cairn[Symbol.asyncDispose]()
      await registry[Symbol.asyncDispose]()
    },
  }
}

async function moveSpring(): Promise<void> {
  await using sides = await startBoth()
  const { registry, local, remote } = sides
  const folder = makeDirectory()
  const ports = await Promise.all([1, 2, 3, 4, 5].map(freePort))
  const [first = 0, second = 0, third = 0, left = 0, moved = 0] = ports
  const callers = [left, moved] as const
  const findAll = async (count: number): Promise<void> => {
    await Promise.all(callers.map((caller) => waitForConsumer(caller, 'providers', String(count))))
  }
  using oldProvider = startSpring('provider', remote, folder, first)
  await oldProvider.waitForLine('registered')
  using _left = startSpring('consumer', remote, folder, left)
  using _moved = startSpring('consumer', local, folder, moved)
  await findAll(1)
  await Promise.all(callers.map((caller) => waitForConsumer(caller, 'ask', 'none')))
  logStep('Spring: a remote provider, and a caller on each side that finds it')
  using atOther = new TrafficSource('the remote caller', `http://127.0.0.1:${left}/ask`)
  using atCairn = new TrafficSource('the local caller', `http://127.0.0.1:${moved}/ask`)

  using newProvider = startSpring('provider', local, folder, second)
  await newProvider.waitForLine('registered')
  await findAll(2)
  logStep('a second, local provider: both callers find both')
  await leave(oldProvider, first)
  await findAll(1)
  logStep('the first provider has left: both callers find the local one')

  using staying = startSpring('provider', remote, folder, third)
  await staying.waitForLine('registered')
  await findAll(2)
  logStep('a third, remote provider: both callers find both')
  await registry.restart()
  await sleep(SETTLE_MS)
  await findAll(2)
  logStep('the remote registry was killed and restarted: both callers find both')
  await leave(newProvider, second)
  await findAll(1)
  logStep('the local provider has left: both callers find the remote one')
  for (const caller of [atOther, atCairn]) logStep(caller.shown)
  assert.ok(!atOther.hasFailed && !atCairn.hasFailed, 'calls have failed')
  logStep((await runCairn(['bridge', 'status', '--server', sides.cairn.url])).stdout)
}

/**
 * Dubbo settings for providers and consumers. The last two modes use application-level discovery.
 */
const WAYS: Readonly<Record<string, readonly [readonly string[], readonly string[]]>> = {
  'default settings': [[], []],
  'local metadata': [wholly('local'), BY_APPLICATION],
  'remote metadata': [wholly('remote'), BY_APPLICATION],
}

function wholly(metadata: string): readonly string[] {
  return ['application.register-mode=instance', `application.metadata-type=${metadata}`]
}

/** Migrates a provider from one registry to the other, with a consumer on each side. */
async function moveDubbo(
  way: string,
  [provides, calls]: readonly [readonly string[], readonly string[]],
  from: 'local' | 'remote',
): Promise<void> {
  await using sides = await startBoth()
  const to = from === 'local' ? 'remote' : 'local'
  const folder = makeDirectory()
  using old = startDubbo('greeter', sides[from], folder, provides)
  await old.waitForLine('registered')
  // Each consumer needs its own home directory, because Dubbo caches discovery results there.
  using moved = startDubbo('consumer', sides[to], makeDirectory(), calls)
  using left = startDubbo('consumer', sides[from], makeDirectory(), calls)
  const callers = [moved, left]
  await Promise.all(callers.map((caller) => caller.waitForLine(HELLO)))
  logStep(`Dubbo, ${way}: a ${from} provider, and a caller on each side that calls it`)
  const found = performance.now()
  using next = startDubbo('greeter', sides[to], folder, provides)
  await next.waitForLine('registered')
  await sleep(SETTLE_MS / 2)
  old.stop('SIGTERM')
  await sleep(SETTLE_MS)
  const lost = callers.filter((caller) => (caller.lastPrintedAt('no provider') ?? 0) > found)
  assert.equal(lost.length, 0, 'calls have failed')
  logStep('the provider has moved without a failed call')
  using fresh = startDubbo('consumer', sides[from], makeDirectory(), calls)
  await fresh.waitForLine(HELLO)
  logStep(`a new ${from} caller also finds it`)
  logStep((await runCairn(['bridge', 'status', '--server', sides.cairn.url])).stdout)
}

if (SPRING.name.includes(word)) {
  fetchPackages(SPRING)
  await moveSpring()
}
if (DUBBO.name.includes(word)) {
  fetchPackages(DUBBO)
  for (const [way, settings] of Object.entries(WAYS)) {
    for (const from of ['local', 'remote'] as const) await moveDubbo(way, settings, from)
  }
}
process.exit(0)
