import type { MemberName } from '../../core/cluster/ids.ts'
import type { Sighting } from '../../core/cluster/members.ts'
import { DEAD_MS, REPORT_INTERVAL_MS } from '../../core/cluster/timing.ts'
import type { FitnessReport } from '../../core/distro/messages.ts'
import { CairnError } from '../../kernel/errors.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'
import type { MemberStateMachine } from './member-state-machine.ts'
import type { Membership } from './membership.ts'

export interface FitnessDeps {
  readonly self: { readonly member: MemberName }
  readonly state: MemberStateMachine
  readonly membership: Membership
  readonly durable: Pick<StoreClient, 'afterSync' | 'appliedRevision'>
}

/**
 * Hands over the services of a member that keeps stalling, misses the store's changes, or hears no
 * peer. Every status report shows whether its sender is fit, so a later report revokes the notice.
 */
export class Fitness {
  readonly #deps: FitnessDeps
  /** The number of reports in a row in which each peer has heard nobody. */
  readonly #deafReports = new Map<MemberName, number>()
  #isSyncing = false

  constructor(deps: FitnessDeps) {
    this.#deps = deps
  }

  /** Returns this member's part of the next status report, and acts on it as the peers will. */
  report(): FitnessReport {
    const { self, state, membership, durable } = this.#deps
    const isUnfit = !state.may('own_services')
    membership.setUnfit(self.member, isUnfit)
    return { isUnfit, revision: durable.appliedRevision }
  }

  /** Takes a peer's latest report. */
  onReport(peer: MemberName, report: FitnessReport, heard: readonly Sighting[]): void {
    const { membership, durable } = this.#deps
    // Such a peer lists no check results. The first reports after a start or a cut look the same.
    const isDeaf = heard.every(({ silentMs }) => silentMs >= DEAD_MS)
    const count = isDeaf ? (this.#deafReports.get(peer) ?? 0) + 1 : 0
    this.#deafReports.set(peer, count)
    membership.setUnfit(peer, report.isUnfit || count * REPORT_INTERVAL_MS > DEAD_MS)
    if (report.revision > durable.appliedRevision && !this.#isSyncing)
      void this.#catchUp(report.revision)
  }

  /**
   * Asks the store whether this member is behind. A peer's revision alone proves nothing, because
   * it may precede a restore. Without a quorum no member gets ahead, so none becomes unfit.
   */
  async #catchUp(revision: number): Promise<void> {
    const { state, durable } = this.#deps
    this.#isSyncing = true
    try {
      await durable.afterSync(INTERNAL_WRITE, () => undefined)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      if (durable.appliedRevision < revision) state.apply({ kind: 'store_missed' })
    } finally {
      this.#isSyncing = false
    }
  }
}
