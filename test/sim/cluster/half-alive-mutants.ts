import type { Mutant } from '../mutants/list.ts'

const STATE = 'src/core/cluster/member-state.ts'
const EXPIRY = 'src/engine/health/lease-expiry.ts'
const HEARINGS = 'src/engine/health/hearings.ts'

/** Injected bugs that `LivenessJudge` must detect. */
export const HALF_ALIVE_MUTANTS: readonly Mutant[] = [
  {
    name: 'an unfit member keeps its services',
    seed: 3,
    file: STATE,
    find: 'now - state.unfitAt >= FIT_MS',
    put: 'true',
  },
  {
    name: 'every member expires instances without waiting for the owner',
    seed: 111,
    file: 'src/engine/distro/distro.ts',
    find: '!hasSuccessor && !this.#isAuthority({ ref })',
    put: 'false',
  },
  {
    name: 'an omission ends the pending state',
    seed: 21,
    file: 'src/engine/distro/check-result-sync.ts',
    find: 'if (this.#records.instanceOf(target)?.pending === true) continue',
    put: '',
  },
  {
    name: 'an excuse travels as a heartbeat',
    seed: 5,
    file: 'src/engine/distro/record-ages.ts',
    find: 'ageMs = now - renewedAt',
    put: 'ageMs = Math.max(0, this.#deps.health.judge(lease).silentMs)',
  },
  {
    name: 'an instance that stays loses its lease',
    seed: 13,
    file: EXPIRY,
    find: "if (state === 'expired') {",
    put: "if (state === 'expired' && !hasEnded) {",
  },
  {
    name: 'a lost connection stays healthy where expiry is off',
    seed: 37,
    file: EXPIRY,
    find: "=== 'connected' && !hasEnded",
    put: "=== 'connected'",
  },
  {
    name: "a server's own stalls count as silence",
    seed: 7,
    file: HEARINGS,
    find: 'if (gap.to <= gap.from || wasDead) return 0',
    put: 'return 0',
  },
  {
    name: "every client takes any member's excuse",
    seed: 5,
    file: 'src/core/health/lease-verdict.ts',
    find: 'known === undefined || isLost(known, now) ?',
    put: 'true ?',
  },
  {
    name: "a split keeps a server's own clients",
    seed: 10_029,
    file: 'src/core/health/lease-verdict.ts',
    find: 'isOwn && evidence.isRoaming !== true',
    put: 'false',
  },
  {
    name: 'a split loses roaming clients',
    seed: 10_033,
    file: 'src/core/health/lease-verdict.ts',
    find: 'isOwn && evidence.isRoaming !== true',
    put: 'isOwn',
  },
  {
    name: "a member's resumption counts as its clients' sign of life",
    seed: 10_037,
    file: 'src/engine/distro/record-ages.ts',
    find: 'connections.lastEvidenceOf(connection)',
    put: 'connections.departureOf(connection)',
  },
  {
    name: 'an expired connection that stays recovers at any age',
    seed: 11,
    file: 'src/core/distro/merge-record.ts',
    find: 'isExpired: hasExpired(',
    put: 'isExpired: !isConfirmation(sent, local, context) && hasExpired(',
  },
]
