/**
 * Draws the three services of a round, as the guides set them up. They share hosts, so that one
 * host drain can be harmless for one service and harmful for another.
 *
 * - `web` has stable instances, a canary, a standby and an idle colour, in two clusters and with
 *   two protocols. The last three each have an extra name.
 * - `wiki` has one or two instances, and no routing.
 * - `db` has a primary, one or two replicas, and an extra name for readers.
 */
import { SeededRng } from '../../../../src/kernel/rng.ts'

const SERVICES = ['web', 'wiki', 'db'] as const
export type Service = (typeof SERVICES)[number]

const SERVICE_OF_JOB = {
  stable: 'web',
  canary: 'web',
  standby: 'web',
  idle: 'web',
  plain: 'wiki',
  primary: 'db',
  replica: 'db',
} as const
export type Job = keyof typeof SERVICE_OF_JOB

/** An instance that is `failing` serves its callers, but answers its health check with 503. */
export type Condition = 'passing' | 'failing' | 'dead'

/** The extra names of `web`, with the selector of each. */
export const EXTRA_NAMES: Readonly<Record<string, string>> = {
  v2: 'version=v2',
  standby: 'dns.standby=true',
  green: 'colour=green',
}

export interface Instance {
  readonly service: Service
  readonly job: Job
  readonly host: string
  /** No site of clients has these names, so locality plays no part. */
  readonly cluster: 'north' | 'south'
  readonly protocol: 'http' | 'grpc'
  /** An ephemeral instance registers itself, and is in no file. */
  readonly isEphemeral: boolean
  condition: Condition
  /** False until the instance has passed a check. */
  hasPassed: boolean
  /** False while the application of a drained ephemeral instance is stopped. */
  isRegistered: boolean
}

/** A drain that has not been ended, and the command that ends it. */
export interface Drain {
  readonly instances: readonly Instance[]
  readonly undo: readonly string[]
}

/** What the operator and the applications have set up. The steps of a round change it. */
export class Layout {
  readonly seed: number
  instances: readonly Instance[]
  drains: readonly Drain[] = []
  /** The colour that the route of `web` selects. Only the idle instance is green. */
  live: 'blue' | 'green' = 'blue'
  /** The services that have been neither deleted nor pruned. */
  services: readonly Service[] = SERVICES
  /** The canary's percentage in the file. */
  readonly share: number
  /** The extra names of `web` that callers look up. Nobody looks up the others. */
  readonly askedNames: readonly string[]
  /** The cluster of `web` to which a Nacos client subscribes, if one does. */
  readonly subscribedCluster: string | undefined
  readonly #rng: SeededRng
  #hosts = 0

  constructor(seed: number) {
    this.seed = seed
    this.#rng = new SeededRng(seed)
    const { pick } = this
    const webJobs = ['stable', ...this.#oneOrNone('stable'), 'canary', 'standby', 'idle'] as const
    const web = this.#drawInstances(webJobs, [])
    const hosts = web.map(({ host }) => host)
    this.instances = [
      ...web,
      ...this.#drawInstances(['plain', ...this.#oneOrNone('plain')], hosts),
      ...this.#drawInstances(['primary', 'replica', ...this.#oneOrNone('replica')], hosts),
    ]
    this.share = pick([0, 10, 10])
    this.askedNames = Object.keys(EXTRA_NAMES).filter(() => pick([true, false, false]))
    this.subscribedCluster = pick(['north', 'south', undefined])
  }

  readonly pick = <Item>(items: readonly Item[]): Item =>
    items[this.#rng.u32() % items.length] as Item

  /** Returns the round's own name for a service or an extra name. */
  nameOf(label: string): string {
    return `${label}-${this.seed}`
  }

  instancesOf(service: Service): readonly Instance[] {
    return this.instances.filter((it) => it.service === service)
  }

  createHost(): string {
    return `127.${10 + ((this.seed >> 8) % 240)}.${this.seed % 256}.${++this.#hosts}`
  }

  /** Returns the service file, in which each service has the port that `ports` gives it. */
  formatFile(ports: Readonly<Record<Service, number>>): string {
    // Cairn notices a change of health within a second, and a busy host causes none.
    const timing = 'interval = "1s", timeout = "20s", rise = 1, fall = 1'
    const httpCheck = `check = { type = "http", path = "/ok", ${timing} }`
    const policies = {
      web: [
        httpCheck,
        `route = "colour=${this.live}"`,
        `split = { "version=v2" = ${this.share} }`,
        ...Object.entries(EXTRA_NAMES).map(
          ([it, route]) => `names.${this.nameOf(it)} = "${route}"`,
        ),
      ],
      wiki: [httpCheck],
      db: [
        `check = { type = "patroni", port = ${ports.db}, ${timing} }`,
        'route = "role=primary"',
        `names.${this.nameOf('read')} = ["role=replica", "role=primary"]`,
      ],
    }
    const lines = this.services.flatMap((service) => {
      const listed = this.instancesOf(service).filter(({ isEphemeral }) => !isEphemeral)
      const instances = listed.map((it) => formatInstance(it, ports[service]))
      const table = `[service.${this.nameOf(service)}]`
      return [table, `instances = [${instances.join(', ')}]`].concat(policies[service])
    })
    return `${lines.join('\n')}\n`
  }

  #oneOrNone(job: Job): readonly Job[] {
    return this.pick([[job], []])
  }

  /** Gives each instance a host of its own, or one of `sharedHosts` that no other has got. */
  #drawInstances(jobs: readonly Job[], sharedHosts: readonly string[]): Instance[] {
    const { pick } = this
    const free = new Set(sharedHosts)
    return jobs.map((job) => {
      const host = pick([pick([...free]), undefined]) ?? this.createHost()
      free.delete(host)
      return {
        service: SERVICE_OF_JOB[job],
        job,
        host,
        cluster: pick(['north', 'south']),
        protocol: pick(['http', 'http', 'grpc']),
        isEphemeral: ['stable', 'canary', 'plain'].includes(job) && pick([true, false, false]),
        condition: 'passing',
        hasPassed: true,
        isRegistered: true,
      }
    })
  }
}

export function metadataOf({ job, protocol }: Instance): Readonly<Record<string, string>> {
  const version = job === 'canary' ? 'v2' : 'v1'
  return { version, colour: job === 'idle' ? 'green' : 'blue', protocol }
}

function formatInstance(instance: Instance, port: number): string {
  const { host, cluster, job } = instance
  const labels = Object.entries(metadataOf(instance)).map(([key, value]) => `${key} = "${value}"`)
  const fields = [
    `address = "${host}:${port}"`,
    `cluster = "${cluster}"`,
    `standby = ${job === 'standby'}`,
    `metadata = { ${labels.join(', ')} }`,
  ]
  return `{ ${fields.join(', ')} }`
}
