/** Comparison of the settings and zones that must be the same on all cluster members. */

/**
 * Maps a setting's key or a zone's name to a digest of its value. A setting with its default value
 * is absent, so that a release can add settings and change defaults.
 */
export type Digests = Readonly<Record<string, string>>

export interface MemberDigests {
  readonly name: string
  readonly digests: Digests
  /** The member's `cluster.may_differ`. */
  readonly mayDiffer: readonly string[]
}

/** Settings or zones that divide the members in the same way. */
export interface Difference {
  readonly subjects: readonly string[]
  /**
   * The members whose version is probably right: the largest group that has a version at all.
   * Copying from these members never deletes a zone or resets a setting that differs.
   */
  readonly reference: readonly string[]
  readonly others: readonly string[]
}

/**
 * Returns true if `cluster.may_differ` lists a setting, its `[notify.NAME]` or `[bridge.NAME]`
 * section, or a zone. The final dot of a zone is optional.
 */
export function isExempt(subject: string, mayDiffer: readonly string[]): boolean {
  // A router ID belongs to its address.
  const parent =
    subject === 'cluster.floating_router_id'
      ? 'cluster.floating_address'
      : subject.slice(0, subject.lastIndexOf('.'))
  return mayDiffer.includes(subject) || mayDiffer.includes(parent)
}

/** Returns the differences between members. The result does not depend on their order. */
export function findDifferences(members: readonly MemberDigests[]): readonly Difference[] {
  const sorted = members.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const subjects = new Set(sorted.flatMap(({ digests }) => Object.keys(digests)))
  const differences = new Map<string, Difference & { readonly subjects: string[] }>()
  for (const subject of [...subjects].toSorted()) {
    const compared = sorted.filter(({ mayDiffer }) => !isExempt(subject, mayDiffer))
    const groups = Map.groupBy(compared, ({ digests }) => digests[subject])
    if (groups.size < 2) continue
    groups.delete(undefined)
    const [largest = []] = [...groups.values()].toSorted((a, b) => b.length - a.length)
    const reference = largest.map(({ name }) => name)
    const others = compared.map(({ name }) => name).filter((name) => !reference.includes(name))
    const key = `${reference.join()} ${others.join()}`
    const difference = differences.get(key) ?? { subjects: [], reference, others }
    difference.subjects.push(subject)
    differences.set(key, difference)
  }
  return [...differences.values()]
}
