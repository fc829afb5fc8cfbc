// History files store indexes into these lists. Only append to them.

/** The kinds of entity whose changes are recorded. */
export const CHANGE_SUBJECTS = ['instance', 'service', 'config', 'member'] as const
export type ChangeSubject = (typeof CHANGE_SUBJECTS)[number]

/** The types of change. The console has a label for each. */
export const CHANGE_TYPES = [
  'joined',
  'left',
  'removed',
  'unhealthy',
  'healthy',
  'draining',
  'undrained',
  'off',
  'on',
  'changed',
  'published',
  'deleted',
  'up',
  'silent',
  'reverted',
] as const
export type ChangeType = (typeof CHANGE_TYPES)[number]

/**
 * A changed field of an instance or service, such as `weight` or `metadata.dns.split`. An empty
 * value means "not set". Both values are empty if they may hold a secret.
 */
export interface FieldEdit {
  readonly field: string
  readonly from: string
  readonly to: string
}
