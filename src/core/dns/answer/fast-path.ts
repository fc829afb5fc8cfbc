import type { Rng } from '../../../kernel/rng.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  TABLE_HEADER,
  BLOCK_KIND,
  canEnclose,
  INTERNAL_FLAGS,
  NODE,
  REGISTRY_FLAGS,
} from '../table/layout.ts'
import { isStale, type TableMemory } from '../table/memory.ts'
import { NameFinder } from '../table/name-index.ts'
import { EDE, isZoneCutType, RCODE, TYPE } from '../protocol.ts'
import { ViewMatcher } from '../locality/views.ts'
import { ClientSubnet } from '../locality/client-subnet.ts'
import type { DnsClient } from '../message/client.ts'
import { CACHE_MISS, FastCacheAnswer, type FastCacheSource } from './fast-cache.ts'
import { FastNode } from './fast-node.ts'
import { FastQuery, OPT_BYTES } from '../message/fast-query.ts'
import { FastService } from './fast-service.ts'
import { FastVariant, VARIANT_LABELS_MAX } from './fast-variant.ts'
import { isCanonicalName, type NameAliases } from './name-variants.ts'
import type { ResponderSettings } from './responder.ts'
import { ResponseSummary } from './response-summary.ts'
import { isEmptyName, type EmptyAnswers } from '../table/empty-answers.ts'
import { Asker } from '../selection/asker.ts'
import { LookupRecorder } from '../callers/lookup-recorder.ts'

/**
 * Header flags. RD is copied from the query, and RA is set if the client may recurse. AA applies to
 * local zones; CD and AD apply to forwarded answers.
 */
const QR = 0x8000
const AA = 0x0400
const TC = 0x0200
const RD = 0x0100
const RA = 0x0080
const AD = 0x0020
const CD = 0x0010
/** Length of an EDE option without extra text (RFC 8914). */
const EDE_BYTES = 6
/** Header of an EDE option: option code 15, length 2. The info code follows. */
const EDE_OPTION = 0x000f_0002
/**
 * Number of bytes past the end of the message that may be overwritten, because records are copied
 * in 32-bit words.
 */
const SLACK = 4
const UNDERSCORE = 0x5f
/**
 * Flags of a name in the zone table that rule out an authoritative answer: the name is at or below
 * a delegation, or its zone failed to load.
 */
const NOT_AUTHORITATIVE: number = BLOCK_FLAG.CUT | BLOCK_FLAG.OCCLUDED | BLOCK_FLAG.UNREADY

/** Flags of a name that only the general `Responder` answers. */
const FULL_PATH_NAME: number =
  NOT_AUTHORITATIVE |
  BLOCK_FLAG.CNAME |
  BLOCK_FLAG.BY_ROLE |
  BLOCK_FLAG.WILDCARD_ONLY |
  BLOCK_FLAG.ALIAS
/** Flags of a closest encloser below which only the general `Responder` answers. */
const FULL_PATH_ENCLOSER: number =
  NOT_AUTHORITATIVE | BLOCK_FLAG.DNAME | BLOCK_FLAG.WILDCARD | BLOCK_FLAG.MONGODB

export interface FastPathDeps {
  readonly memory: TableMemory
  readonly settings: Pick<
    ResponderSettings,
    | 'udpSize'
    | 'askers'
    | 'localities'
    | 'nameAliases'
    | 'visibility'
    | 'emptyAnswers'
    | 'callers'
    | 'forwardedDomains'
  >
  readonly rng: Rng
  /** The sender of the current query. The caller must update this object before each query. */
  readonly client: DnsClient
  /**
   * Cache of forwarded answers, updated by the caller before each query. Absent if forwarding is
   * off.
   */
  readonly cache?: FastCacheSource | undefined
  /**
   * True for any connection-oriented transport, where source addresses cannot be spoofed and
   * responses may be large.
   */
  readonly isTcp?: boolean
}

/**
 * Optimized handler for the most common DNS queries. It writes the response over the query, and
 * produces the same bytes as the general `Responder` (the "full path"). Other queries are left
 * untouched for the `Responder`. It applies no rate limits, so use it only over connections or for
 * clients exempt from RRL. One instance per thread and transport type, allocation-free.
 */
export class FastPath {
  /** Summary of the last response. Valid until the next query. */
  readonly summary: ResponseSummary = new ResponseSummary()
  readonly #table: DataView
  readonly #finder: NameFinder
  readonly #query: FastQuery
  readonly #node: FastNode
  readonly #services: FastService
  readonly #nameAliases: NameAliases
  readonly #variant: FastVariant
  readonly #udpSize: number
  readonly #cache: FastCacheSource | undefined
  readonly #cacheAnswer: FastCacheAnswer | undefined
  readonly #forwardedDomains: ResponderSettings['forwardedDomains']
  readonly #views: ViewMatcher
  readonly #emptyAnswers: EmptyAnswers | undefined
  readonly #client: DnsClient
  readonly #lookups: LookupRecorder | undefined
  /** True if the last query was for a name that is neither local nor cached. */
  #isMiss = false

  constructor(deps: FastPathDeps) {
    const { memory, settings, rng, client, cache, isTcp = false } = deps
    const { summary } = this
    const { view: table } = memory
    this.#table = table
    this.#finder = new NameFinder(memory)
    this.#query = new FastQuery(memory, settings.udpSize, isTcp)
    const node = new FastNode(memory, summary)
    this.#node = node
    const hasLocalities = (settings.localities ?? []).length > 0
    // Queries with an ECS option take the full path.
    const subnet = new ClientSubnet([])
    const asker = new Asker({ known: settings.askers, client, query: this.#query, subnet })
    this.#services = new FastService({ table, summary, node, rng, asker, hasLocalities })
    this.#nameAliases = settings.nameAliases
    this.#variant = new FastVariant(memory, settings.nameAliases)
    this.#udpSize = settings.udpSize
    this.#cache = cache
    this.#forwardedDomains = settings.forwardedDomains
    this.#emptyAnswers = settings.emptyAnswers
    this.#client = client
    this.#lookups = settings.callers && new LookupRecorder(settings.callers, table, client)
    this.#views = new ViewMatcher(settings.visibility, client, subnet)
    this.#cacheAnswer = cache && new FastCacheAnswer(cache, summary)
  }

  /**
   * Replaces the query in `packet[base, base + length)` with its response and returns the response
   * length. Returns 0 and leaves the query unchanged if the general `Responder` must answer it.
   * `capacity` is the number of writable bytes from `base`, and should be 4 more than the largest
   * response.
   */
  respond(packet: DataView, base: number, length: number, capacity: number): number {
    const query = this.#query
    this.#isMiss = false
    if (!query.parse(packet, base, length)) return 0
    if (query.limit + OPT_BYTES + SLACK > capacity || isSpecialType(query.type)) return 0
    this.summary.reset(query.type)
    const { keyView, nameLength, hash } = query
    let block = this.#finder.findBlock(keyView, 0, nameLength, hash)
    const encloser = block === 0 ? this.#findEncloser(query) : 0
    if (this.#isForOutsider(block || encloser)) return 0
    const isVariant = encloser !== 0 && this.#mayBeVariant(query, encloser)
    if (isVariant) block = this.#findVariant(query, encloser)
    if (isVariant && block === 0) return 0
    const end =
      block === 0
        ? this.#writeMiss(packet, base, query, encloser)
        : this.#write(packet, base, query, block)
    this.#isMiss = end === CACHE_MISS
    if (end <= 0) return 0
    if (this.summary.answers === 0 && !this.summary.isForwarded) {
      const isEmpty = block === 0 || isEmptyName(this.#table, block)
      if (isEmpty) this.#emptyAnswers?.record(hash, this.#client)
    }
    return this.#finish(packet, base, query, end)
  }

  /**
   * Spares the general `Responder` a query that `respond` has just declined for a cache miss.
   * Returns true if the query's question is now pending, as it would be after the `Responder`.
   */
  beginLookup(): boolean {
    return this.#isMiss && this.#cacheAnswer?.beginLookup(this.#query) === true
  }

  /**
   * Writes the records for a name found at offset `block` of the zone table. Returns the end offset
   * of the records, or 0 if the general `Responder` must answer.
   */
  #write(packet: DataView, base: number, query: FastQuery, block: number): number {
    const table = this.#table
    const flags = table.getInt32(block + BLOCK.FLAGS, true)
    if ((flags & FULL_PATH_NAME) !== 0 || !this.#isComplete(flags)) return 0
    this.#lookups?.record(block, query.type)
    const isNode = table.getInt32(block + BLOCK.KIND, true) === BLOCK_KIND.NODE
    if (!isNode) return this.#services.write(packet, base, query, block)
    if ((flags & BLOCK_FLAG.LOOSE) !== 0 && isZoneCutType(query.type)) return 0
    if (this.#isEmptyNonTerminal(block)) {
      // The name may have records in one of the client's views, or upstream.
      if (this.#views.find().length > 0 || this.#mayBeForwarded(query)) return 0
    }
    return this.#node.write(packet, base, query, block)
  }

  /** Returns true if the block is internal and the client is not nearby. 0 is no block. */
  #isForOutsider(block: number): boolean {
    if (block === 0) return false
    const flags = this.#table.getInt32(block + BLOCK.FLAGS, true)
    return (flags & INTERNAL_FLAGS) !== 0 && !this.#views.isNearby
  }

  #mayBeForwarded({ key, nameLength }: FastQuery): boolean {
    return (this.#forwardedDomains?.match(key, nameLength) ?? 0) > 0
  }

  #isEmptyNonTerminal(node: number): boolean {
    return this.#table.getInt32(node + NODE.RRSET_COUNT, true) === 0
  }

  /**
   * Looks up the queried name in each of the given split-horizon views. Returns the table offset of
   * the first match, or 0.
   */
  #findInViews(views: readonly number[], { key, keyView, nameLength }: FastQuery): number {
    let block = 0
    for (const viewId of views) {
      key[nameLength - 1] = viewId
      block = this.#finder.find(keyView, 0, nameLength)
      if (block !== 0) break
    }
    key[nameLength - 1] = 0
    return block
  }

  /**
   * Answers a name that has no exact match in the zone table, or returns 0 if the general
   * `Responder` must answer. A name outside the local zones is answered from the forwarding cache.
   * A local name is looked up in the client's split-horizon views, if it has any. Otherwise it gets
   * NXDOMAIN (RFC 8020).
   */
  #writeMiss(packet: DataView, base: number, query: FastQuery, encloser: number): number {
    if (encloser === 0) return this.#cacheAnswer?.write(packet, base, query) ?? 0
    const views = this.#views.find()
    if (views.length > 0) {
      const block = this.#findInViews(views, query)
      return block === 0 ? 0 : this.#write(packet, base, query, block)
    }
    if (query.key[1] === UNDERSCORE || this.#mayBeForwarded(query)) return 0
    const flags = this.#table.getInt32(encloser + BLOCK.FLAGS, true)
    if ((flags & FULL_PATH_ENCLOSER) !== 0 || !this.#isComplete(flags)) return 0
    this.summary.rcode = RCODE.NXDOMAIN
    return this.#node.writeNegative(packet, base, query, encloser)
  }

  /**
   * Returns the zone table offset of the query name's closest encloser (its nearest existing
   * ancestor), or 0 if there is none.
   */
  #findEncloser({ keyView, labelAt, labelCount, nameLength }: FastQuery): number {
    for (let i = 1; i <= labelCount; i++) {
      const block = this.#finder.find(keyView, labelAt[i] ?? 0, nameLength)
      if (block !== 0 && canEnclose(this.#table.getInt32(block + BLOCK.FLAGS, true))) return block
    }
    return 0
  }

  /** Returns true if the name may be another spelling of a service's name. */
  #mayBeVariant({ key, nameLength }: FastQuery, encloser: number): boolean {
    const flags = this.#table.getInt32(encloser + BLOCK.FLAGS, true)
    if ((flags & BLOCK_FLAG.DYNAMIC) === 0) return false
    const apexAt = nameLength - this.#node.apexLength(encloser)
    return !isCanonicalName(key, 0, apexAt, this.#nameAliases)
  }

  /**
   * Returns the table offset of the data for a name that has aliases or escapes, or 0 if the
   * general `Responder` must answer.
   */
  #findVariant(query: FastQuery, encloser: number): number {
    const { key, nameLength, labelCount } = query
    const flags = this.#table.getInt32(encloser + BLOCK.FLAGS, true)
    if ((flags & FULL_PATH_ENCLOSER) !== 0 || labelCount > VARIANT_LABELS_MAX) return 0
    const views = this.#views.find()
    const exact = this.#findInViews(views, query)
    if (exact !== 0) return exact
    const apexAt = nameLength - this.#node.apexLength(encloser)
    if (!this.#variant.rewrite(key, 0, apexAt, nameLength)) return 0
    let block = this.#variant.findService(0)
    for (const viewId of views) block ||= this.#variant.findService(viewId)
    return Math.max(0, block)
  }

  /**
   * Returns true if the zone's data is complete, given the `flags` of a name in that zone. Only a
   * zone generated from the service registry can be incomplete, while the registry is loading.
   */
  #isComplete(flags: number): boolean {
    return (flags & REGISTRY_FLAGS) === 0 || this.#table.getInt32(TABLE_HEADER.COMPLETE, true) > 0
  }

  /**
   * Writes the header and the OPT record, and returns the response length. `end` is the end offset
   * of the records.
   */
  #finish(packet: DataView, base: number, query: FastQuery, end: number): number {
    const { idAndFlags, hasOpt } = query
    const { rcode, answers, authorities, additionals, isTruncated, isForwarded } = this.summary
    const recursion = this.#cache?.isAllowed === true ? RA : 0
    const sourceFlags = isForwarded ? this.#forwardedFlags(query) : AA
    const flags = QR | sourceFlags | (idAndFlags & RD) | recursion | (isTruncated ? TC : 0) | rcode
    packet.setInt32(base, (idAndFlags & 0xffff_0000) | flags)
    packet.setInt32(base + 4, 0x1_0000 | answers)
    packet.setInt32(base + 8, (authorities << 16) | (hasOpt ? additionals + 1 : additionals))
    return hasOpt ? this.#writeOpt(packet, base, query, end) : end
  }

  /** Returns the CD and AD flags for a forwarded answer (RFC 4035 §3.2). */
  #forwardedFlags({ idAndFlags, wantsDnssec }: FastQuery): number {
    const wantsAuthentic = wantsDnssec || (idAndFlags & AD) !== 0
    return (idAndFlags & CD) | (this.summary.isAuthentic && wantsAuthentic ? AD : 0)
  }

  #writeOpt(packet: DataView, base: number, query: FastQuery, at: number): number {
    const { limit, wantsDnssec } = query
    const to = base + at
    packet.setUint8(to, 0)
    packet.setInt32(to + 1, (TYPE.OPT << 16) | this.#udpSize)
    packet.setInt32(to + 5, wantsDnssec ? 0x8000 : 0)
    const ede = this.#chooseEde()
    // The EDE is optional and must never displace a record (RFC 8914 §3).
    const hasEde = ede !== EDE.NONE && at + EDE_BYTES <= limit
    packet.setUint16(to + 9, hasEde ? EDE_BYTES : 0)
    if (!hasEde) return at + OPT_BYTES
    packet.setInt32(to + OPT_BYTES, EDE_OPTION)
    packet.setUint16(to + OPT_BYTES + 4, ede)
    return at + OPT_BYTES + EDE_BYTES
  }

  #chooseEde(): number {
    const { isForwarded, isFailOpen } = this.summary
    if (!isForwarded && isStale(this.#table)) return EDE.STALE_ANSWER
    return isFailOpen ? EDE.SYNTHESIZED : EDE.NONE
  }
}

/**
 * Returns true for query types that need special handling by the general `Responder`: DS, RRSIG,
 * NSEC and meta-types such as ANY and AXFR.
 */
function isSpecialType(type: number): boolean {
  if (type === TYPE.DS || type === TYPE.RRSIG || type === TYPE.NSEC) return true
  // 249 … 255 are meta-types: TKEY, TSIG, zone transfers and ANY (RFC 6895 §3.1).
  return type >= 249 && type <= TYPE.ANY
}
