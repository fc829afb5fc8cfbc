/**
 * The ways in which Cairn differs from the models. Each name marks its entry in
 * docs/reference/nacos-differences.md, as `<!-- model:NAME -->`.
 */
export const EXCEPTIONS = [
  'address-listed-once',
  'closed-instance-remains',
  'cluster-in-identity',
  'mixed-kinds',
  'update-needs-instance',
  'put-registers',
  'partial-update',
  'update-ends-with-instance',
  'script-replaces-update',
  'beat-finds-persistent',
  'http-list-protects',
  'repeat-not-pushed',
  'no-service-without-instance',
  'cas-needs-release',
  'gray-cas',
  'gray-type',
  'gray-outlives-formal',
  'tag-deletion',
  'stop-without-beta',
] as const

export type Exception = (typeof EXCEPTIONS)[number]
