/**
 * The defaults of the previous release that have changed since, in their formatted form. A member
 * of that release omits such a value from its digests and bundles, even if its settings file spells
 * it out.
 */
const FORMER_DEFAULTS: Readonly<Record<string, string>> = {
  'dns.forward_order': '"fastest"',
  'dns.forward_single_labels': 'true',
  'dns.forward_private_reverse': 'true',
}

export function isFormerDefault(key: string, formatted: string | undefined): boolean {
  return Object.hasOwn(FORMER_DEFAULTS, key) && FORMER_DEFAULTS[key] === formatted
}
