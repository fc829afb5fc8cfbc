import type { MemberName } from '../../core/cluster/ids.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { findHealthVerdict, mergeCheckedRoles } from '../../core/roles/merge-checked-roles.ts'
import {
  limitExpiry,
  restartLockout,
  type CheckPace,
  type CheckedRole,
} from '../../core/roles/checked-role.ts'
import type { ReceivedResult } from '../../core/roles/role-messages.ts'
import { isNewer, type MessageOrigin } from './role-exchange.ts'

interface PeerResult extends ReceivedResult {
  readonly origin: MessageOrigin
}

/** The latest check results of a service's instances, from this member and from its peers. */
export class ServiceResults {
  readonly own: Map<InstanceKey, CheckedRole> = new Map()
  readonly #peers = new Map<InstanceKey, Map<MemberName, PeerResult>>()
  readonly #reachableUntil: (member: MemberName) => number

  /** `reachableUntil` returns the time at which a peer's results stop counting. */
  constructor(reachableUntil: (member: MemberName) => number) {
    this.#reachableUntil = reachableUntil
  }

  /** Stores a peer's result. Returns true if it says something else than that peer's last one. */
  receive(result: ReceivedResult, origin: MessageOrigin): boolean {
    const results = this.#peers.getOrInsertComputed(result.key, () => new Map())
    const before = results.get(origin.member)
    if (!isNewer(origin, before?.origin)) return false
    // Each message gives an upper bound of `since`. A bound that rose would restart checks.
    const isSameStreak = before?.origin.boot === origin.boot && before.streak === result.streak
    const since = Math.min(result.seen.since, isSameStreak ? before.seen.since : Infinity)
    results.set(origin.member, { ...result, seen: { ...result.seen, since }, origin })
    return !isSameFinding(before?.seen, result.seen) || before?.isHealthy !== result.isHealthy
  }

  delete(key: InstanceKey): void {
    this.own.delete(key)
    this.#peers.delete(key)
  }

  hasResultOf(member: MemberName, key: InstanceKey): boolean {
    return this.#peers.get(key)?.has(member) === true
  }

  /** Returns the fresh results of the reachable peers. */
  ofPeers(key: InstanceKey, now: number): readonly PeerResult[] {
    return [...(this.#peers.get(key)?.values() ?? [])].filter((each) => this.#endOf(each) > now)
  }

  /** Returns the next time at which a peer's result stops counting. */
  nextLapse(now: number): number {
    const results = this.#peers.keys().flatMap((key) => this.ofPeers(key, now))
    return results.reduce((next, result) => Math.min(next, this.#endOf(result)), Infinity)
  }

  /** Returns what the members together know of an instance. */
  merge(key: InstanceKey, now: number, pace?: CheckPace): CheckedRole | undefined {
    const all = this.#all(key, now).map((seen) => (pace ? limitExpiry(seen, pace) : seen))
    const merged = mergeCheckedRoles(all, now)
    const own = this.own.get(key)
    if (own !== undefined && merged !== undefined) this.own.set(key, restartLockout(own, merged))
    return merged
  }

  /** Returns the result that decides an instance's health. See `findHealthVerdict`. */
  verdictOn(key: InstanceKey, now: number): CheckedRole | undefined {
    return findHealthVerdict(this.#all(key, now), now)
  }

  /** Returns the result that decides an instance's health on a member that cannot check it. */
  peerVerdictOn(key: InstanceKey, now: number): CheckedRole | undefined {
    const all = this.ofPeers(key, now).map(({ seen }) => seen)
    return findHealthVerdict(all, now) ?? mergeCheckedRoles(all, now)
  }

  /** Returns the member with the most passed checks. `self` wins a tie. */
  findBestChecker(self: MemberName, now: number): MemberName {
    const own = [...this.own.values()].filter(({ hasFailed }) => !hasFailed)
    const passes = new Map([[self, own.length]])
    for (const { seen, origin } of this.#peers.keys().flatMap((key) => this.ofPeers(key, now))) {
      if (!seen.hasFailed) passes.set(origin.member, (passes.get(origin.member) ?? 0) + 1)
    }
    return [...passes].reduce((best, next) => (next[1] > best[1] ? next : best))[0]
  }

  #all(key: InstanceKey, now: number): readonly CheckedRole[] {
    const own = this.own.get(key)
    const ofPeers = this.ofPeers(key, now).map(({ seen }) => seen)
    return own === undefined ? ofPeers : [own, ...ofPeers]
  }

  #endOf({ seen, origin }: PeerResult): number {
    return Math.min(seen.expiresAt, this.#reachableUntil(origin.member))
  }
}

/** Returns true if two results of an instance would lead to the same decision. */
export function isSameFinding(a: CheckedRole | undefined, b: CheckedRole): boolean {
  if (a === undefined || a.role !== b.role || a.hasFailed !== b.hasFailed) return false
  return (a.lockout === undefined) === (b.lockout === undefined)
}
