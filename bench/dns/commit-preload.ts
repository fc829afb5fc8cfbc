import { createServer } from 'node:http'
import { isMainThread } from 'node:worker_threads'

import { parseWeight } from '../../src/core/registry/ids.ts'
import { findService, type ServiceRef, type Snapshot } from '../../src/core/registry/state.ts'
import { Registry } from '../../src/engine/registry/registry.ts'

/**
 * Preloaded into Cairn with `--import`. Commits changes directly to the registry, to show the
 * effect of 10,000 changes per second without the HTTP cost. Controlled through its own port:
 *
 * `/?changes=1000` sets the changes per second and returns the number made so far.
 * `/?block=4000` blocks the main thread for that many milliseconds.
 */

const CONTROL = Number(process.env['CAIRN_BENCH_CONTROL'] ?? 0)
/** Interval between batches of changes, spread over event-loop ticks like real requests. */
const TURN_MS = 1
/** The services of packets.ts. */
const SERVED = 'svc-'

class Changer {
  made = 0
  #registry: Registry | undefined
  #refs: readonly ServiceRef[] = []
  #timer: NodeJS.Timeout | undefined
  #turn = 0

  /**
   * Captures the registry on its first commit, when the benchmark registers its names over HTTP.
   */
  constructor() {
    const take = (registry: Registry): void => {
      this.#registry = registry
    }
    const { commit } = Object.getOwnPropertyDescriptors(Registry.prototype)
    Registry.prototype.commit = function (this: Registry, changes): void {
      take(this)
      Object.defineProperty(Registry.prototype, 'commit', commit)
      this.commit(changes)
    }
  }

  run(perSecond: number): void {
    clearInterval(this.#timer)
    const registry = this.#registry
    if (perSecond === 0 || registry === undefined) return
    this.#refs = [...servicesOf(registry.snapshot)]
    const start = performance.now()
    let done = 0
    this.#timer = setInterval(() => {
      const due = ((performance.now() - start) * perSecond) / 1_000
      for (; done < due; done++) this.#change(registry)
    }, TURN_MS)
  }

  #change(registry: Registry): void {
    // A prime stride avoids consecutive services and eventually covers all.
    const ref = this.#refs[(this.#turn++ * 7_919) % this.#refs.length]
    const before = ref && findService(registry.snapshot, ref)?.instances.list[0]
    if (ref === undefined || before === undefined) throw new Error('no service to change')
    const after = { ...before, weight: parseWeight(1 + (before.weight % 9)) }
    registry.commit([{ kind: 'instance_put', ref, after, reason: 'updated' }])
    this.made++
  }
}

function* servicesOf(snapshot: Snapshot): Generator<ServiceRef> {
  for (const { groups } of snapshot.namespaces.values()) {
    for (const { services } of groups.values()) {
      for (const { ref } of services.values()) if (ref.name.startsWith(SERVED)) yield ref
    }
  }
}

function block(ms: number): void {
  for (const end = performance.now() + ms; performance.now() < end;);
}

/** Long enough for the answer to leave before the thread is blocked. */
const ANSWER_MS = 20

function listen(changer: Changer): void {
  const server = createServer((request, response) => {
    const { searchParams } = new URL(request.url ?? '/', 'http://127.0.0.1')
    const perSecond = searchParams.get('changes')
    const blockMs = Number(searchParams.get('block') ?? 0)
    response.end(String(changer.made))
    if (perSecond !== null) changer.run(Number(perSecond))
    if (blockMs > 0) setTimeout(() => block(blockMs), ANSWER_MS)
  })
  server.listen(CONTROL, '127.0.0.1')
  server.unref()
}

// Workers are given the same flags.
if (isMainThread) listen(new Changer())
