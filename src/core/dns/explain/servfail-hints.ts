import { EDE } from '../protocol.ts'

/** The explanation of a SERVFAIL that `cairn why` and the console show, by `EDE` code. */
export const SERVFAIL_HINTS: ReadonlyMap<number, string> = new Map([
  [
    EDE.NOT_READY,
    'this server may not know all instances: it has just started (dns.warm_up), or has not ' +
      'been in contact with a majority of the members (see cairn cluster status)',
  ],
  [EDE.INVALID_DATA, 'the zone file has errors; see the zone_refused log event'],
  [
    EDE.NOT_AUTHORITATIVE,
    'the name is outside the local zones, and no forwarders are configured ' +
      '(dns.forward, dns.resolv_conf)',
  ],
  [
    EDE.ROLES_UNKNOWN,
    'the name returns a database primary or replica, and this server does not know the current ' +
      'roles: it has just started, cannot reach a majority of the members (see cairn ' +
      'cluster status), or has reached dns.table_bytes',
  ],
  [EDE.CACHED_ERROR, 'the upstream servers failed recently; retry in 5 s'],
  [EDE.NO_REACHABLE_AUTHORITY, 'the upstream servers returned no usable response'],
  [EDE.NETWORK_ERROR, 'the upstream servers are unreachable'],
])
