/** The stable identifiers of the kinds of problem, as in the API and the label of a metric. */
export const CLUSTER_PROBLEM_CODES = [
  'no_quorum',
  'data_lost',
  'etcd_full',
  'member_cannot_write',
  'member_starting',
  'member_down',
  'etcd_down',
  'etcd_learner',
  'etcd_nearly_full',
  'compaction_refused',
  'certificate_expiring',
  'certificate_expired',
  'ca_key_missing',
  'ca_replacement_unfinished',
  'versions_differ',
  'setting_differs',
  'zone_differs',
  'floating_address_unheld',
  'floating_address_shared',
  'keepalived_down',
] as const

export interface ClusterProblem {
  readonly code: (typeof CLUSTER_PROBLEM_CODES)[number]
  /** `error` means that some requests fail now. */
  readonly severity: 'error' | 'warning'
  /** The names of the affected members. */
  readonly members: readonly string[]
  /** The affected settings, zones, certificates or versions. */
  readonly subjects: readonly string[]
  readonly message: string
  /** When and where to run `command`, without a final colon. */
  readonly advice: string
  readonly command: string
}

const LISTED_MAX = 10

/** Joins names with commas, and counts those beyond the first ten. */
export function listNames(names: readonly string[]): string {
  const more = names.length - LISTED_MAX
  return names.slice(0, LISTED_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '')
}
