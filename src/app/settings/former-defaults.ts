/**
 * The defaults that changed with 0.12.0, in their formatted form. The bundle in a backup of an
 * earlier release omits such a value, even if the settings file spelled it out.
 */
const FORMER_DEFAULTS: Readonly<Record<string, string>> = {
  'dns.forward_order': '"fastest"',
  'dns.forward_single_labels': 'true',
  'dns.forward_private_reverse': 'true',
}

export function isFormerDefault(key: string, formatted: string | undefined): boolean {
  return Object.hasOwn(FORMER_DEFAULTS, key) && FORMER_DEFAULTS[key] === formatted
}
