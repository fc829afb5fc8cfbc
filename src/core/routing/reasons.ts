/**
 * All reasons why DNS includes an instance in an answer or omits it. The reasons for inclusion come
 * first.
 */
export const INSTANCE_REASONS = [
  'healthy',
  'leaving',
  'protect_threshold',
  'fail_open',
  'silent',
  'check_failed',
  'unhealthy',
  'disabled',
  'weight_zero',
  'drained',
  'no_address',
  'no_target',
  'wrong_family',
  'other_cluster',
  'other_protocol',
  'not_local',
  'far',
  'not_chosen',
  'no_room',
  'pending',
  'not_selected',
  'later_step',
  'standby',
  'zero_share',
  'no_role',
  'superseded',
  'contested',
  'duplicate',
] as const
export type InstanceReason = (typeof INSTANCE_REASONS)[number]

/** Details of the reason `no_address`: why a host name is not returned as a CNAME. */
export type NoCnameCause = 'mixed' | 'addresses_only' | 'single_label' | 'own_name' | 'alias'

/** All causes for which an instance is out of service or was removed. */
export const INSTANCE_CAUSES = [
  'silent',
  'disconnected',
  'check_failed',
  'pending',
  'unhealthy',
  'disabled',
  'weight_zero',
  'drained',
  'deregistered',
] as const
export type InstanceCause = (typeof INSTANCE_CAUSES)[number]
