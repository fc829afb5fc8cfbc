import type { Mutant } from '../mutants/list.ts'

const RULES = 'src/core/roles/decide-roles.ts'
const MESSAGES = 'src/core/roles/role-messages.ts'
const DRIVER = 'src/engine/roles/role-driver.ts'
const EXCHANGE = 'src/engine/roles/role-exchange.ts'

/** Injected bugs in the handling of database roles that the role simulation must detect. */
export const ROLE_MUTANTS: readonly Mutant[] = [
  {
    name: 'a promotion is accepted on older results of the other instances',
    seed: 4,
    file: RULES,
    find: 'isUsable && !isRecorded && outdated.length === 0 &&',
    put: 'isUsable && !isRecorded &&',
  },
  {
    name: 'the previous primary is not marked as superseded',
    seed: 9,
    file: RULES,
    find: 'if (promoted !== undefined) marks.add(record.primary)',
    put: '',
  },
  {
    name: 'a primary is returned before it is stored',
    seed: 1,
    file: RULES,
    find: 'else if (isUsable && isRecorded && key === first.key)',
    put: 'else if (isUsable && key === first.key)',
  },
  {
    name: 'a second claimant is ignored',
    seed: 1,
    file: RULES,
    find: 'const rival = claimants.find(({ address }) => address !== first?.address)',
    put: 'const rival = claimants.find(() => false)',
  },
  {
    name: 'a planned switchover counts as contested',
    seed: 13,
    file: RULES,
    find: 'return a.startedAt >= b.since && b.startedAt >= a.since',
    put: 'return true',
  },
  {
    name: 'a mark stays after the instance has become a replica',
    seed: 2,
    file: RULES,
    find: "if (seen?.role === 'replica' && seen.startedAt >= recordSince) marks.delete(address)",
    put: '',
  },
  {
    name: 'a failed check clears a mark',
    seed: 9,
    file: RULES,
    find: "if (seen?.role === 'replica' && seen.startedAt",
    put: "if (seen && seen.role !== 'primary' && seen.startedAt",
  },
  {
    name: 'deregistering an instance clears its mark',
    seed: 12,
    file: RULES,
    find: 'absent.slice(0, -ABSENT_MARKS_MAX)',
    put: 'absent',
  },
  {
    name: 'a role expires relative to the arrival of its message',
    seed: 1,
    file: MESSAGES,
    find: "Math.min(now, requireNumber(json['sentAt']))",
    put: 'now',
  },
  {
    name: 'an isolated owner trusts its stale record',
    seed: 31,
    file: DRIVER,
    find: 'Math.min(now, this.#exchange?.syncedAt ?? now)',
    put: 'now',
  },
  {
    name: 'agreement with one other member confirms a stale record',
    seed: 53,
    file: EXCHANGE,
    find: 'Math.max(this.#barrierAt, Math.min(...agreed))',
    put: 'Math.max(this.#barrierAt, ...agreed)',
  },
  {
    name: 'DNS workers keep answering while the main thread is stalled',
    seed: 1,
    file: DRIVER,
    find: 'view === undefined ? 0 : expiresAt - clock.now()',
    put: 'Infinity',
  },
  {
    name: 'a new owner decides before it has all results',
    seed: 104,
    file: DRIVER,
    find: 'tenure.isInformed ||= missing.length === 0',
    put: 'tenure.isInformed = true',
  },
  {
    name: 'a promotion waits for the regular checks of the other instances',
    seed: 17,
    file: DRIVER,
    find: 'for (const key of outdated) this.#deps.probes.checkNow(ref, key, since)',
    put: '',
  },
]
