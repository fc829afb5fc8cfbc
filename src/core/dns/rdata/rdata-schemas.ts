import type { TYPE } from '../protocol.ts'
import { aplPrefixes } from './apl.ts'
import {
  algorithm,
  digest,
  nextHash,
  nxtTypeBitmap,
  salt,
  timestamp,
  recordType,
  typeBitmap,
} from './dnssec-fields.ts'
import type { FieldCodec } from './field-codec.ts'
import { gateway, relay } from './gateway-fields.ts'
import { hipIdentity } from './hip.ts'
import { locData } from './loc.ts'
import { base64, base64OrDash, hexGroups, hex } from './binary-fields.ts'
import { atmAddress, nsapAddress, a6Data, wksPorts, wksProtocol } from './obsolete-fields.ts'
import {
  address4,
  address6,
  exactName,
  trailingString,
  domainName,
  mnemonic,
  number16,
  number32,
  number8,
  optionalField,
  durationField,
  caaTag,
  charString,
  charStrings,
} from './basic-fields.ts'
import { svcParams } from './svc-params.ts'

/** Record types without an RDATA schema: meta-types, and types whose data has no defined fields. */
type SchemalessType =
  | ('OPT' | 'TKEY' | 'TSIG' | 'IXFR' | 'AXFR' | 'MAILB' | 'MAILA' | 'ANY')
  | ('NULL' | 'UINFO' | 'UID' | 'GID' | 'UNSPEC' | 'KEYDATA')

/**
 * The RDATA fields of DS, CDS, TA and DLV records. Digest types 1 to 4 are SHA-1, SHA-256, GOST and
 * SHA-384 (IANA "DS RR Type Digests"), each mapped to its length in octets.
 */
const DELEGATION = [number16('key tag'), algorithm, digest({ 1: 20, 2: 32, 3: 32, 4: 48 })]
const KEY = [number16('flags'), number8('protocol'), algorithm]
const NSEC3 = [number8('hash algorithm'), number8('flags'), number16('iterations'), salt]
const SIGNATURE = [
  recordType('type covered'),
  algorithm,
  number8('labels'),
  durationField('original TTL'),
  timestamp('expiration'),
  timestamp('inception'),
  number16('key tag'),
]
const ASSOCIATION = [
  number8('usage'),
  number8('selector'),
  number8('matching type'),
  hex('association data'),
]
const BINDING = [number16('priority'), exactName('target'), svcParams]
const CERTIFICATE = { PKIX: 1, SPKI: 2, PGP: 3, IPKIX: 4, ISPKI: 5, IPGP: 6, ACPKIX: 7, IACPKIX: 8 }

/** The RDATA fields of each supported record type. */
export const RDATA_SCHEMAS: Readonly<
  Record<Exclude<keyof typeof TYPE, SchemalessType>, readonly FieldCodec[]>
> = {
  // RFC 1035 §3.3, §3.4
  A: [address4],
  NS: [domainName('name server')],
  MD: [domainName('mail host')],
  MF: [domainName('mail host')],
  CNAME: [domainName('canonical name')],
  SOA: [
    domainName('primary server'),
    domainName('mailbox'),
    number32('serial'),
    durationField('refresh'),
    durationField('retry'),
    durationField('expire'),
    durationField('minimum'),
  ],
  MB: [domainName('mail host')],
  MG: [domainName('mailbox')],
  MR: [domainName('mailbox')],
  WKS: [address4, wksProtocol, wksPorts],
  PTR: [domainName('name')],
  HINFO: [charString('CPU'), charString('operating system')],
  MINFO: [domainName('mailbox'), domainName('mailbox for errors')],
  MX: [number16('preference'), domainName('mail exchange')],
  TXT: [charStrings],
  // RFC 1183
  RP: [domainName('mailbox'), domainName('text name')],
  AFSDB: [number16('subtype'), domainName('host')],
  X25: [charString('address')],
  ISDN: [charString('address'), optionalField(charString('subaddress'))],
  RT: [number16('preference'), domainName('intermediate host')],
  // RFC 1706, 2163, 1712, 3596, 1876, 2782, 3403, 2230, 4398, 2874, 6672, 3123
  NSAP: [nsapAddress],
  'NSAP-PTR': [exactName('name')],
  PX: [number16('preference'), domainName('RFC 822 name'), domainName('X.400 name')],
  GPOS: [charString('longitude'), charString('latitude'), charString('altitude')],
  AAAA: [address6],
  LOC: [locData],
  SRV: [number16('priority'), number16('weight'), number16('port'), domainName('target')],
  NAPTR: [
    number16('order'),
    number16('preference'),
    charString('flags'),
    charString('services'),
    charString('regexp'),
    domainName('replacement'),
  ],
  KX: [number16('preference'), domainName('key exchanger')],
  CERT: [
    mnemonic('certificate type', 2, CERTIFICATE),
    number16('key tag'),
    algorithm,
    base64('certificate'),
  ],
  A6: [a6Data],
  DNAME: [domainName('target')],
  APL: [aplPrefixes],
  // Never published as an RFC
  EID: [hex('endpoint')],
  NIMLOC: [hex('locator')],
  ATMA: [atmAddress],
  SINK: [number8('meaning'), number8('coding'), number8('subcoding'), base64('data')],
  NINFO: [charStrings],
  RKEY: [...KEY, base64('public key')],
  TALINK: [exactName('previous name'), exactName('next name')],
  // RFC 2535, then 4034, 5155, 7344, 7477
  SIG: [...SIGNATURE, domainName('signer'), base64('signature')],
  KEY: [...KEY, optionalField(base64('public key'))],
  NXT: [domainName('next name'), nxtTypeBitmap],
  DS: DELEGATION,
  RRSIG: [...SIGNATURE, exactName('signer'), base64('signature')],
  NSEC: [exactName('next name'), typeBitmap],
  DNSKEY: [...KEY, base64('public key')],
  NSEC3: [...NSEC3, nextHash, typeBitmap],
  NSEC3PARAM: NSEC3,
  CDS: DELEGATION,
  CDNSKEY: [...KEY, base64('public key')],
  CSYNC: [number32('serial'), number16('flags'), typeBitmap],
  TA: DELEGATION,
  DLV: DELEGATION,
  // RFC 8976: SHA-384 and SHA-512
  ZONEMD: [number32('serial'), number8('scheme'), digest({ 1: 48, 2: 64 })],
  // RFC 4255, 4025, 4701, 6698, 8162, 8005, 7929, 8777
  SSHFP: [number8('algorithm'), number8('fingerprint type'), hex('fingerprint')],
  IPSECKEY: [number8('precedence'), gateway, optionalField(base64('public key'))],
  DHCID: [base64('identifier')],
  TLSA: ASSOCIATION,
  SMIMEA: ASSOCIATION,
  HIP: [hipIdentity],
  OPENPGPKEY: [base64('public key')],
  AMTRELAY: [number8('precedence'), relay],
  // RFC 9460, 9859, 9886
  SVCB: BINDING,
  HTTPS: BINDING,
  DSYNC: [
    recordType('type'),
    mnemonic('scheme', 1, { NOTIFY: 1 }),
    number16('port'),
    exactName('target'),
  ],
  HHIT: [base64('data')],
  BRID: [base64('data')],
  // RFC 7208, 6742, 7043, 7553, 8659, 9606
  SPF: [charStrings],
  NID: [number16('preference'), hexGroups('node id', 4, 2, ':')],
  L32: [number16('preference'), address4],
  L64: [number16('preference'), hexGroups('locator', 4, 2, ':')],
  LP: [number16('preference'), exactName('name')],
  EUI48: [hexGroups('address', 6, 1, '-')],
  EUI64: [hexGroups('address', 8, 1, '-')],
  URI: [number16('priority'), number16('weight'), trailingString('target')],
  CAA: [number8('flags'), caaTag, trailingString('value')],
  AVC: [charStrings],
  DOA: [
    number32('enterprise'),
    number32('type'),
    number8('location'),
    charString('media type'),
    base64OrDash('data'),
  ],
  RESINFO: [charStrings],
  WALLET: [charStrings],
}
