import { OPTIONS, pass } from '../../../engine/bridged.ts'
import { build, type EngineFixture } from '../../../engine/build.ts'
import { HEALTHY_TARGET, REFUSED } from '../../prober.ts'
import type { SimRandom } from '../../random.ts'
import { FeedJudge } from './judge.ts'
import { connectTo, NAMESPACES } from './remote-access.ts'
import { MEMBERS, RemoteCluster } from './remote-cluster.ts'

/** `access` makes the remote registry stop sending, and `members` makes its members disagree. */
export const FEED_FAULTS = ['access', 'members'] as const
export type FeedFault = (typeof FEED_FAULTS)[number]

const SECOND_MS = 1_000
/** Longer than every limit of the judge, so that a fault that lasts is found. */
const LONG_S = 90
/** Keeps every service in the listings, so that a denial always affects imported instances. */
const INSTANCES_MIN = 1

export interface FeedRun {
  readonly steps: readonly string[]
  readonly violations: readonly string[]
}

/** Changes a remote cluster's data, while faults keep those changes from a connected bridge. */
export async function playFeed(random: SimRandom, faults: readonly FeedFault[]): Promise<FeedRun> {
  const cairn = await build()
  const cluster = new RemoteCluster(cairn.clock)
  const scenario = new FeedScenario(cairn, cluster, random.fork('scenario'))
  const judge = new FeedJudge(cairn, cluster)
  const watch = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      await pass(cairn, SECOND_MS)
      await judge.observe()
    }
  }
  scenario.begin()
  const connect = () => connectTo(cluster, cairn.clock, random.fork('bridge'))
  cairn.member.bridges.open(connect, { ...OPTIONS, configs: 'follow' })
  await watch(15)
  const steps: string[] = []
  for (let left = random.between(5, 25); left > 0 && judge.violations.size === 0; left--) {
    steps.push(`${cairn.clock.now()} ms: ${scenario.step(faults)}`)
    cluster.publish()
    await watch(random.pick([0, 1, 5, 12, 30, LONG_S]))
  }
  cluster.denied.clear()
  cluster.heal()
  await watch(LONG_S)
  await judge.finish()
  cairn.member[Symbol.dispose]()
  return { steps, violations: [...judge.violations] }
}

/** Performs the random steps. Each step returns its description. */
class FeedScenario {
  readonly #cairn: EngineFixture
  readonly #cluster: RemoteCluster
  readonly #random: SimRandom
  #serial = 0

  constructor(cairn: EngineFixture, cluster: RemoteCluster, random: SimRandom) {
    this.#cairn = cairn
    this.#cluster = cluster
    this.#random = random
  }

  begin(): void {
    for (const namespace of NAMESPACES) {
      for (const name of ['orders', 'billing'])
        for (let i = 0; i < 4; i++) this.#startInstance(`${namespace}/${name}`)
      this.#publishConfig(`${namespace}/flags`)
    }
  }

  step(faults: readonly FeedFault[]): string {
    const random = this.#random
    const { services, configs } = this.#cluster.data
    if (random.coin(0.4))
      return random.pick(faults) === 'access' ? this.#toggleAccess() : this.#disturbMembers()
    const newPath = `${random.pick(NAMESPACES)}/new${++this.#serial}`
    return random.pick([
      () => this.#killInstance(random.pick([...services.keys()])),
      () => this.#startInstance(random.pick([...services.keys(), newPath])),
      () => this.#publishConfig(random.pick([...configs.keys(), newPath])),
    ])()
  }

  #startInstance(path: string): string {
    const { services } = this.#cluster.data
    const ip = `10.0.0.${++this.#serial}`
    services.set(path, [...(services.get(path) ?? []), ip])
    this.#cairn.prober.targets.set(`${ip}:8080`, HEALTHY_TARGET)
    return `${ip} starts in ${path}`
  }

  #killInstance(path: string): string {
    const { services } = this.#cluster.data
    const [ip, ...others] = services.get(path) ?? []
    if (others.length < INSTANCES_MIN) return this.#startInstance(path)
    services.set(path, others)
    this.#cairn.prober.targets.set(`${ip}:8080`, REFUSED)
    return `${ip} dies in ${path}`
  }

  #publishConfig(path: string): string {
    this.#cluster.data.configs.set(path, `version ${++this.#serial}`)
    return `the config ${path} is published`
  }

  #toggleAccess(): string {
    const random = this.#random
    const { denied, data } = this.#cluster
    const scopes = random.pick([['*'], NAMESPACES, [...data.services.keys()], [...denied]])
    const scope = scopes.length === 0 ? '*' : random.pick(scopes)
    if (denied.delete(scope)) return `access to ${scope} returns`
    denied.add(scope)
    return `access to ${scope} is withdrawn`
  }

  #disturbMembers(): string {
    const random = this.#random
    const cluster = this.#cluster
    const member = random.pick([...MEMBERS, cluster.lastRead ?? ''])
    if (cluster.down.size === 0 && random.coin(0.3)) {
      cluster.restart(member, random.pick([100, 5_000]))
      return `${member} restarts`
    }
    if (cluster.isSplit) {
      cluster.heal()
      return 'the cut heals'
    }
    cluster.cutOff(member, random)
    return `${member} is cut off`
  }
}
