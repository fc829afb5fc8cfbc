import type { MemberName } from '../../core/cluster/ids.ts'
import type { Telemetry } from '../../engine/ports.ts'

/** An ended process's last data can arrive after its successor's, but not for this many ticks. */
const OVERLAP_TICKS_MAX = 6
/** A duplicate stays reported for five minutes, because its etcd and keepalived may still run. */
const REPORT_TICKS = 300

export interface MemberProcessAddress {
  readonly process: number
  readonly address: string
}

/** The last two processes that have sent data in a member's name. */
interface Senders {
  readonly previous: MemberProcessAddress | undefined
  readonly last: MemberProcessAddress
  /** The tick since which both are known. */
  readonly since: number
}

/** Finds the members that run twice, as after a disk was cloned. Time counts in ticks of 1 s. */
export class DuplicateMembers {
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #processes = new Map<MemberName, Senders>()
  readonly #found = new Map<MemberName, { readonly addresses: string; readonly tick: number }>()
  #tick = 0

  constructor(telemetry: Pick<Telemetry, 'event'>) {
    this.#telemetry = telemetry
  }

  /** The members that were lately seen twice, each with the addresses of both processes. */
  list(): readonly { readonly member: MemberName; readonly addresses: string }[] {
    return Array.from(this.#found, ([member, { addresses }]) => ({ member, addresses }))
  }

  /**
   * Records that a process has sent data. Two processes that keep taking turns are both running.
   */
  onData(member: MemberName, sender: MemberProcessAddress): void {
    const known = this.#processes.get(member)
    if (known?.last.process === sender.process) return
    const isBack = known?.previous?.process === sender.process
    const since = isBack ? known.since : this.#tick
    this.#processes.set(member, { previous: known?.last, last: sender, since })
    if (isBack && this.#tick - since > OVERLAP_TICKS_MAX)
      this.report(member, [sender.address, known.last.address])
  }

  report(member: MemberName, both: readonly string[]): void {
    const addresses = both.toSorted().join(' and ')
    if (!this.#found.has(member))
      this.#telemetry.event('error', 'member_duplicated', { member, addresses })
    this.#found.set(member, { addresses, tick: this.#tick })
  }

  tick(): void {
    this.#tick++
    for (const [member, { tick }] of this.#found) {
      if (this.#tick - tick > REPORT_TICKS) this.#found.delete(member)
    }
  }
}
