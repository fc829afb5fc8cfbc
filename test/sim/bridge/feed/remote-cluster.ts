import { NacosError } from '../../../../src/client/errors.ts'
import { md5 } from '../../../../src/kernel/hash.ts'
import type { SimClock } from '../../clock.ts'
import type { SimRandom } from '../../random.ts'

export const MEMBERS: readonly string[] = ['a.invalid', 'b.invalid', 'c.invalid']
/** How long a member takes to notice that it has lost its peers. */
const DETECTION_MS = 10_000
/** The time over which that member asks its clients to leave. */
const EXIT_MS = 10_000
const PUSH_DELAY_MS = 20

/** What one member serves. Each key is a path of the form `NAMESPACE/NAME`. */
export interface RemoteData {
  /** The addresses of each service. */
  readonly services: Map<string, readonly string[]>
  readonly configs: Map<string, string>
}

/** A gRPC connection, as its member sees it. */
export interface Session {
  readonly member: string
  /** By path, the list that each subscription has got last. */
  readonly lists: Map<string, readonly string[]>
  /** By path, the MD5 of each config that the client has reported or has been told of. */
  readonly digests: Map<string, string>
  pushList(path: string, addresses: readonly string[]): void
  pushNotice(path: string): void
  redirect(host: string): void
  end(): void
}

/**
 * A remote Cairn with three members, in the respects that can leave a bridge with old data:
 *
 * - It stops pushing what the bridge may no longer read, but keeps the connection. It lists the
 *   services of a namespace only if the bridge may read them all, and omits a denied namespace.
 *   When access returns, it pushes what the bridge has missed.
 * - A member that is cut off from its peers keeps serving the data that it had. It asks each of its
 *   connections once to go elsewhere, and accepts new ones.
 */
export class RemoteCluster {
  /** The data of the majority. Call `publish` after a change. */
  readonly data: RemoteData = { services: new Map(), configs: new Map() }
  /** What the bridge may not read: `*` for a deleted key, a namespace, or a service's path. */
  readonly denied: Set<string> = new Set()
  readonly sessions: Set<Session> = new Set()
  /** The members that are restarting. */
  readonly down: Set<string> = new Set()
  /** The member that served the last HTTP request. */
  lastRead: string | undefined
  readonly #clock: SimClock
  #cutOff: { readonly member: string; readonly data: RemoteData; readonly at: number } | undefined

  constructor(clock: SimClock) {
    this.#clock = clock
  }

  get isSplit(): boolean {
    return this.#cutOff !== undefined
  }

  dataAt(member: string): RemoteData {
    if (this.down.has(member)) throw new NacosError('UNREACHABLE', `${member} refuses`)
    return this.#cutOff?.member === member ? this.#cutOff.data : this.data
  }

  isOutnumbered(member: string): boolean {
    return this.#cutOff?.member === member && this.#clock.now() >= this.#cutOff.at + DETECTION_MS
  }

  /** Takes the path of a service or config, a namespace, or `*` for any request. */
  allows(path: string): boolean {
    const [namespace = ''] = path.split('/')
    return !['*', namespace, path].some((scope) => this.denied.has(scope))
  }

  authorize(path: string): void {
    if (!this.allows(path)) throw new NacosError('DENIED', 'authorization failed')
  }

  /** Sends the pushes that follow from a change of data or of access. */
  publish(): void {
    this.#clock.at(this.#clock.now() + PUSH_DELAY_MS, () => {
      for (const session of this.sessions) this.#push(session)
    })
  }

  cutOff(member: string, random: SimRandom): void {
    const at = this.#clock.now()
    const cutOff = (this.#cutOff = { member, data: copyOf(this.data), at })
    const others = MEMBERS.filter((other) => other !== member)
    this.#clock.at(at + DETECTION_MS, () => {
      for (const session of this.sessions) {
        if (session.member !== member) continue
        const target = random.pick(others)
        this.#clock.at(this.#clock.now() + random.between(0, EXIT_MS), () => {
          if (this.#cutOff === cutOff && this.sessions.has(session)) session.redirect(target)
        })
      }
    })
  }

  heal(): void {
    this.#cutOff = undefined
    this.publish()
  }

  restart(member: string, downMs: number): void {
    this.down.add(member)
    this.#clock.at(this.#clock.now() + downMs, () => this.down.delete(member))
    for (const session of this.sessions) {
      if (session.member !== member) continue
      this.sessions.delete(session)
      session.end()
    }
  }

  #push(session: Session): void {
    const { services, configs } = this.dataAt(session.member)
    for (const [path, sent] of session.lists) {
      const addresses = services.get(path) ?? []
      if (this.allows(path) && sent.join() !== addresses.join()) session.pushList(path, addresses)
    }
    for (const [path, known] of session.digests) {
      const digest = md5(configs.get(path) ?? '')
      if (!this.allows(path) || digest === known) continue
      session.digests.set(path, digest)
      session.pushNotice(path)
    }
  }
}

function copyOf({ services, configs }: RemoteData): RemoteData {
  return { services: new Map(services), configs: new Map(configs) }
}
