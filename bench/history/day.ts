import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { HistoryDirectory } from '../../src/adapters/history/history-directory.ts'
import type { AppliedChange } from '../../src/core/registry/changes.ts'
import { withInstanceFields, type Instance } from '../../src/core/registry/instance.ts'
import { EMPTY_SNAPSHOT, type ServiceRef, type Snapshot } from '../../src/core/registry/state.ts'
import { applyChanges } from '../../src/core/registry/apply-changes.ts'
import type { HistoryStore } from '../../src/engine/ports.ts'
import { classifyChange } from '../../src/engine/views/recent-change.ts'
import { HistoryWriter } from '../../src/engine/views/history-writer.ts'
import type { Millis } from '../../src/kernel/brand.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { instance, ref } from '../../test/core/registry/build.ts'
import { SimClock } from '../../test/sim/clock.ts'
import { heapBytes } from '../heap-bytes.ts'
import type { Sample } from './queries.ts'

const INSTANCES = 100_000
/** Number of services. The first has a tenth of all instances. */
const SERVICES = 9_001
const LARGEST = 10_000
const PER_SECOND = 500
const STEP_MS = 10
const BYTES_MAX = 2 ** 30
const SAMPLES = 300

const services = Array.from({ length: SERVICES }, (_, n) => ref(`service-${n}`))
const [largest = ref('none')] = services
const serviceOf = (n: number): ServiceRef =>
  n < LARGEST ? largest : (services[1 + (n % (SERVICES - 1))] ?? largest)
const members = Map.groupBy(
  Array.from({ length: INSTANCES }, (_, n) => n),
  serviceOf,
)
const membersOf = (service: ServiceRef): readonly number[] => members.get(service) ?? []

/** A history store that writes its files on the calling thread, so that their cost is measured. */
class InlineHistoryStore implements HistoryStore {
  readonly partBytes = 8 * 2 ** 20
  readonly dropped = 0
  readonly folder: HistoryDirectory

  constructor(path: string, bytesMax: number) {
    this.folder = new HistoryDirectory(path, { bytesMax, ageMs: 30 * 86_400_000 })
  }

  begin(): void {
    this.folder.begin()
  }

  write(records: Uint8Array): void {
    this.folder.write(records)
  }

  query(): never {
    throw new Error('this benchmark queries the history files directly')
  }
}

/** Simulates all instances without the cost of a registry, since a day has 43 million changes. */
class Fleet {
  readonly #now: (Instance | undefined)[] = Array.from({ length: INSTANCES }, (_, n) => instance(n))
  readonly #all: readonly Instance[] = Array.from({ length: INSTANCES }, (_, n) => instance(n))

  /** Builds a registry snapshot. Called when a history part begins. */
  get snapshot(): Snapshot {
    const changes = services.flatMap((to) => {
      const present = membersOf(to).flatMap((n) => this.#now[n] ?? [])
      return present.map((after) => {
        return { kind: 'instance_put', ref: to, after, reason: 'registered' } as const
      })
    })
    return applyChanges(EMPTY_SNAPSHOT, changes).snapshot
  }

  /** Changes one instance: marks it unhealthy or healthy, removes it or registers it again. */
  change(n: number, isLast: boolean, wall: Millis): AppliedChange {
    const [to, before, template] = [serviceOf(n), this.#now[n], this.#all[n]]
    if (before === undefined || template === undefined) {
      const after = { ...(template ?? instance(n)), since: wall }
      this.#now[n] = after
      return { kind: 'instance_put', ref: to, before, after, reason: 'registered' }
    }
    if (isLast) {
      this.#now[n] = undefined
      return { kind: 'instance_removed', ref: to, key: template.key, before, reason: 'expired' }
    }
    const after = withInstanceFields(before, { healthy: !before.healthy }, wall)
    this.#now[n] = after
    const reason = after.healthy ? 'recovered' : 'silent'
    return { kind: 'instance_put', ref: to, before, after, reason }
  }

  dnsAnswer(service: ServiceRef): string {
    const present = membersOf(service).flatMap((n) => this.#now[n] ?? [])
    const isAny = present.some(({ healthy }) => healthy)
    const shown = present.flatMap(({ ip, healthy }) => (healthy || !isAny ? ip : []))
    return shown.toSorted().join()
  }
}

/** Writes `hours` of history in simulated time, then measures queries for sampled times. */
export async function measureDay(hours: number, bytesMax: number = BYTES_MAX): Promise<void> {
  const path = mkdtempSync(join(tmpdir(), 'cairn-day-'))
  const clock = new SimClock()
  const rng = new SeededRng(7)
  const history = new InlineHistoryStore(path, bytesMax)
  const fleet = new Fleet()
  const now = (): number => clock.wall()
  const writer = new HistoryWriter({ history, registry: fleet, clock, now, failOpen: true })
  writer.start()
  const samples: Sample[] = []
  const steps = (hours * 3_600_000) / STEP_MS
  const sampleEach = Math.floor(steps / SAMPLES)
  const heapBefore = heapBytes()
  let largestBytes = 0
  const began = process.cpuUsage()
  for (let step = 1; step <= steps; step++) {
    for (let i = 0; i < (PER_SECOND * STEP_MS) / 1_000; i++) {
      const done = fleet.change(rng.u32() % INSTANCES, rng.u32() % 4 === 0, clock.wall())
      writer.onChange(done, classifyChange(done), undefined)
    }
    if (step % sampleEach === 0) {
      const service =
        samples.length % 5 === 0 ? largest : (services[rng.u32() % SERVICES] ?? largest)
      samples.push({ at: clock.wall(), service, answered: fleet.dnsAnswer(service) })
    }
    clock.pass(STEP_MS)
    if (step % 6_000 === 0) largestBytes = Math.max(largestBytes, bytesIn(path))
  }
  const { user, system } = process.cpuUsage(began)
  writer.flush()
  const changes = steps * STEP_MS * (PER_SECOND / 1_000)
  console.log(`${hours} h, ${changes.toLocaleString('en')} changes`)
  console.log(`disk: ${mib(bytesIn(path))}, peak ${mib(largestBytes)} of ${mib(bytesMax)}`)
  console.log(
    `per change: ${(bytesIn(path) / changes).toFixed(1)} bytes, ${((user + system) / changes).toFixed(1)} µs in both threads`,
  )
  console.log(`heap growth: ${mib(heapBytes() - heapBefore)}`)
  history.folder.close()
  // Query in a worker, because the server's history also has its own thread and heap.
  const questions = { path, bytesMax, samples, largest }
  const worker = new Worker(new URL('queries.ts', import.meta.url), { workerData: questions })
  worker.on('exit', (code) => {
    process.exitCode = code
  })
  await once(worker, 'exit')
  rmSync(path, { recursive: true })
}

function mib(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`
}

function bytesIn(path: string): number {
  return readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0)
}
