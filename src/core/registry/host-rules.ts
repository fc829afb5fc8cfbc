/** A host rule drains each instance that registers at an address, within its scopes. */
import { millis, type Millis } from '../../kernel/brand.ts'
import { matchesGlob, parseGlob } from '../../kernel/glob.ts'
import {
  asString,
  asStrings,
  objectsIn,
  parseRecordJson,
  requireNumber,
  type JsonObject,
} from '../../kernel/json.ts'
import { readInstanceKey } from './storage-format.ts'

export const HOST_RULE_PREFIX = 'host-drain/'

/** The year 9999, as the `until` of a rule without an end. Older releases need a date there. */
export const NO_END: Millis = millis(253_370_764_800_000)

/** A set of services. As in a permission, each part is a literal or a glob with `*`. */
export interface ServiceScope {
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** The IDs of excluded namespaces. */
  readonly except?: readonly string[] | undefined
}

export interface HostRule {
  /** The canonical spelling of the address or host name. */
  readonly host: string
  /** The account that stored the rule. An account has at most one rule for a host. */
  readonly by: string
  readonly at: Millis
  readonly until: Millis
  /**
   * Set if the rule lasts until an operator ends it. `until` is then `NO_END`, except while the
   * address has no instance. A rule that 0.11.0 or older has stored ends at `until` in any case.
   */
  readonly isLasting?: true | undefined
  /** The services that the account could write when it stored the rule. */
  readonly scopes: readonly ServiceScope[]
  /**
   * The record keys of the instances that were drained with the rule, and not undrained since.
   * Undraining the last of them, one address at a time, ends the rule.
   */
  readonly addresses: readonly string[]
}

/**
 * Returns true if one of `scopes` contains a service, or all services of another scope. A glob that
 * matches the text of another glob contains it, because only a wildcard matches a `*`.
 */
export function containsScope(scopes: readonly ServiceScope[], inner: ServiceScope): boolean {
  const isInInner = (id: string): boolean =>
    matches(id, inner.namespace) && inner.except?.includes(id) !== true
  return scopes.some(
    ({ namespace, group, name, except }) =>
      matches(inner.namespace, namespace) &&
      matches(inner.group, group) &&
      matches(inner.name, name) &&
      except?.some(isInInner) !== true,
  )
}

function matches(text: string, pattern: string): boolean {
  return pattern === '*' || matchesGlob(text, parseGlob(pattern))
}

export function hostRuleKey({ host, by }: Pick<HostRule, 'host' | 'by'>): string {
  return `${HOST_RULE_PREFIX}${host}/${encodeURIComponent(by)}`
}

/** Decodes a stored rule, keeping the fields of newer versions. Throws if it is corrupt. */
export function readHostRule(value: string): HostRule {
  const json = parseRecordJson(value)
  const addresses = asStrings(json['addresses'])
  for (const address of addresses) readInstanceKey(address)
  return {
    ...json,
    host: asString(json['host']),
    by: asString(json['by']),
    at: millis(requireNumber(json['at'])),
    until: millis(requireNumber(json['until'])),
    scopes: objectsIn(json['scopes']).map(readScope),
    addresses,
  }
}

function readScope(scope: JsonObject): ServiceScope {
  const { namespace, group, name, except } = scope
  return {
    ...scope,
    namespace: asString(namespace),
    group: asString(group),
    name: asString(name),
    except: except === undefined ? undefined : asStrings(except),
  }
}
