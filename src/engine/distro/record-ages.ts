import { GONE, isHeldBy, OPEN, type ConnectionOwner } from '../../core/distro/record.ts'
import { RECONNECT_MAX_MS, ReconnectWave } from '../../core/health/reconnect-wave.ts'
import type { ReplicaRecord } from '../../core/distro/replicas.ts'
import type { MemberProcess } from '../../core/cluster/ids.ts'
import { isUnheard } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { ClientConnections } from '../naming/connections.ts'
import type { NamingLimits } from '../naming/quota.ts'
import type { EnginePorts } from '../ports.ts'
import type { Membership } from '../cluster/membership.ts'
import { CONFIRMED_MS, DEAD_MS, HEARTBEAT_SKEW_MS } from '../../core/cluster/timing.ts'
import type { MemberStateMachine } from '../cluster/member-state-machine.ts'
import type { WireRecord } from '../../core/distro/messages.ts'
import {
  DISCONNECTED_TIMES,
  isDisconnectedLease,
  type InstanceLease,
} from '../../core/health/lease.ts'
import {
  judgeLease,
  plainSituation,
  type ConnectionEvidence,
} from '../../core/health/lease-verdict.ts'

/** Dependencies shared by all Distro components. */
export interface DistroDeps extends Pick<EnginePorts, 'clock' | 'telemetry' | 'copy'> {
  readonly registry: Registry
  readonly health: LeaseExpiry
  readonly connections: ClientConnections
  readonly membership: Membership
  readonly state: MemberStateMachine
  readonly limits: NamingLimits
  /** The identity of this member's current process. */
  readonly self: MemberProcess
  /** Returns true if this member decides the health of a service's instances, whoever owns it. */
  readonly isCheckedByAll: (ref: ServiceRef) => boolean
}

/** Computes how long ago each Distro record's instance was last seen alive. */
export class RecordAges {
  readonly #deps: DistroDeps
  readonly #wave = new ReconnectWave()
  readonly #startedAt: number

  constructor(deps: DistroDeps) {
    this.#deps = deps
    this.#startedAt = deps.clock.now()
  }

  /** Returns the milliseconds since the last sign of life, or since removal for a tombstone. */
  ageOf(replica: ReplicaRecord): number {
    return this.evidenceOf(replica).ageMs
  }

  /** Returns the last sign of life as a record carries it to peers. */
  evidenceOf(replica: ReplicaRecord): Pick<WireRecord, 'ageMs' | 'origin'> {
    const now = this.#deps.clock.now()
    if (replica.stage === GONE) return { ageMs: now - replica.lastSeenAt }
    const lease = this.#deps.health.findLease(replica.ref, replica.key)
    if (lease === undefined || isDisconnectedLease(lease.times)) {
      // Once a connection has expired, contact with its member is no sign of its client.
      const instance = this.#deps.registry.find(replica.ref, replica.key)
      const hasExpired = instance !== undefined && isUnheard(instance)
      const evidence = lease
        ? this.connectionEvidenceOf(hasExpired ? undefined : replica, lease.renewedAt)
        : this.#localEvidenceOf(replica)
      // The instance is imported, or its client is connected to this member.
      if (evidence === undefined) return { ageMs: 0 }
      // A starting member has not seen the wave, so this age leaves out the time that a wave holds.
      const { silentMs } = judgeLease(evidence, DISCONNECTED_TIMES, plainSituation(now))
      return { ageMs: Math.max(0, silentMs) }
    }
    const { renewedAt, reader, roamingCount } = lease
    const ageMs = now - renewedAt
    // A restarted reader would begin the timeout anew, although the verdict has been given.
    if (reader === undefined || this.#isSilent(lease)) return { ageMs, origin: undefined }
    return { ageMs, origin: { reader, roamingCount } }
  }

  #isSilent({ ref, key, renewedAt, times }: InstanceLease): boolean {
    const { clock, registry } = this.#deps
    const isOverdue = clock.now() - renewedAt > times.unhealthyMs - HEARTBEAT_SKEW_MS
    return isOverdue && registry.find(ref, key)?.healthy === false
  }

  #localEvidenceOf({ ref, key }: ReplicaRecord): ConnectionEvidence | undefined {
    const { connections, registry } = this.#deps
    const connection = registry.find(ref, key)?.connection
    return connection && connections.lastEvidenceOf(connection)
  }

  /** Returns the last sign of life of a connection whose lease was renewed at `renewedAt`. */
  connectionEvidenceOf(replica: ReplicaRecord | undefined, renewedAt: number): ConnectionEvidence {
    if (replica?.stage !== OPEN || replica.holder === undefined)
      return { kind: 'connection', at: renewedAt }
    const contactAt = this.#deps.clock.now() - this.holderAgeOf(replica)
    const move = { wave: this.#wave, lostAt: contactAt === -Infinity ? undefined : contactAt }
    return { kind: 'connection', at: Math.max(renewedAt, contactAt), move }
  }

  /**
   * Returns true if the clients of a lost process may still register again. The records of dead
   * clients are no sign of that, because they stay for ever if an operator has turned expiry off.
   */
  awaitsClientsOf(holder: MemberProcess): boolean {
    const { clock, membership } = this.#deps
    const silentMs = membership.timeSinceContact(holder.member, holder.start)
    const lostMs = Math.min(silentMs, clock.now() - this.#startedAt)
    return this.#isLost(holder) && lostMs < RECONNECT_MAX_MS
  }

  /** Returns true if the process has ended or is unreachable, so its clients must move. */
  #isLost(holder: MemberProcess): boolean {
    const { membership, self } = this.#deps
    return holder.member === self.member ? holder.start !== self.start : membership.isLost(holder)
  }

  /** Notes whether a record's next version shows that a lost member's client is back. */
  onReplace(before: ReplicaRecord | undefined, { stage, holder }: ReplicaRecord): void {
    if (before?.stage !== OPEN || before.holder === undefined) return
    const hasMoved = stage === OPEN && holder !== undefined && holder.since > before.holder.since
    if (hasMoved && this.#isLost(before.holder)) this.#wave.recordReturn(this.#deps.clock.now())
  }

  /**
   * Returns the milliseconds since the last contact with the peer to which the instance's client is
   * connected. Returns Infinity if the client has no open connection to a peer.
   */
  holderAgeOf({ stage, holder }: ReplicaRecord): number {
    const { membership, self } = this.#deps
    if (stage !== OPEN || holder === undefined || holder.member === self.member) return Infinity
    return membership.timeSinceContact(holder.member, holder.start)
  }

  /**
   * Returns true if a connection may have ended, and expired on all peers, since this member last
   * received its record. Contact with the connection's member is no evidence against that.
   */
  isUnconfirmed({ ref, key }: ReplicaRecord): boolean {
    const { clock, health } = this.#deps
    return clock.now() - (health.findLease(ref, key)?.renewedAt ?? Infinity) > CONFIRMED_MS
  }

  /** Returns true for the process of another member that is not considered dead. */
  isLivePeer({ member, start }: MemberProcess): boolean {
    const { membership, self } = this.#deps
    return member !== self.member && membership.timeSinceContact(member, start) < DEAD_MS
  }

  /**
   * Returns true if `holder`, the member process that holds a client connection, is this process.
   */
  isLocal(holder: ConnectionOwner | undefined): boolean {
    return isHeldBy(holder, this.#deps.self)
  }
}
