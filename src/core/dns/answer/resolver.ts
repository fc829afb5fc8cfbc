import { ALIAS_QUERY_TYPE, PSEUDO_TYPE, EDE, isZoneCutType, RCODE, TYPE } from '../protocol.ts'
import type { ForwardedDomains } from '../forward/forwarded-domains.ts'
import { FORWARD_LOOKUP, type ForwardedNames } from '../forward/forwarded-names.ts'
import type { LocalZones } from '../forward/local-zones.ts'
import { BLOCK_FLAG, INTERNAL_FLAGS, rolesUntilOffset } from '../table/layout.ts'
import { AdditionalWriter } from './additional.ts'
import { DenialWriter } from './denial.ts'
import { LOOKUP_RESULT, type NameLookup } from './lookup.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import type { NodeAnswer } from './node-answer.ts'
import type { DnsQuery } from '../message/query.ts'
import type { ServiceAnswer } from './service-answer.ts'
import { isSameNameAt, readLowerName } from './wire-name.ts'
import { startsWithWhy } from '../selection/selectors.ts'
import type { LookupRecorder } from '../callers/lookup-recorder.ts'

/** Maximum number of CNAMEs followed in one response. A longer chain is cut off. */
export const HOPS_MAX = 16
/** Offset of RDATA within a record whose owner name is a 2-byte compression pointer. */
const RDATA_OFFSET = 12
const QNAME = 12
const RD = 0x0100
/** Offset of the TTL field within a record in the table. */
const TTL_OFFSET = 6
const RDLENGTH_OFFSET = 10
const NAME_MAX = 255
const UNDERSCORE = 0x5f
/** TTL of the synthesized answer to ANY queries, whose content never changes. */
const ANY_TTL = 3600
/** RDATA of `HINFO "RFC8482" ""`, the minimal answer to ANY queries (RFC 8482 §4.2). */
const HINFO_DATA: Uint8Array = Uint8Array.of(7, 0x52, 0x46, 0x43, 0x38, 0x34, 0x38, 0x32, 0)

export interface ResolverDeps {
  readonly table: DataView
  readonly message: MessageWriter
  readonly lookup: NameLookup
  readonly nodes: NodeAnswer
  readonly services: ServiceAnswer
  /** Source of answers for names outside the local zones. If undefined, such names are refused. */
  readonly forwarded: ForwardedNames | undefined
  readonly forwardedDomains: ForwardedDomains | undefined
  readonly localZones: LocalZones
  /** True to end a chain at the CNAME of a service instead of resolving its target. */
  readonly stopsAtServices: boolean
  readonly monotonicNow: (() => number) | undefined
  readonly lookups: LookupRecorder | undefined
  /** Called when a client that is not nearby has asked for an existing service. */
  readonly onServiceWithheld: () => void
}

/**
 * Resolves one class IN question from the shared zone table as in RFC 1034 §4.3.2, including CNAME
 * and DNAME chains, referrals and negative answers. One instance is reused for all queries and does
 * not allocate.
 */
export class Resolver {
  rcode: number = RCODE.NOERROR
  isAuthoritative = false
  ede: number = EDE.NONE
  /** The `LOOKUP_RESULT` of the original query name, regardless of any CNAME chain. */
  qnameResult: number = LOOKUP_RESULT.NAME
  /** True if the query name itself was answered by forwarding. */
  isForwarded = false
  /** True if a trusted upstream validated the entire answer (AD bit). */
  isAuthentic = false
  readonly #table: DataView
  readonly #message: MessageWriter
  readonly #lookup: NameLookup
  readonly #nodes: NodeAnswer
  readonly #services: ServiceAnswer
  readonly #denial: DenialWriter
  readonly #additional: AdditionalWriter
  readonly #forwarded: ForwardedNames | undefined
  readonly #forwardedDomains: ForwardedDomains | undefined
  readonly #localZones: LocalZones
  readonly #stopsAtServices: boolean
  readonly #monotonicNow: (() => number) | undefined
  readonly #lookups: LookupRecorder | undefined
  readonly #onServiceWithheld: () => void
  /** The type of the current query. Undefined for `_why`, which is no use of a name. */
  #usedType: number | undefined
  /** Message offsets of the names in the CNAME chain. */
  readonly #owners = new Int32Array(HOPS_MAX + 2)
  readonly #labelAt = new Uint8Array(129)
  /**
   * Three numbers for each name answered from a wildcard: the name's message offset, the table
   * offset of its zone apex, and the length of its closest encloser.
   */
  readonly #wildcards = new Int32Array((HOPS_MAX + 1) * 3)
  #wildcardCount = 0
  /** Zone table offsets of the names whose DNAME record is already in the response. */
  readonly #dnames = new Int32Array(HOPS_MAX + 1)
  #dnameCount = 0
  #wantsDnssec = false
  /**
   * Describes the RRset already in the response, such as NS or MX, whose target hosts need address
   * records in the additional section.
   */
  readonly #targetSet = { type: 0, start: 0, count: 0, owner: 0, isGlue: false }

  constructor(deps: ResolverDeps) {
    this.#table = deps.table
    this.#message = deps.message
    this.#lookup = deps.lookup
    this.#nodes = deps.nodes
    this.#services = deps.services
    this.#denial = new DenialWriter(deps.table, deps.message, deps.lookup, deps.nodes)
    this.#additional = new AdditionalWriter(deps.message, deps.lookup, deps.nodes)
    this.#forwarded = deps.forwarded
    this.#forwardedDomains = deps.forwardedDomains
    this.#localZones = deps.localZones
    this.#stopsAtServices = deps.stopsAtServices
    this.#monotonicNow = deps.monotonicNow
    this.#lookups = deps.lookups
    this.#onServiceWithheld = deps.onServiceWithheld
  }

  /** Writes the answer records to the message, and sets `rcode`, `isAuthoritative` and `ede`. */
  answer(query: DnsQuery): void {
    this.rcode = RCODE.NOERROR
    this.isAuthoritative = false
    this.ede = EDE.NONE
    this.isForwarded = false
    this.isAuthentic = true
    this.#wantsDnssec = query.wantsDnssec
    this.#nodes.wantsSignatures = query.wantsDnssec
    this.#denial.begin()
    this.#wildcardCount = 0
    this.#dnameCount = 0
    this.#targetSet.count = 0
    this.#targetSet.isGlue = false
    const { key, keyView, labelAt } = query
    const usedType = query.isFromProxy ? TYPE.SRV : query.type
    this.#usedType = startsWithWhy(key) ? undefined : usedType
    this.#lookup.isAliasTarget = false
    this.#lookup.run(key, keyView, query.nameLength, labelAt, query.labelCount)
    if (this.#lookup.isForOutsider) this.#noteOutsider(query.type)
    this.qnameResult = this.#lookup.result
    const isOfParent = query.type === TYPE.DS || (isZoneCutType(query.type) && this.#lookup.isLoose)
    if (isOfParent && this.#answerFromParent(query)) return
    this.#followChain(query)
    this.#writeTrailingSections()
  }

  /** Handles the query name of a client that is not nearby, after its lookup. */
  #noteOutsider(type: number): void {
    const lookup = this.#lookup
    if (lookup.withheld === 'service') this.#onServiceWithheld()
    // The zone's own NS records name servers whose addresses the client would not get. A resolver
    // that preferred them to those of the delegation could not reach the zone any more.
    const isApex =
      lookup.result === LOOKUP_RESULT.NAME && lookup.hasFlag(lookup.block, BLOCK_FLAG.APEX)
    if (isApex && type === TYPE.NS) lookup.withhold('generated')
  }

  /**
   * Completes the response after the answer section. Writes the DNSSEC proofs for any wildcard
   * matches to the authority section, then writes the additional section.
   */
  #writeTrailingSections(): void {
    if (this.#nodes.wantsSignatures) {
      this.#forwarded?.writeProofs(this.#message)
      for (let i = 0; i < this.#wildcardCount * 3; i += 3) {
        const apex = this.#wildcards[i + 1] ?? 0
        this.#denial.proveWildcard(apex, this.#wildcards[i] ?? 0, this.#wildcards[i + 2] ?? 0)
      }
    }
    const { type, start, count, owner, isGlue } = this.#targetSet
    if (isGlue) this.#additional.writeGlue(start, count, owner)
    else if (count > 0) this.#additional.write(type, start, count, owner)
  }

  /**
   * Forwards a recursive DS query for a local or forwarded zone whose parent is not local, or a
   * query about the zone of a name that a record outside all zones overrides. Returns false if
   * the query must be answered like any other.
   */
  #answerFromParent(query: DnsQuery): boolean {
    const { key, nameLength, flags } = query
    const forwarded = this.#forwarded
    if (forwarded?.isAllowed !== true || (flags & RD) === 0 || nameLength === 1) return false
    if (this.#localZones.hasZone(key.subarray(1 + (key[0] ?? 0), nameLength))) return false
    const isApex =
      this.#lookup.result !== LOOKUP_RESULT.NOT_LOCAL ||
      forwarded.routes.findConditional(key.subarray(0, nameLength))?.suffix.length === nameLength
    const status = isApex ? forwarded.lookUpParent(query) : FORWARD_LOOKUP.ERROR
    if (status !== FORWARD_LOOKUP.FOUND) return status === FORWARD_LOOKUP.PENDING
    this.isForwarded = true
    this.isAuthentic = forwarded.isAuthentic
    this.ede = forwarded.ede
    forwarded.write(this.#message, QNAME)
    return true
  }

  #followChain(query: DnsQuery): void {
    let owner = QNAME
    let length = query.nameLength
    let hasForwarded = false
    for (let hop = 0; ; hop++) {
      this.#owners[hop] = owner
      if (query.type === TYPE.DS) this.#lookup.toParentSide(query.key, length)
      // A delegation is in use even if a rule forwards its names.
      if (this.#lookup.result === LOOKUP_RESULT.DELEGATED) this.#recordUse()
      this.#applyForwardingRule(query, length)
      this.#recordUse()
      const isForwarded =
        this.#forwarded?.isEnabled === true && this.#lookup.result === LOOKUP_RESULT.NOT_LOCAL
      hasForwarded ||= isForwarded
      const { result, block } = this.#lookup
      const target = isForwarded
        ? this.#resolveForwarded(query, owner, length, hop)
        : this.#resolveLocal(query, owner, length, hop)
      if (target === 0) return
      if (hop >= HOPS_MAX || this.#isLoop(target, hop)) {
        // A recursive client expects the end of the chain, and this chain has none.
        if (hasForwarded) this.rcode = RCODE.SERVFAIL
        return
      }
      owner = target
      this.#lookup.isAliasTarget ||= this.#isPublishingAlias(result, block, query.type, target)
      length = this.#lookUpTarget(query, target)
    }
  }

  /**
   * Returns true if a CNAME publishes its target to clients that are not nearby. `result` and
   * `block` are those of the CNAME's owner, and `target` is a message offset. The CNAME must be a
   * record of a zone. It publishes the addresses of a service, or its SRV records if it points to a
   * name such as `_http._tcp.web.nacos`, but not the service's diagnostics.
   */
  #isPublishingAlias(result: number, block: number, type: number, target: number): boolean {
    if (result !== LOOKUP_RESULT.NAME && result !== LOOKUP_RESULT.WILDCARD) return false
    if (this.#lookup.hasFlag(block, INTERNAL_FLAGS)) return false
    if (type !== TYPE.SRV) return type === TYPE.A || type === TYPE.AAAA
    const { view, start } = this.#message
    return view.getUint8(start + target + 1) === UNDERSCORE
  }

  /** Records a lookup of the name, wildcard, delegation or DNAME that has just been found. */
  #recordUse(): void {
    const { result, block } = this.#lookup
    const isFound =
      result === LOOKUP_RESULT.NAME ||
      result === LOOKUP_RESULT.WILDCARD ||
      result === LOOKUP_RESULT.DELEGATED ||
      result === LOOKUP_RESULT.DNAME
    if (isFound && this.#usedType !== undefined) this.#lookups?.record(block, this.#usedType)
  }

  /** Applies a rule for a domain inside a local zone. Only recursive queries are affected. */
  #applyForwardingRule({ key, flags, type }: DnsQuery, length: number): void {
    const domainLength = this.#forwardedDomains?.match(key, length) ?? 0
    if (domainLength === 0 || (flags & RD) === 0 || this.#forwarded?.isAllowed === false) return
    const { result, cutAt } = this.#lookup
    const isParentSide = type === TYPE.DS && result === LOOKUP_RESULT.DELEGATED && cutAt === 0
    if (!isParentSide) this.#lookup.cedeToRule(length, domainLength)
  }

  /** Returns true if `target` is already in the CNAME chain, which would loop forever. */
  #isLoop(target: number, hop: number): boolean {
    for (let i = 0; i <= hop; i++) {
      if (isSameNameAt(this.#message, target, this.#owners[i] ?? 0)) return true
    }
    return false
  }

  /** Number of the zone that contains the last name looked up, or −1. */
  get zone(): number {
    return this.#lookup.zone
  }

  /**
   * Answers one name of the CNAME chain. Returns the message offset of the next name, or 0 at the
   * end.
   */
  #resolveLocal(query: DnsQuery, owner: number, length: number, hop: number): number {
    const { type } = query
    this.isAuthentic = false
    const { result, block, apex } = this.#lookup
    switch (result) {
      case LOOKUP_RESULT.NOT_LOCAL: {
        // A withheld record must look like any other outside name, or the code would reveal it.
        const { withheld = 'record' } = this.#lookup
        const ede = withheld === 'record' ? EDE.NOT_AUTHORITATIVE : EDE.PROHIBITED
        return this.#endChain(hop, RCODE.REFUSED, ede)
      }
      case LOOKUP_RESULT.NOT_READY:
        return this.#failNotReady()
      case LOOKUP_RESULT.DELEGATED:
        return this.#writeReferral(type, owner, length, hop)
      case LOOKUP_RESULT.NO_SUCH_NAME:
      case LOOKUP_RESULT.EMPTY:
        if (hop === 0) this.isAuthoritative = true
        // RFC 6604: the rcode is that of the last name of the chain.
        this.rcode = result === LOOKUP_RESULT.EMPTY ? RCODE.NOERROR : RCODE.NXDOMAIN
        this.#nodes.writeNegative(apex, owner, length)
        if (this.#needsProof)
          this.#denial.proveNxdomain(apex, owner, length - this.#lookup.encloserAt)
        return 0
      case LOOKUP_RESULT.DNAME:
        if (hop === 0) this.isAuthoritative = true
        return this.#resolveDname(type, owner)
      default:
        if (hop === 0) this.isAuthoritative = true
        if (!this.#lookup.isNode(block)) return this.#resolveService(apex, type, owner, length)
        if (this.#lookup.hasFlag(block, BLOCK_FLAG.ALIAS)) {
          if (type === TYPE.A || type === TYPE.AAAA) return this.#resolveAlias(query, owner, length)
          if (type === ALIAS_QUERY_TYPE) return this.#writeAliasTarget(query, owner, length)
        }
        return this.#resolveNode(block, type, owner, length)
    }
  }

  /**
   * Answers one non-local name of a CNAME chain by forwarding. Writes nothing if the upstream
   * response is still pending. Returns the message offset of the next name in the chain, or 0.
   */
  #resolveForwarded(query: DnsQuery, owner: number, length: number, hop: number): number {
    const { at } = this.#message
    try {
      return this.#writeForwarded(query, owner, length, hop)
    } catch (error) {
      this.#forwarded?.reportBug(error)
      this.#message.at = at
      this.rcode = RCODE.SERVFAIL
      return 0
    }
  }

  #writeForwarded(query: DnsQuery, owner: number, length: number, hop: number): number {
    const forwarded = this.#forwarded
    if (forwarded === undefined) return 0
    const status = forwarded.lookUp(query, length)
    if (status === FORWARD_LOOKUP.PENDING) return 0
    if (status === FORWARD_LOOKUP.ERROR && forwarded.rcode !== RCODE.SERVFAIL) {
      return this.#endChain(hop, forwarded.rcode, forwarded.ede)
    }
    this.rcode = forwarded.rcode
    if (forwarded.ede !== EDE.NONE) this.ede = forwarded.ede
    if (hop === 0) this.isForwarded = true
    if (!forwarded.isAuthentic) this.isAuthentic = false
    return forwarded.write(this.#message, owner)
  }

  /**
   * Sets SERVFAIL because the registry is warming up or the zone file has errors. Applies at any
   * point in the CNAME chain, so that the client tries another server or retries later.
   */
  #failNotReady(): number {
    this.isAuthoritative = false
    this.rcode = RCODE.SERVFAIL
    this.ede = this.#lookup.isIncomplete ? EDE.NOT_READY : EDE.INVALID_DATA
    return 0
  }

  /**
   * Ends the CNAME chain at a name that this server cannot answer. Sets `rcode` and `ede` only if
   * that name is the query name (`hop` is 0). For a CNAME target, the response keeps the records
   * found so far.
   */
  #endChain(hop: number, rcode: number, ede: number): number {
    if (hop > 0) return 0
    this.rcode = rcode
    this.ede = ede
    return 0
  }

  /** True if the client requested DNSSEC records and the name's zone is signed. */
  get #needsProof(): boolean {
    return this.#nodes.wantsSignatures && this.#lookup.hasFlag(this.#lookup.apex, BLOCK_FLAG.SIGNED)
  }

  #writeReferral(type: number, owner: number, length: number, hop: number): number {
    const { block, cutAt, apex } = this.#lookup
    const cut = owner + cutAt
    // The parent zone is authoritative for DS at the cut itself (RFC 4035 §3.1.4.1).
    if (type === TYPE.DS && cutAt === 0) {
      if (hop === 0) this.isAuthoritative = true
      const set = this.#nodes.findSet(block, TYPE.DS)
      if (set !== 0) this.#nodes.writeSet(block, set, owner)
      else this.#writeNoData(block, owner, length)
      return 0
    }
    const start = this.#message.at
    // The NS RRset at a cut is not authoritative and never signed; the DS RRset is (RFC 4035
    // §3.1.4).
    this.#nodes.wantsSignatures = false
    const count = this.#nodes.writeAuthority(block, TYPE.NS, cut)
    this.#nodes.wantsSignatures = this.#wantsDnssec
    if (this.#needsProof && this.#nodes.writeAuthority(block, TYPE.DS, cut) === 0) {
      if (this.#nodes.findSet(block, TYPE.DS) === 0) this.#denial.proveNoData(apex, block, cut)
    }
    this.#setTargetSet(TYPE.NS, start, count, cut, true)
    return 0
  }

  #resolveNode(block: number, type: number, owner: number, length: number): number {
    const nodes = this.#nodes
    if (type === TYPE.ANY && nodes.hasData(block)) return this.#writeNodeAny(block, owner, length)
    const start = this.#message.at
    const set = nodes.findSet(block, type)
    if (set !== 0) {
      this.#recordWildcard(owner, length)
      this.#setTargetSet(type, start, nodes.writeSet(block, set, owner), owner, false)
      return 0
    }
    if (type === TYPE.RRSIG && nodes.writeAllSignatures(block, owner)) return 0
    // RRSIG and NSEC queries apply to the alias itself and do not follow the CNAME (RFC 2181 §10.1,
    // RFC 4035 §2.5).
    const isDnssecType = type === TYPE.RRSIG || type === TYPE.NSEC
    const alias = isDnssecType ? 0 : nodes.findSet(block, TYPE.CNAME)
    if (alias === 0) {
      this.#writeNoData(block, owner, length)
      return 0
    }
    this.#recordWildcard(owner, length)
    return nodes.writeSet(block, alias, owner) > 0 ? start + RDATA_OFFSET : 0
  }

  /**
   * Answers with the addresses of an ALIAS's target. A missing target gives NODATA, because
   * NXDOMAIN would deny the name's other records and all names below it (RFC 8020).
   */
  #resolveAlias(query: DnsQuery, owner: number, length: number): number {
    const lookup = this.#lookup
    const nodes = this.#nodes
    const { apex } = lookup
    lookup.isAliasTarget = true
    this.#lookUpAlias(query, lookup.block)
    this.#recordUse()
    const { result, block } = lookup
    if (result === LOOKUP_RESULT.NOT_READY) return this.#failNotReady()
    const start = this.#message.at
    const exists = result === LOOKUP_RESULT.NAME && lookup.hasFlag(block, BLOCK_FLAG.DYNAMIC)
    if (exists && !lookup.isNode(block)) this.#resolveService(apex, query.type, owner, length)
    else {
      // The service zone also has the names of members and of instances' hosts.
      const set = exists ? nodes.findSet(block, query.type) : 0
      if (set !== 0) nodes.writeSet(block, set, owner)
      else nodes.writeNegative(apex, owner, length)
    }
    // The zone's own negative TTL may be hours, but the service can return at once.
    if (this.#message.authorities > 0) this.#clearNegativeTtl(start)
    return 0
  }

  /** Answers with the name of an ALIAS's target, if the client may look that name up itself. */
  #writeAliasTarget(query: DnsQuery, owner: number, length: number): number {
    const message = this.#message
    const { apex, block } = this.#lookup
    const record = this.#nodes.recordsOf(block, this.#nodes.findSet(block, PSEUDO_TYPE.ALIAS))
    const targetLength = this.#table.getUint16(record + RDLENGTH_OFFSET)
    this.#lookUpAlias(query, block)
    const { result } = this.#lookup
    if (result === LOOKUP_RESULT.NOT_READY) return this.#failNotReady()
    if (result !== LOOKUP_RESULT.NAME) this.#nodes.writeNegative(apex, owner, length)
    else if (message.freeBytes < RDATA_OFFSET + targetLength) message.isTruncated = true
    else {
      message.beginRecord(owner, ALIAS_QUERY_TYPE, 0, targetLength)
      message.copy(this.#table, record + RDATA_OFFSET, targetLength)
      message.answers++
    }
    return 0
  }

  /** Looks up the lower-case target of a node's ALIAS, overwriting the query's key buffer. */
  #lookUpAlias({ key, keyView }: DnsQuery, node: number): void {
    const table = this.#table
    const record = this.#nodes.recordsOf(node, this.#nodes.findSet(node, PSEUDO_TYPE.ALIAS))
    const length = table.getUint16(record + RDLENGTH_OFFSET)
    for (let i = 0; i < length; i++) key[i] = table.getUint8(record + RDATA_OFFSET + i)
    let labels = -1
    for (let at = 0; at < length; at += 1 + (key[at] ?? 0)) this.#labelAt[++labels] = at
    this.#lookup.run(key, keyView, length, this.#labelAt, labels)
    this.#lookup.selectors.isForAlias = true
  }

  #writeNoData(block: number, owner: number, length: number): void {
    const { result, apex, encloserAt } = this.#lookup
    this.#nodes.writeNegative(apex, owner, length)
    if (!this.#needsProof) return
    if (result !== LOOKUP_RESULT.WILDCARD) this.#denial.proveNoData(apex, block, owner)
    else this.#denial.proveWildcardNoData(apex, block, owner, length - encloserAt)
  }

  /**
   * Records a wildcard match, so that the authority section later proves that the name itself does
   * not exist.
   */
  #recordWildcard(owner: number, length: number): void {
    const { result, apex, encloserAt } = this.#lookup
    if (result !== LOOKUP_RESULT.WILDCARD || !this.#needsProof) return
    const at = this.#wildcardCount++ * 3
    this.#wildcards[at] = owner
    this.#wildcards[at + 1] = apex
    this.#wildcards[at + 2] = length - encloserAt
  }

  #setTargetSet(type: number, start: number, count: number, owner: number, isGlue: boolean): void {
    const targets = this.#targetSet
    targets.type = type
    targets.start = start
    targets.count = count
    targets.owner = owner
    targets.isGlue = isGlue
  }

  /**
   * Answers a name below a DNAME (RFC 6672 §3.1) with the DNAME and a synthesized, unsigned CNAME
   * of the same TTL. Returns the message offset of the CNAME's target, or 0 if the chain ends.
   */
  #resolveDname(type: number, owner: number): number {
    const { block, encloserAt } = this.#lookup
    const set = this.#nodes.findSet(block, TYPE.DNAME)
    const record = this.#nodes.recordsOf(block, set)
    const message = this.#message
    if (!this.#writeDname(block, set, owner + encloserAt)) return 0
    const targetLength = this.#table.getUint16(record + RDLENGTH_OFFSET)
    if (encloserAt + targetLength > NAME_MAX) {
      this.rcode = RCODE.YXDOMAIN
      return 0
    }
    if (message.freeBytes < RDATA_OFFSET + encloserAt + targetLength) {
      message.isTruncated = true
      return 0
    }
    const ttl = this.#table.getUint32(record + TTL_OFFSET)
    message.beginRecord(owner, TYPE.CNAME, ttl, encloserAt + targetLength)
    const start = message.at
    message.copy(message.view, message.start + owner, encloserAt)
    message.copy(this.#table, record + RDATA_OFFSET, targetLength)
    message.answers++
    return type === TYPE.CNAME || type === TYPE.ANY ? 0 : start
  }

  /**
   * Writes a DNAME once per response, even if the chain passes it again. Returns false if it does
   * not fit.
   */
  #writeDname(block: number, set: number, owner: number): boolean {
    for (let i = 0; i < this.#dnameCount; i++) if (this.#dnames[i] === block) return true
    this.#dnames[this.#dnameCount++] = block
    return this.#nodes.writeSet(block, set, owner) > 0
  }

  /** Returns true if the roles were unknown when the block was compiled, or have expired since. */
  #lacksRoles(block: number): boolean {
    if (this.#lookup.hasFlag(block, BLOCK_FLAG.ROLES_UNKNOWN)) return true
    if (this.#monotonicNow === undefined) return false
    // The 32-bit time wraps around after 49 days, so compare the difference.
    const until = this.#table.getInt32(rolesUntilOffset(this.#table, block), true)
    return ((until - (this.#monotonicNow() | 0)) | 0) <= 0
  }

  /** Sets a SERVFAIL that UDP delays, so that another member's answer arrives first. */
  #failRolesUnknown(): number {
    this.#failNotReady()
    this.ede = EDE.ROLES_UNKNOWN
    return 0
  }

  /** Answers from the service that was looked up last. A denial has the SOA of `apex`. */
  #resolveService(apex: number, type: number, owner: number, length: number): number {
    const { block } = this.#lookup
    const isByRole = this.#lookup.hasFlag(block, BLOCK_FLAG.BY_ROLE)
    if (isByRole && this.#lacksRoles(block)) return this.#failRolesUnknown()
    const hasToken = this.#lookup.selectors.tokenLength > 0
    if (type === TYPE.ANY && !hasToken) return this.#writeHinfo(owner)
    // `_http._tcp.service` has at most one RRset, which is the answer to ANY (RFC 8482 §4.1).
    const effectiveType = type === TYPE.ANY ? TYPE.SRV : type
    if (!this.#services.write(block, effectiveType, owner)) {
      // Matching instances may not have re-registered yet.
      if (this.#lookup.isIncomplete && this.#services.mayLackInstances(effectiveType))
        return isByRole ? this.#failRolesUnknown() : this.#failNotReady()
      const start = this.#message.at
      this.#nodes.writeNegative(apex, owner, length)
      // Resolvers share a negative answer among all subnets (RFC 7871 §7.4).
      if (isByRole || this.#services.isLocal) this.#clearNegativeTtl(start)
    }
    const { ede, cnameTarget } = this.#services
    if (ede !== EDE.NONE) this.ede = ede
    return type === TYPE.CNAME || this.#stopsAtServices ? 0 : cnameTarget
  }

  /**
   * Sets the TTL and the MINIMUM field of the SOA at message offset `start` to 0, so that no cache
   * keeps the negative answer (RFC 2308 §5). Does nothing if the SOA did not fit.
   */
  #clearNegativeTtl(start: number): void {
    const message = this.#message
    if (message.at === start) return
    message.view.setUint32(message.start + start + TTL_OFFSET, 0)
    message.view.setUint32(message.start + message.at - 4, 0)
  }

  /**
   * Answers an ANY query for a name other than a service (RFC 8482). Writes a synthesized HINFO
   * record, or one real RRset if the answer must be signed.
   */
  #writeNodeAny(block: number, owner: number, length: number): number {
    if (!this.#needsProof) return this.#writeHinfo(owner)
    this.#recordWildcard(owner, length)
    this.#nodes.writeSet(block, this.#nodes.firstSet(block), owner)
    return 0
  }

  #writeHinfo(owner: number): number {
    const message = this.#message
    message.beginRecord(owner, TYPE.HINFO, ANY_TTL, HINFO_DATA.length)
    for (const octet of HINFO_DATA) message.u8(octet)
    message.answers++
    return 0
  }

  /**
   * Looks up the name at message offset `target`, overwriting the query's key buffer. Returns the
   * name's length.
   */
  #lookUpTarget(query: DnsQuery, target: number): number {
    const { key, keyView } = query
    const labels = readLowerName(this.#message, target, key, this.#labelAt)
    const length = (this.#labelAt[labels] ?? 0) + 1
    this.#lookup.run(key, keyView, length, this.#labelAt, labels)
    return length
  }
}
