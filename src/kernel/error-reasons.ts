/** The response header that has an error's reason, because Nacos' formats have no such field. */
export const REASON_HEADER = 'cairn-reason'
export const VALUES_HEADER = 'cairn-reason-values'
/** Proxies reject a response whose headers exceed about 4 KB. */
const VALUES_LENGTH_MAX = 1_000

/** The failures that commands tell apart, each with the phrase that 0.5.0 sends instead. */
const REASONS = [
  ['late', 'nothing was changed, send it again'],
  ['write_refused', 'the cluster cannot accept changes now'],
  ['stale_write', 'since you read it'],
  ['needs_force', 'to replace it, use --force'],
  ['no_service', 'no such service'],
  ['explain_limit', 'too many DNS explain'],
] as const

/** Only those in `REASONS` are stable. The console words the others. */
export type ErrorReason =
  | (typeof REASONS)[number][0]
  | 'alias_in_use'
  | 'alias_reserved'
  | 'alias_taken'
  | 'bad_address'
  | 'bad_alias'
  | 'bad_dns_name'
  | 'bad_key_name'
  | 'canary_alone'
  | 'canary_unfinished'
  | 'canary_unhealthy'
  | 'cname_conflict'
  | 'contention'
  | 'damaged_file'
  | 'gray_overtaken'
  | 'history_full'
  | 'imported'
  | 'in_service_zone'
  | 'in_zone_file'
  | 'internal'
  | 'key_exists'
  | 'key_in_settings'
  | 'keys_locked'
  | 'last_admin'
  | 'limit'
  | 'mirrored'
  | 'name_denied'
  | 'name_taken'
  | 'needs_password'
  | 'no_canary'
  | 'no_config'
  | 'no_gray_release'
  | 'no_namespace'
  | 'no_role_route'
  | 'no_user'
  | 'no_webhook'
  | 'not_applied'
  | 'not_checked'
  | 'password_limit'
  | 'patroni_leads'
  | 'pattern_outside'
  | 'records_locked'
  | 'replica'
  | 'reverse_taken'
  | 'second_cname'
  | 'setting_limit'
  | 'soa_denied'
  | 'stale_promotion'
  | 'user_exists'
  | 'zone_denied'

/** Returns the content of `VALUES_HEADER`, which is empty if the values are too long. */
export function encodeErrorValues(values: readonly (string | number)[]): string {
  const text = values.map((value) => encodeURIComponent(String(value).toWellFormed())).join()
  return text.length > VALUES_LENGTH_MAX ? '' : text
}

export function decodeErrorValues(header: string | null): readonly string[] {
  return header ? header.split(',').map(decodeURIComponent) : []
}

/** Returns the stable reason of an error response. The message counts only without the header. */
export function readErrorReason(header: string | null, message: string): ErrorReason | undefined {
  return REASONS.find(([reason, phrase]) =>
    header === null ? message.includes(phrase) : header === reason,
  )?.[0]
}
