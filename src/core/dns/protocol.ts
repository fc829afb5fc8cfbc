/** DNS protocol constants (IANA registry "Domain Name System Parameters"). */

/** Record type codes by mnemonic, in numeric order. */
export const TYPE = {
  A: 1,
  NS: 2,
  MD: 3,
  MF: 4,
  CNAME: 5,
  SOA: 6,
  MB: 7,
  MG: 8,
  MR: 9,
  NULL: 10,
  WKS: 11,
  PTR: 12,
  HINFO: 13,
  MINFO: 14,
  MX: 15,
  TXT: 16,
  RP: 17,
  AFSDB: 18,
  X25: 19,
  ISDN: 20,
  RT: 21,
  NSAP: 22,
  'NSAP-PTR': 23,
  SIG: 24,
  KEY: 25,
  PX: 26,
  GPOS: 27,
  AAAA: 28,
  LOC: 29,
  NXT: 30,
  EID: 31,
  NIMLOC: 32,
  SRV: 33,
  ATMA: 34,
  NAPTR: 35,
  KX: 36,
  CERT: 37,
  A6: 38,
  DNAME: 39,
  SINK: 40,
  OPT: 41,
  APL: 42,
  DS: 43,
  SSHFP: 44,
  IPSECKEY: 45,
  RRSIG: 46,
  NSEC: 47,
  DNSKEY: 48,
  DHCID: 49,
  NSEC3: 50,
  NSEC3PARAM: 51,
  TLSA: 52,
  SMIMEA: 53,
  HIP: 55,
  NINFO: 56,
  RKEY: 57,
  TALINK: 58,
  CDS: 59,
  CDNSKEY: 60,
  OPENPGPKEY: 61,
  CSYNC: 62,
  ZONEMD: 63,
  SVCB: 64,
  HTTPS: 65,
  DSYNC: 66,
  HHIT: 67,
  BRID: 68,
  SPF: 99,
  UINFO: 100,
  UID: 101,
  GID: 102,
  UNSPEC: 103,
  NID: 104,
  L32: 105,
  L64: 106,
  LP: 107,
  EUI48: 108,
  EUI64: 109,
  TKEY: 249,
  TSIG: 250,
  IXFR: 251,
  AXFR: 252,
  MAILB: 253,
  MAILA: 254,
  ANY: 255,
  URI: 256,
  CAA: 257,
  AVC: 258,
  DOA: 259,
  AMTRELAY: 260,
  RESINFO: 261,
  WALLET: 262,
  TA: 32_768,
  DLV: 32_769,
  KEYDATA: 65_533,
} as const

/**
 * The type from the private range (RFC 6895 §3.1) that PowerDNS uses for an ALIAS. A query of this
 * type returns the ALIAS's target, so that `cairn service watch` can read that service's weights.
 */
export const ALIAS_QUERY_TYPE = 65_401

/** Types of stored sets that no message carries. The codes exceed 16 bits, unlike any query's. */
export const PSEUDO_TYPE = {
  /** The one value names the service whose addresses the name has. */
  ALIAS: 0x1_0001,
  /** Each value is the JSON of a set that this version cannot read. */
  UNREADABLE: 0x1_0002,
} as const

export const CLASS = { IN: 1, CH: 3, NONE: 254, ANY: 255 } as const

export const OPCODE = { QUERY: 0, NOTIFY: 4, UPDATE: 5 } as const

export const RCODE = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  YXDOMAIN: 6,
  YXRRSET: 7,
  NXRRSET: 8,
  NOTAUTH: 9,
  NOTZONE: 10,
  BADVERS: 16,
  BADCOOKIE: 23,
} as const

/** EDNS option codes. */
export const OPTION = {
  NSID: 3,
  ECS: 8,
  COOKIE: 10,
  KEEPALIVE: 11,
  PADDING: 12,
  EDE: 15,
  /**
   * From the range for local use (RFC 6891 §9), and without data. `cairn service watch` adds it to
   * its address queries, so that they count as a proxy's lookups, and cause no grace.
   */
  PROXY: 65_401,
} as const

/** Extended DNS Error codes (RFC 8914). SERVFAIL responses are sent without one. */
export const EDE = {
  NONE: -1,
  STALE_ANSWER: 3,
  CACHED_ERROR: 13,
  NOT_READY: 14,
  PROHIBITED: 18,
  STALE_NXDOMAIN: 19,
  NOT_AUTHORITATIVE: 20,
  NOT_SUPPORTED: 21,
  NO_REACHABLE_AUTHORITY: 22,
  NETWORK_ERROR: 23,
  INVALID_DATA: 24,
  SYNTHESIZED: 29,
  /**
   * Two errors for a service with no usable instance in the client's own Nacos cluster:
   * `BEYOND_LOCAL` if another cluster was used, `NO_LOCAL` if that is not allowed. Both are sent as
   * code 0 (Other Error) with a text, which the bits above the low 16 select.
   */
  BEYOND_LOCAL: 0x1_0000,
  NO_LOCAL: 0x2_0000,
  /** `PROHIBITED` with a text, for a DoH client whose proxy has not named it. */
  UNNAMED_CLIENT: 0x3_0012,
  /** The cause of a SERVFAIL for a name that selects by database role. It is never sent. */
  ROLES_UNKNOWN: 0x4_0000,
} as const

/** Query types that have their own metric label. All remaining types are counted as `other`. */
export const TYPES_COUNTED: readonly string[] = [
  'A',
  'AAAA',
  'SRV',
  'TXT',
  'PTR',
  'NS',
  'SOA',
  'MX',
  'CNAME',
  'CAA',
  'DS',
  'SVCB',
  'HTTPS',
  'ANY',
  'NAPTR',
  'other',
]

/** Response codes that have their own metric label. All remaining codes are counted as `other`. */
export const RCODES_COUNTED: readonly string[] = [
  'NOERROR',
  'FORMERR',
  'SERVFAIL',
  'NXDOMAIN',
  'NOTIMP',
  'REFUSED',
  'NOTAUTH',
  'BADVERS',
  'BADCOOKIE',
  'other',
]

/** Returns true for the types that describe a zone. A record outside zones never hides them. */
export function isZoneCutType(type: number): boolean {
  return type === TYPE.DS || type === TYPE.DNSKEY || type === TYPE.NS || type === TYPE.SOA
}
