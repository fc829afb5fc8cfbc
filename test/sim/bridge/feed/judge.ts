import { findService } from '../../../../src/core/registry/state.ts'
import { listedInstances } from '../../../../src/core/routing/listed-instances.ts'
import { bridgeStats } from '../../../engine/bridged.ts'
import type { EngineFixture } from '../../../engine/build.ts'
import { contentOf } from '../../../engine/configs.ts'
import { configAt, serviceAt } from './remote-access.ts'
import type { RemoteCluster } from './remote-cluster.ts'

/** The manual's limit for a dead instance, while the remote registry does not report its end. */
const DEAD_MS = 70_000
/** The manual's limit for noticing old data. It includes the time that a member needs to notice. */
const UNNOTICED_MS = 30_000
/** An error about a service may outlast its cause by one retry. */
const RETRY_MS = 15_000

/** Compares the bridge's side with the remote majority. Call `observe` every second. */
export class FeedJudge {
  readonly violations: Set<string> = new Set()
  readonly #cairn: EngineFixture
  readonly #cluster: RemoteCluster
  /** The paths of the services and configs that the bridge has copied, and so knows of. */
  readonly #known = new Set<string>()
  /** The addresses that have been in DNS. */
  readonly #served = new Set<string>()
  /** The conditions that held at the last observation, and since when. */
  #since = new Map<string, number>()

  constructor(cairn: EngineFixture, cluster: RemoteCluster) {
    this.#cairn = cairn
    this.#cluster = cluster
  }

  async observe(): Promise<void> {
    const now = this.#cairn.clock.now()
    const since = new Map<string, number>()
    for (const [fault, limitMs] of await this.#listFaults()) {
      const start = this.#since.get(fault) ?? now
      since.set(fault, start)
      if (now - start >= limitMs) this.violations.add(fault)
    }
    this.#since = since
  }

  /** Call after a long time without faults. */
  async finish(): Promise<void> {
    for (const [fault] of await this.#listFaults()) this.violations.add(`at the end, ${fault}`)
    const { sessions, lastRead, data } = this.#cluster
    for (const path of data.services.keys())
      if (this.#isReported(path)) this.violations.add(`at the end, the status doubts ${path}`)
    const members = new Set([lastRead, ...Array.from(sessions, ({ member }) => member)])
    if (members.size > 1) this.violations.add('at the end, the bridge uses several members')
  }

  /** Returns what is wrong now, each with the time for which it may be. */
  async #listFaults(): Promise<readonly (readonly [fault: string, limitMs: number])[]> {
    const { services, configs } = this.#cluster.data
    const faults: (readonly [string, number])[] = []
    const compare = (path: string, own: unknown, remote: unknown): void => {
      if (own !== undefined) this.#known.add(path)
      // A bridge cannot know of a name that has begun where it may not look.
      const isKnowable = this.#known.has(path) || this.#cluster.allows(path)
      if (own !== remote && isKnowable && !this.#isReported(path))
        faults.push([`${path} is old, but the status is healthy`, UNNOTICED_MS])
    }
    for (const [path, live] of services) {
      const answers = this.#lookUp(path)
      for (const ip of answers.filter((address) => !live.includes(address)))
        faults.push([`the dead instance ${ip} stays in DNS`, DEAD_MS])
      for (const ip of live.filter((address) => this.#served.has(address)))
        if (!answers.includes(ip)) faults.push([`the live instance ${ip} has left DNS`, 0])
      for (const ip of answers) this.#served.add(ip)
      compare(path, answers.join() || undefined, live.toSorted().join())
      const isFed = this.#known.has(path) && this.#cluster.allows(path) && !this.#cluster.isSplit
      if (isFed && answers.join() !== live.toSorted().join())
        faults.push([`${path} is old, although the bridge may read it`, UNNOTICED_MS])
      if (this.#cluster.allows(path) && this.#isNamed(path))
        faults.push([`the status names ${path}, which the bridge may read`, RETRY_MS])
    }
    for (const [path, content] of configs)
      compare(path, await contentOf(this.#cairn.member.configs, configAt(path)), content)
    return faults
  }

  #lookUp(path: string): readonly string[] {
    const service = findService(this.#cairn.member.registry.snapshot, serviceAt(path))
    const listed = service === undefined ? [] : listedInstances(service)
    return listed.flatMap(({ ip, healthy }) => (healthy ? [ip] : [])).toSorted()
  }

  /** Returns true if the status doubts the whole bridge, or this service, or these configs. */
  #isReported(path: string): boolean {
    const status = bridgeStats(this.#cairn)
    if (status === undefined || status.unreachableSince !== undefined) return true
    if (this.#cluster.data.services.has(path)) return this.#isNamed(path)
    const { namespace } = configAt(path)
    return [...status.configErrors()].some((error) => error.startsWith(`${namespace}:`))
  }

  #isNamed(path: string): boolean {
    const errors = [...(bridgeStats(this.#cairn)?.serviceErrors() ?? [])]
    return errors.some(({ ref }) => `${ref.namespace}/${ref.name}` === path)
  }
}
