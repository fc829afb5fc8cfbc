/** The store keys with which a cluster's members coordinate. They hold none of the users' data. */

/** Followed by a member's name. The entry has the member's feature level. */
export const FEATURES_PREFIX = 'features/'
/** Followed by the name of a member that shows the others that it runs. */
export const PRESENT_PREFIX = 'present/'
/** Followed by the name of a member that the others have fenced off. */
export const SILENT_PREFIX = 'silent/'
/** The store key that every guarded write of a cluster changes. Its value is empty. */
export const GUARD_KEY = 'guard/last-change'

export const MEMBER_KEYS: readonly string[] = [
  FEATURES_PREFIX,
  PRESENT_PREFIX,
  SILENT_PREFIX,
  GUARD_KEY,
]
