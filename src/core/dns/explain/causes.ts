/** Why a query gets no answer. `cairn why` and the console both show these, and derive none. */
import { EDE } from '../protocol.ts'

/** Each text gets the subject of its cause, if it has one. The codes are part of the API. */
const CAUSE_TEXTS = {
  // Local names
  no_service: (service: string) => `no service ${service}`,
  no_service_in_view: (service: string) => `no service ${service}, and ${RESTRICTED}`,
  hidden_by_view: (service: string) => `no service ${service} for this client: ${RESTRICTED}`,
  no_namespace: (service: string) =>
    `no service ${service}: the namespace does not exist or has no services`,
  namespace_by_title: (title: string) =>
    `DNS knows the namespace ${title} only by its ID or an alias`,
  no_instance: () => 'the service has no instance that DNS can return for this type',
  no_record: (zone: string) => `the name does not exist in the zone ${zone}`,
  record_hidden: (zone: string) =>
    `the zone ${zone} hides the stored record of this name, and has no such record itself`,
  only_subdomains: () => 'the name has no records of its own, only subdomains',
  other_types: (types: string) => `the name has only these record types: ${types}`,
  delegated: (zone: string) => `zone ${zone} delegates this name to other servers`,
  not_nearby: (client: string) =>
    `${client} is not nearby, so it sees only zones and its views; ` +
    'to admit it, add its network to dns.recursion_allow or to a view (dns.namespace_networks)',
  alias_loop: (name: string) => `the CNAME chain loops at ${name}`,
  chain_too_long: (hops: string) => `the CNAME chain is longer than ${hops} names`,
  alias_unserved: () => "the ALIAS's service does not exist, or a view hides it from this client",
  // This server
  not_ready: () =>
    'this server may not know all instances: it has just started (dns.warm_up), or has not ' +
    'been in contact with a majority of the members (see cairn cluster status)',
  zone_broken: () => 'the zone file has errors; see the zone_refused log event',
  roles_unknown: () =>
    'the name returns a database primary or replica, and this server does not know the current ' +
    'roles: it has just started, cannot reach a majority of the members (see cairn ' +
    'cluster status), or has reached dns.table_bytes',
  // Forwarding
  no_forwarders: () =>
    'the name is outside the local zones, and no forwarders are configured ' +
    '(dns.forward, dns.resolv_conf)',
  recursion_refused: () => 'forwarding is not allowed for this client (dns.recursion_allow)',
  special_use: (domain: string) =>
    `names below ${domain} are forwarded only if dns.forward_zones lists their domain`,
  site_domain: () => 'this name goes only to private upstream servers, and Cairn has none',
  built_in: () => 'Cairn answers this special-use name itself, and has no such record',
  private_reverse: () => 'dns.forward_private_reverse keeps this lookup from the upstream servers',
  single_label: () => 'dns.forward_single_labels keeps this name from the upstream servers',
  upstream_nxdomain: () => 'the upstream server says that the name does not exist',
  upstream_nodata: () => 'the upstream server has no record of this type',
  upstream_error: (response: string) => `an upstream server answered ${response}`,
  upstream_failed_recently: () => 'the upstream servers failed recently; retry in 5 s',
  upstream_unusable: () => 'the upstream servers returned no usable response',
  upstream_unreachable: () => 'the upstream servers are unreachable',
  upstream_loop: () => 'the upstream servers forward queries back to this server',
  // What the caller may not see, or has not asked for
  service_unreadable: (name: string) =>
    `you do not have permission to read the service behind ${name}`,
  upstream_to_service: () =>
    'the upstream answer points to a local service: query that name directly',
  not_forwarded: () => 'this name is forwarded, and the request has forward=false',
  login_needed: () => 'this name is forwarded: authenticate to see the upstream answer',
  admin_needed: () =>
    'this name is forwarded: only an administrator can query on behalf of another client',
  // Notes beside an answer
  zone_outdated: (zone: string) =>
    `the zone file of ${zone} has errors, so its last valid version answers; ` +
    'see cairn server --check-config',
  caller_outside_view: (client: string) =>
    `a view (dns.namespace_networks) hides this name from ${client}`,
  caller_not_nearby: (client: string) =>
    `DNS refuses this name to ${client}, which is not nearby (dns.recursion_allow)`,
} satisfies Record<string, (subject: string) => string>

const RESTRICTED = 'dns.namespace_networks restricts this namespace to other networks'

export type CauseCode = keyof typeof CAUSE_TEXTS

export interface Cause {
  readonly code: CauseCode
  /** The zone, service, client or list that the text names, or ''. */
  readonly subject: string
  /** Present if the cause applies to this name at the end of a chain of aliases. */
  readonly target?: string | undefined
  readonly text: string
}

/** A cause, and its text with any advice. */
export interface Reason {
  readonly cause: Cause
  readonly hint: string
}

const CAUSES_BY_EDE: ReadonlyMap<number, CauseCode> = new Map([
  [EDE.NOT_READY, 'not_ready'],
  [EDE.INVALID_DATA, 'zone_broken'],
  [EDE.NOT_AUTHORITATIVE, 'no_forwarders'],
  [EDE.ROLES_UNKNOWN, 'roles_unknown'],
  [EDE.PROHIBITED, 'recursion_refused'],
  [EDE.CACHED_ERROR, 'upstream_failed_recently'],
  [EDE.NO_REACHABLE_AUTHORITY, 'upstream_unusable'],
  [EDE.NETWORK_ERROR, 'upstream_unreachable'],
])

export function because(code: CauseCode, subject = ''): Reason {
  const text = CAUSE_TEXTS[code](subject)
  return { cause: { code, subject, text }, hint: text }
}

/** Returns the reason that an extended DNS error of a failed query stands for. */
export function reasonOfError(ede: number): Reason | undefined {
  const code = CAUSES_BY_EDE.get(ede)
  return code && because(code)
}

/** Turns the reason why `target` has no answer into the reason of an alias that leads there. */
export function reasonOfAlias(target: string, { cause, hint }: Reason): Reason {
  // The target is an alias too, and its reason names the end of the chain.
  if (cause.target !== undefined) return { cause, hint }
  const prefix = `the alias's target ${target} has no answer: `
  return { cause: { ...cause, target, text: prefix + cause.text }, hint: prefix + hint }
}
