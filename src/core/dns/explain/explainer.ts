import { because, reasonOfError, type Cause, type Reason } from './causes.ts'
import { INSTANCE_REASONS, type InstanceReason, type NoCnameCause } from '../../routing/reasons.ts'
import { invalid } from '../../../kernel/errors.ts'
import { parseIPv4, parseIPv6 } from '../../../kernel/ip.ts'
import type { Rng } from '../../../kernel/rng.ts'
import { COUNT_CAUSES } from '../selection/address-picker.ts'
import { SPARE_OUTCOMES, type SpareOutcome } from '../selection/spare-outcome.ts'
import { countCnames } from '../selection/cnames.ts'
import { LOCALITY_SCOPE } from '../selection/selection.ts'
import { Responder, type ResponderSettings } from '../answer/responder.ts'
import { isFilteredByToken } from '../selection/sections.ts'
import { ipLabel } from '../labels.ts'
import type { Withheld } from '../answer/lookup.ts'
import { formatName, parseName } from '../name.ts'
import { TYPE, RCODE } from '../protocol.ts'
import { TABLE_HEADER, ROW_FAMILY, SECTION, SECTION_FLAG, SERVICE } from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import { parseQueryType } from './query-type.ts'
import { buildQueryPacket } from './build-query.ts'
import { formatKey, locateName, type NameLocation } from './name-location.ts'
import type { ForwardingDetails } from './forwarded.ts'
import { rcodeName } from './rcode-name.ts'
import { readAnswerRecords, type FormattedRecord } from './read-answer.ts'
import { isInclusionReason } from '../why-record/instance-reason.ts'
import {
  readClusterLabel,
  readExtraName,
  readInstanceRows,
  readSplitShares,
  readTxtValue,
  type InstanceRow,
  type InstanceRowReader,
} from './instance-rows.ts'
import type { AnswerSource } from './answer-source.ts'

interface HintInput {
  readonly location: NameLocation
  readonly rcode: number
  /** The response's `EDE` code. */
  readonly ede: number
  readonly hasAnswers: boolean
  /**
   * True if the explanation already lists instances with the reason for omitting each, so no hint
   * is needed.
   */
  readonly hasInstances: boolean
}

/** A DNS query to simulate and explain. */
export interface ExplainQuery {
  readonly name: string
  /** Record type, such as `A` or `TYPE65`. */
  readonly type: string
  /** IP address of the client to simulate. */
  readonly client: string
  readonly isTcp: boolean
  /** True if `name` is free-form user input, to be interpreted by `parseNameInput`. */
  readonly isTyped?: boolean
  /** True to answer from local zones only, without forwarding. */
  readonly isOwnOnly?: boolean
  /** True if the API caller has named no client, so that `client` is the caller's own address. */
  readonly isClientImplied?: boolean
  /** What the client sees, if that is not what its address entitles it to. */
  readonly sight?: Responder['client']['sight']
}

/** Describes whether a simulated DNS response includes an instance, and why. */
export interface InstanceExplanation {
  readonly isIncluded: boolean
  readonly reason: InstanceReason
  /** Present if the reason is `no_address` and the host is a valid name. */
  readonly noCname?: NoCnameCause | undefined
  readonly instance: InstanceRow
}

/** Summarizes how a service's instances were chosen for a simulated DNS response. */
export interface SelectionSummary {
  readonly ttl: number
  /** Number of records that were eligible for the response. */
  readonly candidates: number
  /**
   * The reason why the response has this many A or AAAA records. Undefined for SRV queries, or if
   * no record was eligible.
   */
  readonly because: (typeof COUNT_CAUSES)[number] | 'cname' | undefined
  /** Whether the one address that was drawn got a spare. Undefined for other kinds of answer. */
  readonly spare: SpareOutcome | undefined
  readonly area: 'any' | 'local' | 'beyond' | 'none'
  /**
   * The client's local cluster. Undefined if the client has none or the service has no such
   * cluster.
   */
  readonly local: string | undefined
  readonly healthy: number
  readonly total: number
  readonly isProtected: boolean
}

/** A simulated DNS response with the reasons behind it. */
export interface Explanation {
  readonly name: string
  readonly type: number
  readonly rcode: string
  readonly isTruncated: boolean
  /** The SOA serial of the table at the time of the response. */
  readonly serial: number
  readonly answers: readonly FormattedRecord[]
  /** Why there is no answer. Absent if the reasons of the instances say it. */
  readonly cause?: Cause | undefined
  /** The text of `cause`, with a suggested name if there is one. */
  readonly hint?: string | undefined
  /** Set if the client is refused because it is not nearby. It tells whether the name exists. */
  readonly withheld?: Withheld | undefined
  /** Why the answer that is shown is outdated, or is not the one that the caller gets. */
  readonly notes?: readonly Reason[] | undefined
  /** The stored record, stored zone or zone file that has the queried name. */
  readonly source?: (AnswerSource & { readonly text: string }) | undefined
  /** A similar name that belongs to an existing service. */
  readonly suggestion?: string | undefined
  /** The display name of the suggestion's namespace, if the query named another namespace. */
  readonly otherNamespace?: string | undefined
  /**
   * Describes how the last name of the CNAME chain was found, for example as a service, in a
   * delegated zone or not at all.
   */
  readonly location: NameLocation
  /** Present if the final name was forwarded to upstream servers. */
  readonly forwarded?: ForwardingDetails | undefined
  /**
   * Present if the answer ends with a service's CNAME that a DNS worker would follow. The other
   * fields describe that service; `followCnames` adds the records of the target.
   */
  readonly cnameTarget?: string | undefined
  /** Present if an ALIAS answers. The location and the service are then those of this target. */
  readonly aliasTarget?: string | undefined
  /** The service that the name belongs to, or undefined. */
  readonly service: { readonly name: string; readonly namespace: string } | undefined
  /** The label, if the name is one of the service's extra names. */
  readonly extraName?: string | undefined
  /** Selection details. Defined only for A, AAAA and SRV queries of a service. */
  readonly selection: SelectionSummary | undefined
  /** The percentage of this client's lookups that each part of the split gets. */
  readonly splitShares?: readonly number[] | undefined
  readonly instances: Iterable<InstanceExplanation>
}

const AREAS = ['any', 'local', 'beyond', 'none'] as const
const OUTPUT_BYTES = 65_535
const INSTANCE_TYPES: ReadonlySet<number> = new Set([TYPE.A, TYPE.AAAA, TYPE.SRV])

/**
 * Simulates a DNS query with the same code and zone table as the DNS workers, and explains the
 * result. Runs in the thread that writes the table. The result of `explain` refers to table memory,
 * so read it before the table next changes.
 */
export class Explainer {
  readonly #memory: TableMemory
  readonly #responder: Responder
  readonly #output = new Uint8Array(OUTPUT_BYTES)
  readonly #strictSrv: boolean

  constructor(memory: TableMemory, settings: ResponderSettings, rng: Rng) {
    this.#memory = memory
    this.#responder = new Responder(
      memory,
      { ...settings, stopsAtServices: true },
      rng,
      this.#output,
    )
    this.#strictSrv = settings.strictSrv
  }

  /** Numbers of the split-horizon views that the last simulated client may see. */
  get views(): readonly number[] {
    return this.#responder.views.find()
  }

  isNearby(address: string): boolean {
    return this.#responder.views.nearby?.hasAddress(address) ?? true
  }

  /**
   * Runs and explains a query. Throws `invalid_argument` if the name, type or client address is
   * invalid.
   */
  explain(query: ExplainQuery): Explanation {
    const name = parseName(query.name)
    const responder = this.#responder
    setClient(responder, query)
    const type = parseQueryType(query.type)
    const packet = buildQueryPacket(name, type)
    const length = responder.respond(packet, 0, packet.byteLength, 0)
    const { choice } = responder.selection
    const answers = readAnswerRecords(this.#output.slice(0, length))
    const location = locateName(this.#memory, responder.lookup, responder.query.key)
    const { block } = responder.lookup
    const hasSelection = choice.block !== 0 && INSTANCE_TYPES.has(type)
    const isCname = hasSelection && responder.selection.services.cnameTarget !== 0
    return {
      name: formatName(name),
      type,
      rcode: rcodeName(responder.rcode),
      ...findReason({
        location,
        rcode: responder.rcode,
        ede: responder.ede,
        hasAnswers: answers.length > 0,
        hasInstances: hasSelection,
      }),
      withheld: responder.lookup.withheld,
      isTruncated: responder.message.isTruncated,
      serial: this.#memory.view.getUint32(TABLE_HEADER.SERIAL, true),
      answers,
      location,
      cnameTarget: isCname ? answers.at(-1)?.data : undefined,
      aliasTarget: responder.lookup.selectors.isForAlias
        ? formatKey(responder.query.key)
        : undefined,
      service: location.kind === 'service' ? this.#serviceOf(block) : undefined,
      extraName: location.kind === 'service' ? readExtraName(this.#memory, block) : undefined,
      selection: hasSelection ? this.#summarizeSelection(type) : undefined,
      splitShares: hasSelection ? readSplitShares(this.#memory, choice) : undefined,
      instances: hasSelection ? this.#instances(type, answers) : [],
    }
  }

  #serviceOf(block: number): { readonly name: string; readonly namespace: string } {
    const name = readTxtValue(this.#memory, block, 'svc=') ?? ''
    return { name, namespace: readTxtValue(this.#memory, block, 'ns=') ?? '' }
  }

  #summarizeSelection(type: number): SelectionSummary {
    const { view } = this.#memory
    const { choice, picker, selectors, services } = this.#responder.selection
    const { block, section, scope, local } = choice
    const counts = section === 0 ? block + SERVICE.SECTIONS : section
    const records = section === 0 ? 0 : view.getInt32(section + countField(type), true)
    const isCname = services.cnameTarget !== 0
    const hasAddresses = type !== TYPE.SRV && records > 0 && !isCname
    const cause = hasAddresses ? COUNT_CAUSES[picker.cause] : undefined
    const hasLocal = scope !== LOCALITY_SCOPE.ANY && local >= 0
    return {
      ttl: view.getInt32(block + SERVICE.TTL, true),
      candidates: records + countCnames(view, choice, type, selectors),
      because: isCname ? 'cname' : cause,
      spare: hasAddresses ? SPARE_OUTCOMES[picker.spare] : undefined,
      area: AREAS[scope] ?? 'any',
      local: hasLocal ? readClusterLabel(this.#memory, block, local) : undefined,
      healthy: view.getInt32(counts + SECTION.HEALTHY, true),
      total: view.getInt32(counts + SECTION.TOTAL, true),
      isProtected: (view.getInt32(counts + SECTION.FLAGS, true) & SECTION_FLAG.PROTECTED) !== 0,
    }
  }

  *#instances(type: number, answers: readonly FormattedRecord[]): Iterable<InstanceExplanation> {
    const { message, selection } = this.#responder
    const { choice, reasons, selectors } = selection
    const { view } = this.#memory
    const section = choice.section === 0 ? choice.block + SERVICE.SECTIONS : choice.section
    const flags = view.getInt32(section + SECTION.FLAGS, true)
    const isFiltered = isFilteredByToken(selectors, flags, this.#strictSrv)
    // Earlier CNAMEs lead to the service and are not its own.
    const owner = answers.at(-1)?.name
    const isOwn = ({ name, type }: FormattedRecord): boolean =>
      name === owner && (type !== TYPE.CNAME || selection.services.cnameTarget !== 0)
    const answerKeys = new Set(answers.filter(isOwn).flatMap(recordKeys))
    const omittedReason = message.isTruncated ? 'no_room' : 'not_chosen'
    // `_http._tcp.service` owns SRV records and nothing else.
    const isOfOtherType = selectors.tokenLength > 0 && type !== TYPE.SRV
    for (const row of readInstanceRows(this.#memory, choice.block)) {
      const code = reasons.evaluate(row.at, type, isFiltered)
      const isEligible = isInclusionReason(code) && !isOfOtherType
      const isIncluded = isEligible && answerKeys.has(instanceKey(row, type))
      const rule =
        isOfOtherType && isInclusionReason(code)
          ? 'other_protocol'
          : (INSTANCE_REASONS[code] ?? 'silent')
      const reason = isEligible && !isIncluded ? omittedReason : rule
      yield { isIncluded, reason, noCname: reasons.noCnameCause(row.at, code), instance: row }
    }
  }
}

function countField(type: number): number {
  if (type === TYPE.SRV) return SECTION.SRV_COUNT
  return type === TYPE.A ? SECTION.A_COUNT : SECTION.AAAA_COUNT
}

function setClient({ client }: Responder, query: ExplainQuery): void {
  const { client: text, isTcp, sight = 'own' } = query
  const v4 = parseIPv4(text.startsWith('::ffff:') ? text.slice(7) : text)
  const v6 = v4 === undefined ? parseIPv6(text) : undefined
  if (v4 !== undefined) client.setV4(v4)
  else if (v6 !== undefined) client.setV6(v6)
  else throw invalid(`client must be an IP address, got ${text}`)
  client.isTcp = isTcp
  client.sight = sight
}

/**
 * Returns a key for matching an instance against answer records of `type`: its address, plus its
 * port for SRV. IPv4 keys are numbers for speed, because a service may have thousands of instances.
 */
function instanceKey(row: InstanceRowReader, type: number): string | number {
  const { v4, family, port } = row
  if (v4 >= 0 && type === TYPE.SRV) return withPort(v4, port)
  if (v4 >= 0) return (type === TYPE.AAAA ? row.ipv6 : undefined) ?? v4
  const { host } = row
  if (family === ROW_FAMILY.V6) return type === TYPE.SRV ? `${port} ${ipLabel(host)}` : host
  const name = host.toLowerCase().replace(/\.?$/, '.')
  return type === TYPE.SRV ? `${port} ${name}` : name
}

/**
 * Returns the keys, in the format of `instanceKey`, of the instances that an answer record may
 * refer to. An SRV record has two: one for its target as a hostname, and one for the target's first
 * label as an address such as `10-0-0-6`.
 */
function recordKeys({ type, data }: FormattedRecord): readonly (string | number)[] {
  if (type !== TYPE.SRV) return [parseIPv4(data) ?? data]
  const [, , port = '', target = ''] = data.toLowerCase().split(' ')
  const [label = ''] = target.split('.')
  const v4 = parseIPv4(label.replaceAll('-', '.'))
  return [`${port} ${target}`, v4 === undefined ? `${port} ${label}` : withPort(v4, Number(port))]
}

function withPort(v4: number, port: number): number {
  return port * 2 ** 32 + v4
}

/**
 * Returns why a response has no answer records. Returns undefined if there are answers, if
 * per-instance reasons already explain the result, or if the name does not exist.
 */
function findReason(input: HintInput): Reason | undefined {
  const { location, rcode, ede, hasAnswers, hasInstances } = input
  if (rcode === RCODE.SERVFAIL) return reasonOfError(ede)
  if (hasAnswers || hasInstances) return undefined
  if (location.kind === 'parent') return because('only_subdomains')
  if (location.kind === 'delegated') return because('delegated', location.zone)
  return location.types.length === 0 ? undefined : because('other_types', location.types.join(', '))
}
