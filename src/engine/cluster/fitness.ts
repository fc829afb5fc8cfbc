import type { MemberName } from '../../core/cluster/ids.ts'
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
 * Hands over the services of a member that keeps stalling, or that misses the store's changes.
 * Every status report says whether its sender is fit, so a later report revokes the notice.
 */
export class Fitness {
  readonly #deps: FitnessDeps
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
  onReport(peer: MemberName, report: FitnessReport): void {
    const { membership, durable } = this.#deps
    membership.setUnfit(peer, report.isUnfit)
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
