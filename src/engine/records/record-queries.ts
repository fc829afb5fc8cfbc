import { formatName } from '../../core/dns/name.ts'
import { PSEUDO_TYPE, TYPE } from '../../core/dns/protocol.ts'
import {
  findAliasTarget,
  findSet,
  type RecordSet,
  type ZoneEntry,
} from '../../core/dns/stored/storage-format.ts'
import { findFileSerial, listFileRecords } from '../../core/dns/stored/file-records.ts'
import { hidesRecords } from '../../core/dns/stored/name-source.ts'
import { isWildcard, listSuffixes } from '../../core/dns/stored/names.ts'
import {
  countValues,
  findClaimant,
  isComplete,
  isStaged,
  listServedSets,
  type NameNode,
} from '../../core/dns/stored/record-tree.ts'
import { isAddressType } from '../../core/dns/stored/values.ts'
import { CairnError } from '../../kernel/errors.ts'
import { hasPrefix, parseIpBytes } from '../../kernel/ip.ts'
import type { ReadRecords } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import { type RecordStore } from './record-store.ts'
import { runSliced } from '../time/run-sliced.ts'
import { exportRecords } from './export-records.ts'
import { needsZone } from '../../core/dns/stored/stored-table.ts'

/** Each scan visits every name, and an export holds them all. */
const SCANS_MAX = 16
/** Skipping a name takes one comparison, which is much cheaper than a step of the scan. */
const SKIPS_PER_STEP = 1_000
/** A proxy's address can have thousands of names. */
const HOST_NAMES_MAX = 20

export interface RecordFilter {
  /** Lower-case text that the name or a value contains. */
  readonly search: string
  readonly name: string | undefined
  /** A domain whose names are listed. */
  readonly zone: string | undefined
  readonly type: number | undefined
  readonly isSelected?: ((name: string) => boolean) | undefined
  /** If false, the records of other pages are skipped unexamined, and are not counted. */
  readonly isCounted?: boolean | undefined
  /** The name after which the page starts. */
  readonly after: string
  /** The number of names in the page. */
  readonly limit: number
}

export interface ListedSet extends RecordSet {
  readonly name: string
  /** `derived` is an SOA, a generated NS, or a PTR or short name that follows a record. */
  readonly source: 'stored' | 'derived' | 'file'
  /** The name whose PTR or short name this is. */
  readonly follows: string | undefined
  /** The zone of the record. Empty outside zones. */
  readonly zone: string
  readonly isServed: boolean
  readonly isBesideAlias: boolean
}

export interface RecordPage {
  /** The number of matching sets in all pages, or in this one if `isCounted` is false. */
  readonly count: number
  readonly sets: readonly ListedSet[]
  readonly next: string | undefined
}

export interface ListedZone {
  readonly zone: string
  readonly records: number
  readonly serial: number | undefined
  /** Undefined for a zone file. */
  readonly stored: ZoneEntry | undefined
  readonly nameServers: readonly string[]
  readonly state: 'served' | 'hidden' | 'importing' | 'broken'
}

type Steps<Result> = Generator<undefined, Result>

interface RecordQueriesDeps {
  readonly store: RecordStore
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

/** Lists and exports the records that a caller may read. */
export class RecordQueries {
  readonly #deps: RecordQueriesDeps
  #scans = 0

  constructor(deps: RecordQueriesDeps) {
    this.#deps = deps
  }

  /** Returns a page of the stored records and those of zone files, sorted by name. */
  list(grant: Grant<ReadRecords>, filter: RecordFilter): Promise<RecordPage> {
    return this.#scan(this.#list(grant, filter))
  }

  /** Returns a readable stored name of an address, preferring the one that has its PTR. */
  findHostName(
    grant: Pick<Grant<ReadRecords>, 'mayAccessRecords'>,
    address: string,
  ): string | undefined {
    const { holders, tree } = this.#deps.store
    const names = holders.namesOf(address).take(HOST_NAMES_MAX).toArray()
    const readable = names.filter(
      (name) => !isWildcard(name) && grant.mayAccessRecords('read', name, false),
    )
    const hasPtr = (name: string): boolean =>
      tree.nodes.get(name)?.entry?.sets.some(({ reverse }) => reverse?.includes(address)) === true
    return (readable.find(hasPtr) ?? readable[0])?.slice(0, -1)
  }

  listZones(grant: Grant<ReadRecords>): Promise<readonly ListedZone[]> {
    return this.#scan(this.#listZones(grant))
  }

  /** Returns a zone file of one stored zone, or of all stored records that the caller may read. */
  export(grant: Grant<ReadRecords>, apex: string | undefined): Promise<string> {
    return this.#scan(this.#export(grant, apex))
  }

  async #scan<Result>(steps: Steps<Result>): Promise<Result> {
    if (this.#scans >= SCANS_MAX) throw new CairnError('overloaded', 'too many lists of records')
    this.#scans++
    try {
      return await runSliced(this.#deps.clock, steps)
    } finally {
      this.#scans--
    }
  }

  *#list(grant: Grant<ReadRecords>, filter: RecordFilter): Steps<RecordPage> {
    const { after, limit } = filter
    let count = 0
    // Sorting all matches would block the thread, so only the first names are kept.
    let page = new Map<string, Found[]>()
    let bound: string | undefined
    const truncate = (): void => {
      const names = [...page.keys()].toSorted()
      bound = names[limit] ?? bound
      page = new Map(names.slice(0, limit).map((name) => [name, page.get(name) ?? []]))
    }
    const isInPage = (name: string): boolean =>
      name > after && (bound === undefined || name < bound)
    const isWanted = filter.isCounted === false ? isInPage : undefined
    for (const found of this.#listCandidates(filter, isWanted)) {
      yield undefined
      if (found === undefined) continue
      const { name } = found
      const sets = found.sets.filter((set) => matches(found, set, filter))
      if (sets.length === 0 || !grant.mayAccessRecords('read', name, false)) continue
      if (filter.isSelected?.(name) === false) continue
      count += sets.length
      if (!isInPage(name)) continue
      page.getOrInsertComputed(name, () => []).push({ ...found, sets })
      if (page.size > 2 * limit) truncate()
    }
    truncate()
    const sets: ListedSet[] = []
    for (const found of page.values()) {
      sets.push(...found.flatMap((each) => this.#describe(each)))
      yield undefined
    }
    const next = bound === undefined ? undefined : sets.at(-1)?.name
    return { count: isWanted === undefined ? count : sets.length, sets, next }
  }

  /** Yields the names that pass `isWanted`, and undefined now and then while it skips others. */
  *#listCandidates(
    { name: only }: RecordFilter,
    isWanted: (name: string) => boolean = () => true,
  ): Generator<Found | undefined> {
    let skipped = 0
    const { tree, others } = this.#deps.store
    for (const node of only === undefined ? tree.nodes.values() : [tree.nodes.get(only)]) {
      if (node === undefined || !isWanted(node.name)) {
        if (++skipped % SKIPS_PER_STEP === 0) yield undefined
        continue
      }
      const own = node.entry?.sets ?? []
      const unreadable = findSet(own, PSEUDO_TYPE.UNREADABLE) ?? []
      const sets = isStaged(node) ? own : listServedSets(node).concat(unreadable)
      yield { name: node.name, sets, node }
    }
    for (const [file, image] of others.files) {
      if (only !== undefined && file !== '.' && !listSuffixes(only).includes(file)) continue
      for (const [name, sets] of listFileRecords(image))
        yield isWanted(name) ? { name, sets, file } : undefined
    }
  }

  #describe({ name, sets, node, file }: Found): readonly ListedSet[] {
    const source = this.#deps.store.sourceOf(name)
    const isServed =
      node === undefined ? source.apex === file : !hidesRecords(source) && !isStaged(node)
    const hasAlias = findAliasTarget(node && listServedSets(node)) !== undefined
    return sets.map((set) => {
      const kind = node === undefined ? 'file' : isDerived(node, set) ? 'derived' : 'stored'
      const follows =
        node && kind === 'derived' && !needsZone(set.type) ? findClaimant(node) : undefined
      return {
        ...set,
        name,
        source: kind,
        follows,
        zone: file ?? source.apex,
        isServed: isServed && set.type !== PSEUDO_TYPE.UNREADABLE,
        isBesideAlias: hasAlias && isAddressType(set.type),
      }
    })
  }

  *#listZones(grant: Grant<ReadRecords>): Steps<readonly ListedZone[]> {
    const { store } = this.#deps
    const zones: ListedZone[] = []
    for (const [zone, stored] of store.tree.zones) {
      let records = 0
      const nodes = store.tree.listZone(zone)
      for (const node of nodes) {
        records += countValues(node.entry?.sets)
        yield undefined
      }
      const nameServers = findSet(nodes[0]?.entry?.sets, TYPE.NS)?.values ?? stored.servers
      const served = hidesRecords(store.sourceOf(zone)) ? 'hidden' : 'served'
      const state = isComplete(stored) ? served : 'importing'
      zones.push({ zone, records, serial: stored.serial, stored, nameServers, state })
    }
    for (const image of store.others.files.values()) {
      const serial = findFileSerial(image)
      const state = serial === undefined ? 'broken' : 'served'
      const facts = { records: image.recordCount, stored: undefined, nameServers: [] }
      zones.push({ zone: formatName(image.apex), serial, state, ...facts })
      yield undefined
    }
    return zones
      .filter(({ zone }) => grant.mayAccessRecords('read', zone, true))
      .toSorted((a, b) => (a.zone < b.zone ? -1 : 1))
  }

  *#export(grant: Grant<ReadRecords>, apex: string | undefined): Steps<string> {
    const { tree } = this.#deps.store
    if (apex !== undefined) {
      if (![false, true].every((isBelow) => grant.mayAccessRecords('read', apex, isBelow))) {
        const message = `you may not read all DNS records of ${apex}`
        throw new CairnError('permission_denied', message, {
          reason: 'zone_denied',
          values: [apex],
        })
      }
    }
    return yield* exportRecords(tree, apex, (name) => grant.mayAccessRecords('read', name, false))
  }
}

/** The sets of a name, from the tree or from the zone file `file`. */
interface Found {
  readonly name: string
  readonly sets: readonly RecordSet[]
  readonly node?: NameNode
  readonly file?: string
}

function isDerived(node: NameNode, set: RecordSet): boolean {
  return findSet(node.entry?.sets, set.type) === undefined
}

function matches({ name, node }: Found, set: RecordSet, filter: RecordFilter): boolean {
  const { search, zone, type } = filter
  if ((filter.name ?? name) !== name || (type ?? set.type) !== set.type) return false
  if (zone !== undefined && name !== zone && !name.endsWith(`.${zone}`)) return false
  const isInName = name.includes(search)
  // A record stands for its PTR and its short name, unless the filter asks for those.
  if (!needsZone(set.type) && node !== undefined && isDerived(node, set)) {
    const isAsked = (filter.name ?? zone) !== undefined || type === TYPE.PTR
    if (!isAsked) return isInName && search.includes('arpa')
  }
  // An address must not find the longer ones that begin with it.
  const network = isAddressType(set.type) ? readNetwork(search) : undefined
  if (network !== undefined) {
    const isInside = (octets?: Uint8Array): boolean =>
      octets?.length === network.base.length && hasPrefix(octets, network.base, network.bits)
    return isInName || set.values.some((value) => isInside(parseIpBytes(value)))
  }
  const texts = [...set.values, set.note ?? '']
  return isInName || texts.some((text) => text.toLowerCase().includes(search))
}

/** Reads `ADDRESS/BITS`, or an IPv4 address. An IPv6 address may be the start of a longer one. */
function readNetwork(
  text: string,
): { readonly base: Uint8Array; readonly bits: number } | undefined {
  const [, address = '', bits] = /^([\da-f.:]+)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  const base = parseIpBytes(address)
  if (base === undefined || (bits === undefined && base.length > 4)) return undefined
  return { base, bits: Math.min(Number(bits ?? 32), 8 * base.length) }
}
