import type { MemberName } from '../../../src/core/cluster/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { Registry } from '../../../src/engine/registry/registry.ts'
import { NameStatuses } from '../../../src/engine/name-status/name-statuses.ts'
import { ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'

type Handler = (text: string, from: MemberName) => unknown

/** The statuses of one member, with simulated clients. `members` connects it to its peers. */
export class StatusFixture {
  readonly clock: SimClock
  readonly registry: Registry = new Registry({
    isFull: false,
    publish: () => undefined,
    hasNames: () => true,
  })
  readonly statuses: NameStatuses
  /** The names of the services with a pending DNS query, a subscriber or late checks. */
  readonly queried: Set<string> = new Set()
  readonly subscribed: Set<string> = new Set()
  readonly late: Set<string> = new Set()
  onLateness: (ref: ServiceRef) => void = () => undefined
  isCutOff = false
  #handler: Handler | undefined

  constructor(
    clock: SimClock = new SimClock(),
    copy: MemoryEphemeralStore = new MemoryEphemeralStore(),
    members?: StatusFixture[],
  ) {
    this.clock = clock
    const self = String((members?.push(this) ?? 1) - 1) as MemberName
    this.statuses = new NameStatuses({
      registry: this.registry,
      clock,
      copy,
      answers: { ttl: 0, answers: 0, locality: 'only', sites: new Set(['east', 'west']) },
      zones: {
        watchQueries: (ref) => () =>
          typeof ref !== 'string' && this.queried.delete(ref.name) ? '' : undefined,
      },
      subscriptions: { hasClients: ({ name }) => this.subscribed.has(name) },
      rules: { listRemembered: () => [] },
      cutOff: { isKept: () => false, onChange: () => {} },
      gaps: { hasUnchecked: () => false, onChange: () => {} },
      lateness: {
        isLate: ({ name }) => this.late.has(name),
        onChange: (listener) => void (this.onLateness = listener),
      },
      queries: members && {
        get others() {
          return members.map((_, i) => String(i) as MemberName).filter((name) => name !== self)
        },
        handle: (_topic, handler) => void (this.#handler = handler),
        notify: (to, _topic, text) => {
          const peer = members[Number(to)]
          if (peer !== undefined && !peer.isCutOff && !this.isCutOff) peer.#handler?.(text, self)
        },
      },
    })
    this.statuses.restore(new Map(copy.entries))
    this.statuses.start()
  }

  put(after: Instance, name = 'orders'): void {
    this.registry.commit([{ kind: 'instance_put', ref: ref(name), after, reason: 'registered' }])
  }

  remove({ key }: Instance, reason: 'expired' | 'deregistered', name = 'orders'): void {
    this.registry.commit([{ kind: 'instance_removed', ref: ref(name), key, reason }])
  }

  /** Removes an empty service, as the server does after a minute. */
  cleanUp(name = 'orders'): void {
    this.registry.commit([{ kind: 'service_removed', ref: ref(name), isIdle: true }])
  }

  /** Returns the status and the reasons of a service's own name. */
  text(name = 'orders'): string {
    const [{ status, reasons }] = this.statuses.statusesOf(ref(name))
    return [status, ...reasons].join(' ')
  }
}
