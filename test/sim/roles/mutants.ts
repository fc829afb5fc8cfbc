import type { Mutant } from '../mutants/list.ts'

const RULES = 'src/core/roles/decide-roles.ts'
const MARKS = 'src/core/roles/marks.ts'
const CHECKED_ROLE = 'src/core/roles/checked-role.ts'
const RECORD = 'src/core/roles/primary-record.ts'
const OPERATOR = 'src/core/roles/operator-decisions.ts'
const RECORDS = 'src/engine/roles/primary-records.ts'
const DRIVER = 'src/engine/roles/role-driver.ts'
const EXCHANGE = 'src/engine/roles/role-exchange.ts'
const RESULTS = 'src/engine/roles/service-results.ts'

/** Injected bugs in the handling of database roles that the role simulation must detect. */
export const ROLE_MUTANTS: readonly Mutant[] = [
  {
    name: 'a contest is forgotten with a claim, so a stale copy wins when the primary restarts',
    seed: 16,
    file: RULES,
    find: "claimsOverlap(claimants) ? 'beginning' : 'none'",
    put: "'none'",
  },
  {
    name: 'a failed check ends a stored contest',
    seed: 1,
    file: RULES,
    find: 'outdated.length > 0 ? joined : remainingRivals(joined, input)',
    put: 'claims',
  },
  {
    name: 'a contest is forgotten while the store is down',
    seed: 456,
    file: DRIVER,
    find: 'state.contest = decision.contest',
    put: '',
  },
  {
    name: 'a rival that deregisters itself leaves the contest',
    seed: 96,
    file: RECORDS,
    find: '{ ip: grant.address, port }',
    put: "{ ip: '', port }",
  },
  {
    name: "a second operator overrules the first one's winner",
    seed: 76,
    file: OPERATOR,
    find: 'if (!isForced && record.contest',
    put: 'if (false && record.contest',
  },
  {
    name: 'a restored record is not compared with the claims',
    seed: 11,
    file: OPERATOR,
    find: 'return { ...next, restored: { term: next.term },',
    put: 'return { ...next,',
  },
  {
    name: 'the login rule has no time limit',
    seed: 53,
    file: RULES,
    find: '(record.keptSince ?? wall)) < keepMs',
    put: '(record.keptSince ?? wall)) < Infinity',
  },
  {
    name: 'the login rule keeps a primary that has missed a check',
    seed: 24,
    file: RULES,
    find: 'return wasConfirmed &&',
    put: 'return',
  },
  {
    name: 'a kept primary becomes unhealthy',
    seed: 5,
    file: DRIVER,
    find: 'isKept: isKeptByLoginRule(',
    put: 'isKept: false && isKeptByLoginRule(',
  },
  {
    name: 'a superseded mark overrules the leader lock',
    seed: 56,
    file: RULES,
    find: 'if (leaders.length > 0) return',
    put: 'if (false) return',
  },
  {
    name: 'a promotion is accepted on older results of the other instances',
    seed: 44,
    file: RULES,
    find: "state === 'successor' && outdated.length === 0 &&",
    put: "state === 'successor' &&",
  },
  {
    name: 'the previous primary is not marked as superseded',
    seed: 4,
    file: RECORD,
    find: '[...record.superseded, record.primary, ...losers]',
    put: '[...record.superseded, ...losers]',
  },
  {
    name: 'a primary is returned before it is stored',
    seed: 4,
    file: RULES,
    find: "state === 'primary' && key === first?.key",
    put: "['primary', 'successor'].includes(state) && key === first?.key",
  },
  {
    name: 'a second claimant is ignored',
    seed: 8,
    file: RULES,
    find: 'const unmarked = claimantsAmong(eligible)',
    put: 'const unmarked = claimantsAmong(eligible).slice(0, 1)',
  },
  {
    name: 'a planned switchover counts as contested',
    seed: 100,
    file: CHECKED_ROLE,
    find: ' && a.seen.startedAt >= b.since && b.startedAt >= a.seen.since',
    put: '',
  },
  {
    name: 'a mark stays after the instance has become a replica',
    seed: 16,
    file: MARKS,
    find: 'isReplica(address, input) &&',
    put: 'false &&',
  },
  {
    name: 'a failed check clears a mark',
    seed: 4,
    file: MARKS,
    find: '!dropped.has(each)',
    put: '!candidates.some((c) => c.address === each && c.seen?.hasFailed)',
  },
  {
    name: 'deregistering an instance clears its mark',
    seed: 20,
    file: MARKS,
    find: '.slice(0, -ABSENT_MARKS_MAX)',
    put: '',
  },
  {
    name: 'an isolated member trusts its stale record',
    seed: 23,
    file: DRIVER,
    find: 'Math.min(now, this.#exchange?.syncedAt ?? now)',
    put: 'now',
  },
  {
    name: 'agreement with one other member confirms a stale record',
    seed: 33,
    file: EXCHANGE,
    find: 'this.#peerBarrierAt, Math.min(...agreed))',
    put: 'this.#peerBarrierAt, ...agreed)',
  },
  {
    name: 'DNS workers keep answering while the main thread is stalled',
    seed: 4,
    file: DRIVER,
    find: 'view === undefined ? 0 : expiresAt - clock.now()',
    put: 'Infinity',
  },
  {
    name: 'a promotion waits for the regular checks of the other instances',
    seed: 160,
    file: DRIVER,
    find: "this.#deps.probes.request(ref, key, { reason: 'role_decision', since })",
    put: 'void key',
  },
  {
    name: 'a member that cannot reach the primary ignores the results of its peers',
    seed: 9,
    file: RESULTS,
    find: 'own === undefined ? ofPeers : [own, ...ofPeers]',
    put: 'own === undefined ? ofPeers : [own]',
  },
  {
    name: 'a member that cannot reach the primary makes it unhealthy',
    seed: 49,
    file: 'src/core/roles/decide-health.ts',
    find: 'verdict === undefined ? own : resultOf(verdict)',
    put: 'own',
  },
  {
    name: 'the results of a silent peer count for ever',
    seed: 9,
    file: RESULTS,
    find: '.filter((each) => this.#endOf(each) > now)',
    put: '',
  },
  {
    name: 'a peer with other records confirms a stale record',
    seed: 33,
    file: EXCHANGE,
    find: 'message.digest === this.#deps.records.digest',
    put: 'true',
  },
  {
    name: 'a member with a stale record answers NODATA',
    seed: 18,
    file: DRIVER,
    find: 'this.#exchange ? syncedAt + NO_PRIMARY_MS : Infinity',
    put: 'Infinity',
  },
  {
    name: 'a confirmation of the record lasts twice as long',
    seed: 33,
    file: DRIVER,
    find: 'syncedAt + EXPIRY_INTERVALS * intervalMs',
    put: 'syncedAt + 2 * EXPIRY_INTERVALS * intervalMs',
  },
]
