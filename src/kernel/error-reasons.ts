/** The response header that has an error's reason, because Nacos' formats have no such field. */
export const REASON_HEADER = 'cairn-reason'
export const VALUES_HEADER = 'cairn-reason-values'
/** Proxies reject a response whose headers exceed about 4 KB. */
const VALUES_LENGTH_MAX = 1_000

/** Only those in `docs/reference/errors.md` are stable. The console words the others. */
export type ErrorReason =
  | 'alias_in_use'
  | 'alias_reserved'
  | 'alias_taken'
  | 'alias_host_names'
  | 'alias_needs_address'
  | 'alias_target'
  | 'at_risk'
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
  | 'explain_limit'
  | 'gray_overtaken'
  | 'history_full'
  | 'import_errors'
  | 'imported'
  | 'in_service_zone'
  | 'in_zone_file'
  | 'internal'
  | 'key_exists'
  | 'key_in_settings'
  | 'keys_locked'
  | 'last_admin'
  | 'late'
  | 'limit'
  | 'mirrored'
  | 'name_denied'
  | 'name_taken'
  | 'needs_force'
  | 'needs_password'
  | 'no_canary'
  | 'no_config'
  | 'no_gray_release'
  | 'no_namespace'
  | 'no_role_route'
  | 'no_service'
  | 'no_user'
  | 'no_webhook'
  | 'not_applied'
  | 'not_checked'
  | 'not_ready'
  | 'password_limit'
  | 'patroni_leads'
  | 'pattern_outside'
  | 'records_locked'
  | 'replica'
  | 'reverse_taken'
  | 'second_alias'
  | 'second_cname'
  | 'setting_limit'
  | 'soa_denied'
  | 'stale_promotion'
  | 'stale_write'
  | 'superseded'
  | 'tls_required'
  | 'user_exists'
  | 'unlisted'
  | 'write_refused'
  | 'wildcard_alias'
  | 'zone_denied'

/** Returns the content of `VALUES_HEADER`, which is empty if the values are too long. */
export function encodeErrorValues(values: readonly (string | number)[]): string {
  const text = values.map((value) => encodeURIComponent(String(value).toWellFormed())).join()
  return text.length > VALUES_LENGTH_MAX ? '' : text
}

export function decodeErrorValues(header: string | null): readonly string[] {
  return header ? header.split(',').map(decodeURIComponent) : []
}
