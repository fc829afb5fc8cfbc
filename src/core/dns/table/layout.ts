/**
 * Memory layout of the shared DNS table. Offsets are in bytes, blocks are 8-byte aligned and
 * numbers are little-endian. Records inside blocks are in wire format.
 *
 * header │ zone slots │ arena: directory, segments, name entries, blocks …
 *
 * The control plane writes and DNS workers read, without locks. A published block is immutable: a
 * change writes a new block and swaps the pointer, so readers see either the old block or the new
 * one.
 */

export const MAGIC = 0x63_61_69_72

/**
 * Whether the service registry is fully loaded. Until it is, unknown names in its zones get
 * SERVFAIL instead of NXDOMAIN.
 */
export const COMPLETENESS = {
  /** All names are known, but a service may lack instances, such as a primary not yet checked. */
  names: -2,
  /** Saved services are missing, so empty non-terminals get SERVFAIL too: they may be services. */
  loading: -1,
  no: 0,
  /**
   * Fully loaded, but reverts to `no` if this process is suspended, because other members may then
   * have newer data.
   */
  untilPause: 1,
  always: 2,
} as const

export const TABLE_HEADER = {
  MAGIC: 0,
  /** Offset of the root array (directory) of the hash index that maps names to their data. */
  INDEX: 4,
  /** Low 32 bits of the registry's revision, used as the SOA serial of the dynamic zones. */
  SERIAL: 8,
  /**
   * 64-bit key of the name hash. Random per process, so that attackers cannot prepare colliding
   * names.
   */
  SEED: 16,
  /** A `COMPLETENESS` value. */
  COMPLETE: 24,
  /**
   * Counter for epoch-based memory reclamation, incremented by each `Arena.reclaim`. Each active
   * reader stores the value at which it began reading.
   */
  EPOCH: 28,
  /**
   * Offset of a flag that is 1 if a real namespace is named `ns`. Otherwise `ns` is an alias for
   * the public namespace.
   */
  NS_TAKEN: 32,
  /** 1 while this server's data may be old, which its answers then say (RFC 8914 §4.4). */
  STALE: 36,
  /**
   * The time at which the workers set `STALE` themselves, as the low 32 bits of the process's
   * monotonic ms, or 0 for never. The main thread keeps postponing it. A main thread that has
   * stalled applies no changes, and could not set the flag either.
   */
  CURRENT_UNTIL: 40,
  /**
   * Start of the reader slots, one per worker, 64 bytes apart so that workers do not share a cache
   * line.
   */
  READERS: 64,
} as const

export const READERS_MAX = 64
const READER_STRIDE = 64

export function readerSlot(worker: number): number {
  return TABLE_HEADER.READERS + worker * READER_STRIDE
}

/** Offset of the array of apex blocks, indexed by zone number. 0 marks an unused slot. */
export const ZONE_SLOTS: number = TABLE_HEADER.READERS + READERS_MAX * READER_STRIDE
export const ZONES_MAX = 1024
export const ARENA_START: number = ZONE_SLOTS + ZONES_MAX * 4

/**
 * Field offsets of the name index's directory (extendible hashing). The directory points to small
 * hash tables called segments, and the top `BITS` bits of a name's hash select one.
 */
export const DIRECTORY = { BITS: 0, SEGMENTS: 8 } as const

/**
 * Layout of a segment, one of the fixed-size hash tables that make up the name index. Each slot
 * holds a hash and an entry offset (0 if empty), and is found by linear probing from the hash's low
 * bits. The header fields, used only by the writer, hold the extendible hashing depth, the counts
 * of live and non-empty slots, and the offset of the allocation.
 */
export const SEGMENT = {
  DEPTH: 0,
  LIVE: 4,
  FILLED: 8,
  BLOCK: 12,
  SLOTS: 64,
  SLOT_BYTES: 8,
  SLOT_COUNT: 512,
  /** Tombstone entry value: the name was removed, and probing continues. */
  REMOVED: 1,
} as const

/** Layout of a name index entry: the block pointer, the key length and the lower-case wire name. */
export const ENTRY = { BLOCK: 0, KEY_LENGTH: 4, KEY: 8 } as const

export const BLOCK_KIND = { NODE: 1, SERVICE: 2, CHAIN: 3 } as const

/** Offsets of the header fields that every table block starts with. */
export const BLOCK = {
  KIND: 0,
  FLAGS: 4,
  ZONE: 8,
  /** The low and high word of a `NameId`, or 0. A chain block lacks this field. */
  NAME_ID: 12,
} as const

export const BLOCK_FLAG = {
  APEX: 1,
  /** The node is a zone cut: it and the names below it are delegated. */
  CUT: 2,
  /** The node is below a delegation and usable only as glue. */
  OCCLUDED: 4,
  /** The node has a wildcard child, `*` (RFC 4592). */
  WILDCARD: 8,
  /**
   * The name is in a zone generated from the service registry. The zone's SOA serial comes from the
   * table header, and its names can also be spelled with aliases and escapes.
   */
  DYNAMIC: 16,
  /** The node has a DNAME, which redirects all names below it (RFC 6672). */
  DNAME: 32,
  /** The node is the apex of a zone with an NSEC or NSEC3 chain. */
  SIGNED: 64,
  /** The node is the apex of a local zone that failed to load, so its contents are unknown. */
  UNREADY: 128,
  /** The service name selects instances by database role, so negative answers have TTL 0. */
  BY_ROLE: 256,
  /**
   * The name selects by role, but the roles are unknown, so queries get SERVFAIL. This flag is also
   * set on a published block whose replacement does not fit.
   */
  ROLES_UNKNOWN: 512,
  /** A stored name outside all zones. It says nothing about the names below it. */
  LOOSE: 0x400,
  /** Set with `LOOSE` on a name that exists only as the parent of a wildcard. */
  WILDCARD_ONLY: 0x800,
  /** The service's first section has a `CNAME_SET`, which only the full path can answer from. */
  CNAME: 0x1000,
  /**
   * An instance of the service has the protocol `mongodb`. The service's TXT record is then used
   * only for diagnostics, and is preceded by the character-string that TXT queries return and its
   * size (2 octets).
   */
  MONGODB: 0x2000,
  /** A stored name in a generated reverse zone, where instances have the unclaimed addresses. */
  AMONG_INSTANCES: 0x4000,
  /** A stored name with a set of `PSEUDO_TYPE.ALIAS`, which answers A and AAAA queries. */
  ALIAS: 0x8000,
  /**
   * A query with `_c-` gets the routing within its cluster, which may differ from what the clients
   * of that site get. Each cluster therefore has a second section, after all other sections. Never
   * set together with `BY_ROLE`.
   */
  ASKED_SECTIONS: 0x1_0000,
} as const

/** The flags of a name below which the service registry can add names. */
export const REGISTRY_FLAGS: number = BLOCK_FLAG.DYNAMIC | BLOCK_FLAG.AMONG_INSTANCES

/**
 * The flags of a name that only nearby clients may see, unless a view or a zone says otherwise:
 * the names in and around the generated zones, and the records outside all zones.
 */
export const INTERNAL_FLAGS: number = REGISTRY_FLAGS | BLOCK_FLAG.LOOSE

/** Returns true if a name with these flags can be the closest encloser of the names below it. */
export function canEnclose(flags: number): boolean {
  return (flags & (BLOCK_FLAG.LOOSE | BLOCK_FLAG.WILDCARD)) !== BLOCK_FLAG.LOOSE
}

/**
 * Prefix bytes for internal table keys, each followed by a name. They are invalid as label lengths,
 * so no query name can match such a key.
 */
export const KEY_MARK = {
  /**
   * The parent side of a delegation to another local zone: its DS records, or the proof that there
   * are none.
   */
  PARENT_SIDE: 0x81,
  /** An NSEC3 record, whose hashed owner is not a name of the zone (RFC 5155 §7.2.8). */
  HASHED: 0x82,
  /** The zone's NSEC or NSEC3 chain, keyed by its apex. */
  CHAIN: 0x83,
} as const

/**
 * Layout of the table block for one ordinary DNS name: a descriptor per RRset, followed by
 * wire-format records that are ready to copy.
 */
export const NODE = {
  /** Length of the owner name in octets. Used to locate an apex at the end of a longer name. */
  NAME_LENGTH: 20,
  RRSET_COUNT: 24,
  RRSETS: 32,
} as const

/**
 * Layout of an RRset descriptor in a node block. Each record starts with a compression pointer to
 * the question name.
 */
export const RRSET = { TYPE: 0, COUNT: 4, OFFSET: 8, BYTES: 12, SIZE: 16 } as const

/** Internal pseudo-type for the copy of an apex's SOA that has the negative TTL (RFC 2308 §5). */
export const NEGATIVE_SOA = 0x1_0000

/** Flag that marks an RRset type as RRSIG records. The low bits hold the covered type. */
export const SIGNATURES = 0x2_0000

/**
 * Layout of a zone's denial chain block, sorted for binary search. For NSEC, the entries are
 * `COUNT` offsets of length-prefixed names, with the labels below the apex from right to left (RFC
 * 4034 §6.1). For NSEC3, they are `COUNT` hashes.
 */
export const CHAIN = {
  COUNT: 12,
  /** NSEC3 iteration count, or −1 for NSEC. */
  ITERATIONS: 16,
  SALT_LENGTH: 20,
  SALT: 24,
  ENTRIES: 280,
  HASH_BYTES: 20,
} as const

/** Layout of a service block, which holds the weighted instances to return, per cluster. */
export const SERVICE = {
  TTL: 20,
  /** Maximum number of addresses per response; 0 means auto and −1 means all. */
  ANSWERS: 24,
  SECTION_COUNT: 28,
  /**
   * Offset of the TXT record. It is followed by a 16-bit length and that many bytes of
   * character-strings about routing, which only `_why` shows.
   */
  TXT_OFFSET: 32,
  TXT_BYTES: 36,
  /** The service's `LOCALITY` mode. */
  LOCALITY: 40,
  /** Number of instance rows, which include instances that DNS does not return. */
  ROW_COUNT: 44,
  ROWS: 48,
  /**
   * Holds the index of the section (set of instances) that answers `_all` queries. That section
   * contains both local and failover instances, and follows the `SECTION_COUNT` regular sections.
   * The index is 0 if the service needs no such section.
   */
  ALL: 52,
  SECTIONS: 56,
} as const

/** Size of the deadline that follows the sections of a `BY_ROLE` block, with its padding. */
export const ROLES_UNTIL_BYTES = 8

/**
 * Returns the table offset of the time until which a `BY_ROLE` block may be used, which is held as
 * the low 32 bits of the process's monotonic ms. Workers enforce it, because a stalled main thread
 * cannot withdraw a role.
 */
export function rolesUntilOffset(table: DataView, block: number): number {
  return block + SERVICE.SECTIONS + countCommonSections(table, block) * SECTION.SIZE
}

/** Returns the table offset of the section for a query that asks for the cluster `index`. */
export function askedSectionOffset(table: DataView, block: number, index: number): number {
  const hasOwn = (table.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.ASKED_SECTIONS) !== 0
  // The first cluster has the index 1, because section 0 is the whole service.
  const section = hasOwn ? countCommonSections(table, block) + index - 1 : index
  return block + SERVICE.SECTIONS + section * SECTION.SIZE
}

function countCommonSections(table: DataView, block: number): number {
  const regular = table.getInt32(block + SERVICE.SECTION_COUNT, true)
  return table.getInt32(block + SERVICE.ALL, true) === 0 ? regular : regular + 1
}

export const LOCALITY = { OFF: 0, PREFER: 1, SPILL: 2, ONLY: 3 } as const

/**
 * Layout of a section, the precompiled answers for one set of a service's instances. Section 0
 * covers the whole service, and each further section covers one cluster, sorted by label. Each
 * `*_TABLE` field points to cumulative weights (float64), followed by the addresses or, for SRV,
 * record offsets sorted by cluster.
 *
 * Addresses are peers if they have the same weight and belong to the same part of a split. Peers
 * are adjacent in an address table, and are sorted by value.
 */
export const SECTION = {
  A_COUNT: 0,
  A_TABLE: 4,
  AAAA_COUNT: 8,
  AAAA_TABLE: 12,
  /**
   * Offset of the number of SRV records. This field and `SRV_TABLE` can be read together as an
   * `SRV_SET`.
   */
  SRV_COUNT: 16,
  SRV_TABLE: 20,
  FLAGS: 24,
  /** Offset of the cluster's length-prefixed, canonically encoded label. */
  CLUSTER: 28,
  /**
   * Weight of the healthy instances divided by that of all instances enabled for traffic, 0 … 1
   * (float64).
   */
  CAPACITY: 32,
  HEALTHY: 40,
  /** Number of instances enabled for traffic, healthy or not. */
  TOTAL: 44,
  /**
   * Number of per-port and per-protocol SRV record sets, for queries such as `_8080._tcp` and
   * `_http._tcp`. The sets start at `GROUPS`, sorted by port or protocol.
   */
  GROUP_COUNT: 48,
  GROUPS: 52,
  SIZE: 56,
} as const

/**
 * The indexes of an address's peers, from `FROM` to before `TO`. If a section has the flag
 * `A_UNEQUAL` or `AAAA_UNEQUAL`, one range for each address directly precedes that address table.
 */
export const PEER_RANGE = { FROM: 0, TO: 4, SIZE: 8 } as const

/**
 * Field offsets of a set of SRV records that share a port or protocol, such as those for
 * `_http._tcp`. `KEY` points to that port or protocol as a length-prefixed string.
 */
export const SRV_SET = { COUNT: 0, TABLE: 4, KEY: 8, SIZE: 12 } as const

/**
 * Layout of the host names from which a section draws its CNAME. The set directly follows the
 * section's AAAA table, so sections without one need no field for it. `TABLE` holds cumulative
 * weights (float64), followed by the offsets of the targets, each an RDLENGTH and a wire name.
 */
export const CNAME_SET = { COUNT: 0, TABLE: 8 } as const

export const SECTION_FLAG = {
  /** Too few instances are healthy (protect threshold), so unhealthy instances are returned too. */
  PROTECTED: 1,
  /**
   * At least one instance declares a protocol, so queries such as `_http._tcp` return only
   * instances with that protocol.
   */
  TOKENS: 8,
  /** The IPv4 addresses have unequal weights, or a split. `AAAA_UNEQUAL` is the same for IPv6. */
  A_UNEQUAL: 2,
  AAAA_UNEQUAL: 4,
  /** The section has a `CNAME_SET`. */
  CNAME: 0x1000,
  /**
   * Set if instances in other data centres are omitted because local ones are available.
   * `FAILOVER_ONLY` is set in the opposite case, when the local instances are omitted.
   */
  LOCAL_ONLY: 16,
  FAILOVER_ONLY: 32,
  /** Set with `PROTECTED` if closed instances are returned too. */
  INCLUDES_CLOSED: 64,
  /** The weights are those of a split. */
  SPLIT: 128,
} as const

/**
 * Layout of a compiled SRV record: the target's address for the additional section, then the record
 * without its owner name.
 */
export const SRV = {
  /**
   * Number shared by records with the same target, so that its address appears only once in the
   * additional section.
   */
  HOST: 0,
  /** Index of the section of the instance's cluster. */
  SECTION: 4,
  /** Length of the target's address: 4, 16, or 0 for a hostname (uint8). */
  ADDRESS_BYTES: 8,
  /** 1 if the instance is returned although it is unhealthy (uint8). */
  IS_UNHEALTHY: 9,
  /** The instance's part of the split, or 0 if no percentages apply (big-endian uint16). */
  PART: 10,
  RECORD_BYTES: 12,
  ADDRESS: 16,
  RECORD: 32,
} as const

/**
 * Layout of the per-instance data from which the `_why` diagnostic query and the explain API report
 * reasons. Every instance has a row, whether or not DNS returns it.
 */
export const ROW = {
  /** Time since which the instance has had its current status, in Unix milliseconds (float64). */
  SINCE: 0,
  WEIGHT: 8,
  /**
   * Depending on `FAMILY`: the IPv4 address as a number, the offset of an IPv6 address, the
   * offset of an IPv6 address followed by an IPv4 address, or the offset of a length-prefixed
   * hostname.
   */
  HOST: 16,
  PORT: 20,
  /**
   * An `INSTANCE_STATUS`, combined with `ROW_FAILOVER` for an instance in another data centre (16
   * bits, big-endian).
   */
  STATUS: 24,
  /** Like `STATUS`, for a query that asks for the instance's cluster. */
  ASKED_STATUS: 26,
  /** A `ROW_FAMILY` value. */
  FAMILY: 28,
  /** Index of the section of the instance's cluster. */
  SECTION: 32,
  /** Offset of the instance's length-prefixed, lower-case protocol, or 0 if it declares none. */
  TOKEN: 36,
  SIZE: 40,
} as const

export const ROW_FAILOVER = 0x100
/** Set in `ROW.STATUS` if the name's route excludes the instance, even when failing open. */
export const ROW_EXCLUDED = 0x200
/** Set in `ROW.STATUS` if the instance's client has closed its connection. */
export const ROW_CLOSED = 0x400

/** Kind of host in an instance row. The values below `V4` are stored as text. */
export const ROW_FAMILY = {
  /** Neither an address nor a valid hostname. */
  INVALID: 0,
  /** A hostname usable as an SRV or CNAME target. */
  NAME: 1,
  /** A hostname of one label, usable only as an SRV target. */
  SINGLE_LABEL: 2,
  /** A name of the instance's own service, usable only as an SRV target. */
  OWN_NAME: 3,
  V4: 4,
  V6: 6,
  /** An IPv4 address with a second address from the `IPv6` metadata. */
  DUAL: 10,
} as const
