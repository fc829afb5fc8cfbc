// The faults of Cairn that are known and not yet fixed. Their findings are marked, and still count.
import type { Finding } from './judges.ts'
import type { Fault, FaultKind } from './schedule.ts'

interface KnownBug {
  readonly name: string
  readonly judges: readonly Finding['judge'][]
  /** One of these faults must precede the finding. */
  readonly after: readonly FaultKind[]
  matches?(finding: Finding, fault: Fault): boolean
}

/** The first match counts, so a bug of some services precedes a bug of a whole member. */
const KNOWN_BUGS: readonly KnownBug[] = [
  {
    name: 'a member that catches up slowly carries out old writes',
    judges: ['undone'],
    after: ['pause', 'freeze', 'starve'],
    matches: ({ member, start }, { members, end }) =>
      members.some((name) => name === member) && start < end,
  },
  {
    name: 'writes that are refused as late delay the expiry of all instances by 30 s',
    judges: ['dead', 'silent'],
    after: ['clock', 'pause', 'freeze', 'starve'],
    matches: ({ message, start, end }) =>
      message.includes('http client had ended') && end - start < 30_000,
  },
  {
    name: 'a member with a full disk serves frozen data',
    judges: ['stale', 'missing', 'dead', 'silent'],
    after: ['full-disk'],
    matches: ({ member, start }, { members, end }) =>
      members.some((name) => name === member) && start < end + 10_000,
  },
]

/** Returns the name of the known bug that explains a finding, given the faults before it. */
export function findKnownBug(finding: Finding, faults: readonly Fault[]): string | undefined {
  return KNOWN_BUGS.find(
    (bug) =>
      bug.judges.includes(finding.judge) &&
      faults.some(
        (fault) => bug.after.includes(fault.kind) && (bug.matches?.(finding, fault) ?? true),
      ),
  )?.name
}
