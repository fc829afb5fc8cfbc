import type { Mutant } from '../mutants/list.ts'

const DRIVER = 'src/engine/distro/distro.ts'
const STATE = 'src/core/cluster/member-state.ts'
const REPORTS = 'src/engine/distro/status-reporter.ts'
const RECORDS = 'src/engine/distro/records.ts'
const VERDICTS = 'src/engine/distro/expiry-decisions.ts'
const LOADER = 'src/engine/distro/snapshot-loader.ts'
const COMPARISON = 'src/engine/distro/anti-entropy.ts'
const MEMBERS = 'src/core/cluster/members.ts'
const RECORD = 'src/core/distro/record.ts'
const TAKE = 'src/core/distro/merge-record.ts'
const CONNECTIONS = 'src/engine/naming/connections.ts'
const HEALTH = 'src/engine/health/lease-expiry.ts'
const ACCESS = 'src/engine/auth/authorizer.ts'

/**
 * Injected bugs in Distro, ownership and membership that the cluster simulation must detect. The
 * README lists the results.
 */
export const CLUSTER_MUTANTS: readonly Mutant[] = [
  {
    name: 'heartbeat reports are not relayed',
    seed: 23,
    file: DRIVER,
    find: 'if (other !== from && other !== origin) peers.send(other, bytes)',
    put: '',
  },
  {
    name: 'a member ignores its own long pause',
    seed: 11,
    file: STATE,
    find: 'return stallMs > RELOAD_STALL_MS',
    put: 'return false',
  },
  {
    name: 'heartbeats are not reported to peers',
    seed: 1,
    file: REPORTS,
    find: 'heartbeats.push({ name, ageMs: now - at + (this.#lateMs.get(name) ?? 0) })',
    put: 'void name',
  },
  {
    name: 'a partially synced member claims to be fully synced',
    seed: 9,
    file: DRIVER,
    find: 'hasHeartbeats }',
    put: 'hasHeartbeats: true }',
  },
  {
    name: 'cluster downtime counts towards the heartbeat timeout',
    seed: 9,
    file: STATE,
    find: 'countsFrom: state.wasAbsent && !event.hasLiveness ? now : state.countsFrom,',
    put: '',
  },
  {
    name: 'a delayed heartbeat resurrects a deregistered instance',
    seed: 397,
    file: DRIVER,
    find: 'replica?.stage === GONE && this',
    put: 'replica?.stage === OPEN && this',
  },
  {
    name: 'versions do not follow the clock',
    seed: 47,
    file: RECORDS,
    find: 'Math.max(this.#highest, Math.floor(this.#deps.clock.wall()))',
    put: 'this.#highest',
  },
  {
    name: 'a member adopts an open record of a connection that it does not own',
    seed: 151,
    file: TAKE,
    find: 'claimsOpenHere = sent.stage === OPEN',
    put: 'claimsOpenHere = sent.stage === CLOSED',
  },
  {
    name: 'records are replicated without their age',
    seed: 2,
    file: 'src/engine/distro/record-ages.ts',
    find: 'ageMs = now - renewedAt',
    put: 'ageMs = 0',
  },
  {
    name: 'versions are not persisted',
    seed: 1,
    file: RECORDS,
    find: 'copy.put(recordVersionKey(replica), () => encodeRecordVersion(replica, lastSeenAt))',
    put: 'void lastSeenAt',
  },
  {
    name: 'a restart resets the heartbeat age of a persisted instance',
    seed: 125,
    file: RECORDS,
    find: 'existing === undefined ? 0 : clock.now() - existing.lastSeenAt',
    put: '0',
  },
  {
    name: 'a closed connection is not reported to peers',
    seed: 2,
    file: RECORD,
    find: 'return version.stage > than.stage',
    put: 'return false',
  },
  {
    name: "a member accepts the owner's expiry although it receives heartbeats",
    seed: 33,
    file: VERDICTS,
    find: 'clock.now() + HEARTBEAT_SKEW_MS >= (decision.isGone ? expiresAt : silentAt)',
    put: 'true',
  },
  {
    name: 'clients are accepted before the initial sync',
    seed: 3,
    file: LOADER,
    find: 'if (!isComplete && now < Math.min(enoughAt, this.#startedAt + LOAD_TIMEOUT_MS)) return',
    put: '',
  },
  {
    name: 'dropped messages are never repaired',
    seed: 3,
    file: COMPARISON,
    find: "this.#send(from, { kind: 'buckets', digests: this.#records.replicas.digests })",
    put: '',
  },
  {
    name: 'an owner expires instances right after a partition',
    seed: 125,
    file: STATE,
    find: 'now - majoritySince >= STABLE_MS',
    put: 'true',
  },
  {
    name: 'an owner without a majority keeps acting as the owner',
    seed: 108,
    file: STATE,
    find: 'if (!event.hasMajority) return { ...state, majoritySince: undefined }',
    put: '',
  },
  {
    name: 'instances of an exited member are removed immediately',
    seed: 46,
    file: MEMBERS,
    find: 'return now - lastSeenAt(',
    put: 'if (peer?.start !== start) return Infinity; return now - lastSeenAt(',
  },
  {
    name: 'a deregistration of a not yet replicated instance is dropped',
    seed: 74,
    file: CONNECTIONS,
    find: 'if (instance === undefined) this.#cluster?.rebroadcast(ref, key)',
    put: '',
  },
  {
    name: 'an isolated member expires instances whose heartbeats it misses',
    seed: 15,
    file: HEALTH,
    find: "state === 'expired' && mayBeIsolated === false",
    put: "state === 'expired'",
  },
  {
    name: 'requests that timed out during a pause are executed after it',
    seed: 108,
    file: ACCESS,
    find: 'if (isFenced) grant',
    put: 'if (false) grant',
  },
]
