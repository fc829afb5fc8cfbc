/**
 * Finds the data for a query's name in the zone table. This is the search of RFC 1034 §4.3.2, with
 * additions for the names of services. The table has a *block* for each name. A block is either a
 * service or a *node*, which holds ordinary records, and its flags say what lies around it.
 *
 * The search (`#find`) first tries the whole name, which is all that most queries need. A name that
 * has children but no records (an *empty non-terminal*) has a node too, so no wildcard answers for
 * it. If the table lacks the name, the search goes on:
 *
 * 1. If the name is a service's name behind *selectors*, such as `_http._tcp`, it is that service.
 * 2. Otherwise it finds the *closest encloser*: the nearest ancestor that exists (RFC 4592 §3.3.1).
 *    Without one, the name is not local.
 * 3. The encloser's flags decide, in this order. At or below a zone cut, the name is delegated. In
 *    a zone of the registry, it may be another spelling of a service's name (`#findVariant`). Below
 *    a DNAME, it is redirected. If the encloser has a wildcard, that answers, unless the name is a
 *    service's name with a search domain appended. Otherwise the name does not exist.
 *
 * `run` then corrects the result, in this order:
 *
 * 4. A service may be visible only in some views. If a name in a zone of the registry has no data,
 *    the search is repeated in each view of the client, and the first view with data answers.
 *    A client that is not nearby, an *outsider*, sees only zones and its views. For it, any other
 *    local name is not local, whether or not the name exists (`#findForOutsider`).
 * 5. A missing name such as `10-0-0-6.db.nacos` may be an SRV target of a MongoDB service.
 * 6. A name that exists at or below a zone cut belongs to the child zone, and is delegated too.
 * 7. While the registry loads, a missing name may still appear. The result is then `NOT_READY`,
 *    which becomes SERVFAIL, because a resolver would cache NXDOMAIN.
 *
 * Finally, `run` notes a service's name that gave no instance, so that the status can tell that
 * somebody needs it.
 */
import {
  BLOCK,
  BLOCK_FLAG,
  TABLE_HEADER,
  BLOCK_KIND,
  canEnclose,
  COMPLETENESS,
  INTERNAL_FLAGS,
  KEY_MARK,
  NODE,
  REGISTRY_FLAGS,
  ZONE_SLOTS,
} from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import { isEmptyName } from '../table/empty-answers.ts'
import { NameFinder } from '../table/name-index.ts'
import { FastVariant, VARIANT_LABELS_MAX } from './fast-variant.ts'
import { isCanonicalName, canonicalCandidates, type NameAliases } from './name-variants.ts'
import { Selectors, startsWithWhy } from '../selection/selectors.ts'
import { isAddressLabel, WireName } from './wire-name.ts'
import type { ViewMatcher } from '../locality/views.ts'

/** Possible results of looking up a name in the zone table. */
export const LOOKUP_RESULT = {
  /** The name is not in any local zone. */
  NOT_LOCAL: 0,
  /**
   * The name exists. `NameLookup.block` is the table offset of its data. For an empty non-terminal,
   * that is a node without records.
   */
  NAME: 1,
  /**
   * The name does not exist but matches a wildcard (RFC 4592). `NameLookup.block` is the table
   * offset of the wildcard's data.
   */
  WILDCARD: 2,
  /**
   * The answer is NODATA, although the name has no block of its own. It is a service's name with
   * incomplete selectors, such as `_tcp.orders` instead of `_http._tcp.orders`, or another spelling
   * of a name above services, or a name that has children only in a view.
   */
  EMPTY: 3,
  NO_SUCH_NAME: 4,
  /**
   * The name is at or below a delegation. `NameLookup.block` is the table offset of the zone cut's
   * records.
   */
  DELEGATED: 5,
  /** The answer is unknown, because the zone failed to load or the registry is still warming up. */
  NOT_READY: 6,
  /**
   * The name is below a DNAME. `NameLookup.block` is the table offset of the records of the DNAME's
   * owner.
   */
  DNAME: 7,
} as const

/**
 * What was withheld from an outsider: a `record` outside all zones, an existing `service`, or any
 * other name of a `generated` zone. A response must not tell whether the name exists.
 */
export type Withheld = 'record' | 'service' | 'generated'

const SERVICE_APEX: number = BLOCK_FLAG.APEX | BLOCK_FLAG.DYNAMIC
const WILDCARD_LABEL = 0x2a
/** The labels of `service.group.namespace`. Only such a name says which namespace it means. */
const FULL_NAME_LABELS = 3

/**
 * Looks up a name in the zone table and classifies it as an ordinary name, a service, a wildcard
 * match, a delegation or nonexistent. One instance per thread. Allocates only for the rare names
 * with aliases or escapes that `FastVariant` does not resolve.
 *
 * A lookup runs for every query, and returning an object would create garbage each time. `run`
 * therefore leaves its result in the public fields, which stay valid until the next `run`.
 */
export class NameLookup {
  /** Result of the last lookup, a `LOOKUP_RESULT` value. */
  result = 0
  /**
   * Zone table offset of the data that the last lookup found, or 0 if the name is not in a local
   * zone. If the name does not exist, this is the block at which the search ended, usually the
   * closest encloser, so that its flags and its zone can be read.
   */
  block = 0
  /**
   * Zone table offset of the apex records for the zone that contains the last name looked up. 0 if
   * the name is not in a local zone.
   */
  apex = 0
  /**
   * Offset within the looked-up name at which the zone cut's name starts. Valid if the result is
   * `DELEGATED`.
   */
  cutAt = 0
  /**
   * Offset within the looked-up name at which its closest encloser starts. Valid if the name itself
   * does not exist.
   */
  encloserAt = 0
  /** Set if the result is `NOT_LOCAL` only because the client is not nearby. */
  withheld: Withheld | undefined
  /**
   * The caller sets this while it follows an alias from a zone. The operator has published the
   * service by that alias, so an outsider gets what a nearby client would.
   */
  isAliasTarget = false
  /** True if the last name is in a generated zone or a record outside zones, for an outsider. */
  isForOutsider = false
  /** The selectors in front of the last name, if that is a service's. */
  readonly selectors: Selectors = new Selectors()
  readonly #table: DataView
  readonly #words: Int32Array
  readonly #finder: NameFinder
  readonly #nameAliases: NameAliases
  readonly #variant: FastVariant
  readonly #views: ViewMatcher | undefined
  /** Gets the hash of each name that a client has asked for in vain. */
  readonly #onEmptyAnswer: ((hash: number) => void) | undefined
  /** Scratch space for the names that a lookup derives from the queried one. */
  readonly #wildcard = new Uint8Array(264)
  readonly #wildcardView = new DataView(this.#wildcard.buffer)
  readonly #markedKey = new Uint8Array(264)
  readonly #markedKeyView = new DataView(this.#markedKey.buffer)
  readonly #shortened = new WireName()
  /** Hash of the canonical service name, if the last name had aliases or escapes. Otherwise 0. */
  #canonicalHash = 0

  /**
   * `views` finds out what the current client may see. Omit it if all names are visible
   * to all clients.
   */
  constructor(
    memory: TableMemory,
    nameAliases: NameAliases,
    views?: ViewMatcher,
    onEmptyAnswer?: (hash: number) => void,
  ) {
    this.#onEmptyAnswer = onEmptyAnswer
    this.#table = memory.view
    this.#words = memory.words
    this.#finder = new NameFinder(memory)
    this.#nameAliases = nameAliases
    this.#variant = new FastVariant(memory, nameAliases)
    this.#views = views
  }

  /**
   * Looks up the lower-case wire name `key[0, length)`. `labelAt` holds the start offsets of its
   * `labelCount` labels. `view` is a `DataView` of `key`, and has nothing to do with DNS views.
   */
  run(
    key: Uint8Array,
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): void {
    this.cutAt = 0
    this.#canonicalHash = 0
    this.withheld = undefined
    this.#find(key, view, length, labelAt, labelCount)
    this.isForOutsider = this.#isHidden(this.block) && !this.#isPublicAnyway
    if (this.isForOutsider) {
      if (!this.#findForOutsider(key, view, length, labelAt, labelCount)) return
    } else if (this.#mayBeInView) this.#findInViews(key, view, length, labelAt, labelCount)
    if (this.result === LOOKUP_RESULT.NO_SUCH_NAME && isAddressLabel(key)) {
      this.#findSeed(key, length)
    }
    if (
      this.result === LOOKUP_RESULT.NAME &&
      (this.#flags(this.block) & (BLOCK_FLAG.CUT | BLOCK_FLAG.OCCLUDED)) !== 0
    ) {
      this.#climbToCut(view, length, labelAt, labelCount, 0)
    }
    if (this.isIncomplete && this.#mayAppear()) this.result = LOOKUP_RESULT.NOT_READY
    if (this.#onEmptyAnswer === undefined) return
    if (this.#isEmptyServiceName) this.#recordEmptyAnswer(key, view, length, labelAt, labelCount)
    else if (this.#mayBeDeletedRecord) this.#onEmptyAnswer(this.#finder.hash(view, 0, length))
  }

  /** A record outside all zones leaves a name that is not local when it is deleted. */
  get #mayBeDeletedRecord(): boolean {
    return this.result === LOOKUP_RESULT.NO_SUCH_NAME || this.result === LOOKUP_RESULT.NOT_LOCAL
  }

  /** Makes the last name not local, so that the client is refused. */
  withhold(what: Withheld): void {
    this.withheld = what
    this.selectors.reset()
    this.#setResult(LOOKUP_RESULT.NOT_LOCAL, 0)
  }

  /** Returns true if a block is internal, and the client is an outsider. */
  #isHidden(block: number): boolean {
    return block !== 0 && this.hasFlag(block, INTERNAL_FLAGS) && this.#views?.isNearby === false
  }

  /** True if a zone has published the internal block that was found last. */
  get #isPublicAnyway(): boolean {
    if (this.isLoose) return false
    if (this.hasFlag(this.apex, BLOCK_FLAG.DYNAMIC)) return this.isAliasTarget
    // The name is in a stored zone within a generated reverse zone. Its records are public, but a
    // denial would tell the unused addresses from those of instances.
    return this.result !== LOOKUP_RESULT.NO_SUCH_NAME
  }

  /**
   * Step 4 for an outsider. Returns false if the name is withheld. It is answered in these cases:
   *
   * - It is the apex, and the client is in some view. A resolver that follows a delegation to the
   *   zone asks for the apex first.
   * - One of the client's views has the name, or names below it.
   * - It is missing from a namespace that the client may see, and so gets NXDOMAIN.
   */
  #findForOutsider(
    key: Uint8Array,
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): boolean {
    const { block, apex, isLoose } = this
    const exists = this.result === LOOKUP_RESULT.NAME
    const viewId = isLoose ? undefined : this.#views?.find()[0]
    if (viewId !== undefined) {
      if (exists && this.hasFlag(block, BLOCK_FLAG.APEX)) return true
      this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, apex)
      this.#findInViews(key, view, length, labelAt, labelCount)
      if (this.result !== LOOKUP_RESULT.NO_SUCH_NAME) return true
      if (this.#endsInVisibleNamespace(key, length, labelAt, labelCount, viewId)) return true
    }
    const isService = exists && !this.isNode(block)
    this.withhold(isLoose ? 'record' : isService ? 'service' : 'generated')
    return false
  }

  /**
   * Returns true if a missing name has the form `service.group.namespace.ZONE`, and the client's
   * views have `namespace.ZONE`. `viewId` is any of those views. Keeps the result NO_SUCH_NAME.
   */
  #endsInVisibleNamespace(
    key: Uint8Array,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
    viewId: number,
  ): boolean {
    const { apex } = this
    const apexAt = length - this.#table.getInt32(apex + NODE.NAME_LENGTH, true)
    let labels = labelCount
    while ((labelAt[labels] ?? 0) > apexAt) labels--
    // A view has a copy of the apex of each service zone, but not of a reverse zone.
    const apexInView = this.#shortened
    apexInView.copyWithout(key, 0, apexAt, length)
    apexInView.key[apexInView.length - 1] = viewId
    const isServiceZone = this.#finder.find(apexInView.view, 0, apexInView.length) !== 0
    if (!isServiceZone || labels < FULL_NAME_LABELS) return false
    this.#findShortened(key, 0, labelAt[labels - 1] ?? 0, length)
    const isVisible = this.result !== LOOKUP_RESULT.NO_SUCH_NAME
    this.selectors.reset()
    this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, apex)
    return isVisible
  }

  get #isEmptyServiceName(): boolean {
    if (this.block === 0 || !this.hasFlag(this.block, BLOCK_FLAG.DYNAMIC)) return false
    return this.result === LOOKUP_RESULT.NO_SUCH_NAME || isEmptyName(this.#table, this.block)
  }

  /** Records the queried name without its selectors, and the canonical name that it stands for. */
  #recordEmptyAnswer(
    key: Uint8Array,
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): void {
    // Someone who asks for an explanation is no client of the service.
    if (startsWithWhy(key)) return
    const start = labelAt[this.selectors.countLabels(key, labelAt, labelCount)] ?? 0
    this.#onEmptyAnswer?.(this.#finder.hash(view, start, length))
    if (this.#canonicalHash !== 0) this.#onEmptyAnswer?.(this.#canonicalHash)
  }

  /**
   * Step 7. Returns true if the last name looked up has no records, but may get some from the
   * registry.
   */
  #mayAppear(): boolean {
    const { result, block } = this
    const complete = this.#table.getInt32(TABLE_HEADER.COMPLETE, true)
    if (result === LOOKUP_RESULT.NO_SUCH_NAME) return complete !== COMPLETENESS.names
    if (complete !== COMPLETENESS.loading) return false
    if (result !== LOOKUP_RESULT.NAME) return result === LOOKUP_RESULT.EMPTY
    return this.isNode(block) && this.#table.getInt32(block + NODE.RRSET_COUNT, true) === 0
  }

  /**
   * True if the last name looked up is in a zone generated from the service registry, and the
   * registry is still loading, so missing names may yet appear.
   */
  get isIncomplete(): boolean {
    const isComplete = this.#table.getInt32(TABLE_HEADER.COMPLETE, true) > COMPLETENESS.no
    return !isComplete && this.hasFlag(this.block, REGISTRY_FLAGS)
  }

  /** True if a stored record outside all zones answers the last name looked up. */
  get isLoose(): boolean {
    return this.block !== 0 && this.hasFlag(this.block, BLOCK_FLAG.LOOSE)
  }

  /**
   * Returns the table offset of the data for exactly this name, or 0 if the client may not see
   * any. Used for targets in the additional section.
   */
  findExact(view: DataView, length: number): number {
    const block = this.#finder.find(view, 0, length)
    return this.#isHidden(block) ? 0 : block
  }

  /**
   * Returns the table offset of a zone's internal DNSSEC data, such as its NSEC chain, or 0 if
   * there is none. The lookup key is the byte `mark`, a `KEY_MARK` value, followed by the name
   * `key[start, end)`.
   */
  findMarked(mark: number, key: Uint8Array, start: number, end: number): number {
    this.#markedKey[0] = mark
    for (let i = start; i < end; i++) this.#markedKey[1 + i - start] = key[i] ?? 0
    return this.#finder.find(this.#markedKeyView, 0, 1 + end - start)
  }

  /**
   * For a DS query at a zone apex, switches the result to the parent side of the delegation, if
   * this server also hosts the parent zone (RFC 4035 §3.1.4.1).
   */
  toParentSide(key: Uint8Array, length: number): void {
    if (this.result !== LOOKUP_RESULT.NAME || !this.hasFlag(this.block, BLOCK_FLAG.APEX)) return
    const cut = this.findMarked(KEY_MARK.PARENT_SIDE, key, 0, length)
    if (cut !== 0) this.#setResult(LOOKUP_RESULT.DELEGATED, cut)
  }

  /**
   * Changes the result to NOT_LOCAL if a forwarding rule takes the last name from its local zone.
   * `length` is the length of that name, and `domainLength` that of the rule's domain.
   */
  cedeToRule(length: number, domainLength: number): void {
    const { result, apex, block } = this
    if (apex === 0 || this.#hasData || this.hasFlag(block, BLOCK_FLAG.UNREADY)) return
    const depth = domainLength - this.#table.getInt32(apex + NODE.NAME_LENGTH, true)
    // A zone keeps its names from a rule for a domain above it. A rule for the zone's own name
    // takes the missing names only from a generated zone, which knows nothing but the instances. A
    // zone file is complete.
    if (depth < 0 || (depth === 0 && !this.hasFlag(apex, BLOCK_FLAG.DYNAMIC))) return
    // A wildcard or DNAME at or below the rule's domain is more specific than the rule, and wins.
    const isSynthesized = result === LOOKUP_RESULT.WILDCARD || result === LOOKUP_RESULT.DNAME
    if (isSynthesized && length - this.encloserAt >= domainLength) return
    this.#setResult(LOOKUP_RESULT.NOT_LOCAL, 0)
  }

  isSameZone(a: number, b: number): boolean {
    const zone = this.#table.getInt32(a + BLOCK.ZONE, true)
    return zone === this.#table.getInt32(b + BLOCK.ZONE, true)
  }

  /** Number of the zone that contains the looked-up name, or −1. */
  get zone(): number {
    return this.apex === 0 ? -1 : this.#table.getInt32(this.apex + BLOCK.ZONE, true)
  }

  isNode(block: number): boolean {
    return this.#kind(block) === BLOCK_KIND.NODE
  }

  hasFlag(block: number, flag: number): boolean {
    return (this.#flags(block) & flag) !== 0
  }

  /** Searches for the whole name, and then takes steps 1 to 3. */
  #find(
    key: Uint8Array,
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): void {
    this.selectors.reset()
    const block = this.#finder.find(view, 0, length)
    // Outside all zones, `*.lan` gives `lan` a block only so that the search finds the wildcard.
    const exists = block !== 0 && !this.hasFlag(block, BLOCK_FLAG.WILDCARD_ONLY)
    if (exists) this.#setResult(LOOKUP_RESULT.NAME, block)
    else this.#findInexact(key, view, length, labelAt, labelCount)
  }

  /**
   * Step 5. Looks up `10-0-0-6.NAME`, an SRV target for `mongodb+srv://NAME`, as `10-0-0-6.nacos`.
   * Keeps the result NO_SUCH_NAME unless NAME is a MongoDB service and the client may see both
   * names.
   */
  #findSeed(key: Uint8Array, length: number): void {
    const { block, apex } = this
    if (!this.hasFlag(block, BLOCK_FLAG.DYNAMIC)) return
    const labelEnd = 1 + (key[0] ?? 0)
    const apexAt = length - this.#table.getInt32(apex + NODE.NAME_LENGTH, true)
    const isSeed =
      this.#findShortened(key, 0, labelEnd, length) &&
      this.hasFlag(this.block, BLOCK_FLAG.MONGODB) &&
      this.#findShortened(key, labelEnd, apexAt, length) &&
      this.isNode(this.block)
    if (isSeed) return
    this.selectors.reset()
    this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, block)
  }

  /** Looks up a name without its labels in `key[from, to)`. Returns true if that name has data. */
  #findShortened(key: Uint8Array, from: number, to: number, length: number): boolean {
    const name = this.#shortened
    name.copyWithout(key, from, to, length)
    this.#find(name.key, name.view, name.length, name.labelAt, name.labelCount)
    // An outsider sees nothing of what the search has found outside the views.
    if (this.isForOutsider) this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, this.apex)
    if (this.#mayBeInView) {
      this.#findInViews(name.key, name.view, name.length, name.labelAt, name.labelCount)
    }
    return this.#hasData
  }

  get #mayBeInView(): boolean {
    if (this.#views?.hasViews !== true) return false
    return this.block !== 0 && this.hasFlag(this.block, REGISTRY_FLAGS) && !this.#hasData
  }

  /** True if the name exists and is not an empty non-terminal. */
  get #hasData(): boolean {
    if (this.result !== LOOKUP_RESULT.NAME) return false
    return !this.isNode(this.block) || this.#table.getInt32(this.block + NODE.RRSET_COUNT, true) > 0
  }

  /**
   * Step 4. Repeats the search in each view of the client. The table keeps a view's names under
   * keys whose last octet, the root label's 0, is replaced by the view's ID. If no view has data,
   * the first result stands, except that a name which only has children in a view is empty, not
   * missing.
   */
  #findInViews(
    key: Uint8Array,
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): void {
    const { result, block } = this
    let isNonTerminal = false
    for (const viewId of this.#views?.find() ?? []) {
      key[length - 1] = viewId
      this.#find(key, view, length, labelAt, labelCount)
      key[length - 1] = 0
      if (this.#hasData) return
      isNonTerminal ||= this.result === LOOKUP_RESULT.NAME || this.result === LOOKUP_RESULT.EMPTY
    }
    this.selectors.reset()
    this.#setResult(
      isNonTerminal && result === LOOKUP_RESULT.NO_SUCH_NAME ? LOOKUP_RESULT.EMPTY : result,
      block,
    )
  }

  /** Steps 1 to 3, for a name that the table lacks as it is written. */
  #findInexact(
    key: Uint8Array,
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): void {
    const selectorLabels = this.selectors.countLabels(key, labelAt, labelCount)
    if (selectorLabels > 0) {
      const base = this.#finder.find(view, labelAt[selectorLabels] ?? 0, length)
      if (base !== 0 && this.#kind(base) === BLOCK_KIND.SERVICE) {
        this.#applySelectors(base, key, labelAt, selectorLabels)
        return
      }
    }
    const encloser = this.#closestEncloser(view, length, labelAt, labelCount)
    if (encloser < 0) {
      this.#setResult(LOOKUP_RESULT.NOT_LOCAL, 0)
      return
    }
    this.encloserAt = labelAt[encloser] ?? 0
    const flags = this.#flags(this.block)
    if (flags & (BLOCK_FLAG.CUT | BLOCK_FLAG.OCCLUDED)) {
      this.#climbToCut(view, length, labelAt, labelCount, encloser)
    } else if (flags & BLOCK_FLAG.DYNAMIC) {
      this.#findVariant(key, length, labelAt, labelCount, selectorLabels)
    } else if (flags & BLOCK_FLAG.DNAME) {
      this.#setResult(LOOKUP_RESULT.DNAME, this.block)
    } else if (flags & BLOCK_FLAG.WILDCARD) {
      this.#useWildcard(key, length, labelAt, encloser)
    } else {
      this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, this.block)
    }
  }

  /**
   * Finds the name's closest encloser (its nearest existing ancestor) and stores its table offset
   * in `block`. Returns the index of the label at which the encloser starts, or −1 if there is
   * none.
   */
  #closestEncloser(
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
  ): number {
    for (let i = 1; i <= labelCount; i++) {
      const block = this.#finder.find(view, labelAt[i] ?? 0, length)
      if (block !== 0 && canEnclose(this.#flags(block))) {
        this.block = block
        return i
      }
    }
    return -1
  }

  /** Finds the delegation that covers the name, by walking up from the label with index `from`. */
  #climbToCut(
    view: DataView,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
    from: number,
  ): void {
    for (let i = from; i <= labelCount; i++) {
      const block = this.#finder.find(view, labelAt[i] ?? 0, length)
      // Use the highest cut. A cut below another cut belongs to the child zone.
      const flags = block === 0 ? 0 : this.#flags(block)
      if ((flags & (BLOCK_FLAG.CUT | BLOCK_FLAG.OCCLUDED)) !== BLOCK_FLAG.CUT) continue
      this.cutAt = labelAt[i] ?? 0
      this.#setResult(LOOKUP_RESULT.DELEGATED, block)
      return
    }
    this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, this.block)
  }

  /** Looks up `*.ENCLOSER`. The main thread may have removed it since the encloser was read. */
  #useWildcard(key: Uint8Array, length: number, labelAt: Uint8Array, encloser: number): void {
    const encloserAt = labelAt[encloser] ?? 0
    // A signed zone cannot prove that its wildcard does not apply.
    const isForService =
      this.#isBelowServiceZone(key, labelAt, encloser) &&
      !this.hasFlag(this.#apexOf(this.block), BLOCK_FLAG.SIGNED)
    const wildcard = this.#wildcard
    wildcard[0] = 1
    wildcard[1] = WILDCARD_LABEL
    for (let i = encloserAt; i < length; i++) wildcard[2 + i - encloserAt] = key[i] ?? 0
    const block = this.#finder.find(this.#wildcardView, 0, 2 + length - encloserAt)
    if (block !== 0 && !isForService) this.#setResult(LOOKUP_RESULT.WILDCARD, block)
    // Without its wildcard, a stored name outside all zones says nothing about names below it.
    else if (block === 0 && this.isLoose) this.#setResult(LOOKUP_RESULT.NOT_LOCAL, 0)
    else this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, this.block)
  }

  /**
   * Returns true if the first `count` labels form a name below the zone of services, as in
   * `db.nacos.corp.example`. A C library asks for that name when `db.nacos` has no address, and a
   * wildcard would then send the program to another host. `nacos.corp.example` is an ordinary name.
   */
  #isBelowServiceZone(key: Uint8Array, labelAt: Uint8Array, count: number): boolean {
    if (count < 2) return false
    const end = labelAt[count] ?? 0
    for (let i = 0; i < end; i++) this.#wildcard[i] = key[i] ?? 0
    this.#wildcard[end] = 0
    for (let i = 1; i < count; i++) {
      const block = this.#finder.find(this.#wildcardView, labelAt[i] ?? 0, end + 1)
      if (block !== 0 && (this.#flags(block) & SERVICE_APEX) === SERVICE_APEX) return true
    }
    return false
  }

  /**
   * Looks up a service name that is not in canonical form, by resolving group and namespace aliases
   * and `--XX` escapes. `FastVariant` finds most existing services without allocating. For the
   * rest, the canonical names that the spelling may stand for are tried in turn.
   */
  #findVariant(
    key: Uint8Array,
    length: number,
    labelAt: Uint8Array,
    labelCount: number,
    selectorLabels: number,
  ): void {
    this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, this.block)
    const apexAt = length - this.#table.getInt32(this.apex + NODE.NAME_LENGTH, true)
    const start = labelAt[selectorLabels] ?? 0
    if (labelCount > VARIANT_LABELS_MAX || start >= apexAt) return
    if (isCanonicalName(key, start, apexAt, this.#nameAliases)) return
    const isRewritten = this.#variant.rewrite(key, start, apexAt, length)
    const service = isRewritten ? this.#variant.findService(key[length - 1] ?? 0) : 0
    if (service > 0) {
      this.#applySelectors(service, key, labelAt, selectorLabels)
      return
    }
    const isNsTaken = this.#table.getInt32(TABLE_HEADER.NS_TAKEN, true) !== 0
    const aliases = isNsTaken ? this.#nameAliases.aliasesNsTaken : this.#nameAliases.aliases
    for (const name of canonicalCandidates(key, start, apexAt, length, aliases)) {
      const hash = this.#finder.hash(name.view, 0, name.view.byteLength)
      if (!name.isAncestor) this.#canonicalHash ||= hash
      const block = this.#finder.findBlock(name.view, 0, name.view.byteLength, hash)
      if (block === 0) continue
      if (name.isAncestor) this.#setResult(LOOKUP_RESULT.EMPTY, block)
      else if (this.#kind(block) === BLOCK_KIND.SERVICE)
        this.#applySelectors(block, key, labelAt, selectorLabels)
      else if (selectorLabels === 0) this.#setResult(LOOKUP_RESULT.NAME, block)
      return
    }
  }

  /**
   * Parses the `count` prefix labels, such as `_http._tcp`, that precede a service name, and sets
   * the lookup result. An incomplete prefix results in NODATA, and an invalid one in NXDOMAIN.
   */
  #applySelectors(block: number, key: Uint8Array, labelAt: Uint8Array, count: number): void {
    this.#setResult(LOOKUP_RESULT.NAME, block)
    if (count === 0) return
    const status = this.selectors.parse(key, labelAt, count)
    if (status === 'part') this.#setResult(LOOKUP_RESULT.EMPTY, block)
    else if (status === 'bad') this.#setResult(LOOKUP_RESULT.NO_SUCH_NAME, block)
  }

  /** Stores a result. In a zone that failed to load, every result becomes `NOT_READY`. */
  #setResult(result: number, block: number): void {
    this.result = result
    this.block = block
    this.apex = block === 0 ? 0 : this.#apexOf(block)
    if (block !== 0 && this.hasFlag(block, BLOCK_FLAG.UNREADY))
      this.result = LOOKUP_RESULT.NOT_READY
  }

  #apexOf(block: number): number {
    const zone = this.#table.getInt32(block + BLOCK.ZONE, true)
    return Atomics.load(this.#words, (ZONE_SLOTS + zone * 4) >> 2)
  }

  #kind(block: number): number {
    return this.#table.getInt32(block + BLOCK.KIND, true)
  }

  #flags(block: number): number {
    return this.#table.getInt32(block + BLOCK.FLAGS, true)
  }
}
