import type { Rng } from '../../../kernel/rng.ts'
import type { RrlPolicy } from '../rrl/rrl-policy.ts'
import { RRL_ACTION } from '../rrl/rate-limiter.ts'
import { COOKIE_STATUS } from '../cookie/cookies.ts'
import { latin1 } from '../name.ts'
import { CLASS, EDE, OPCODE, RCODE, TYPE } from '../protocol.ts'
import type { EmptyAnswers } from '../table/empty-answers.ts'
import { isStale, type TableMemory } from '../table/memory.ts'
import type { ForwardedDomains } from '../forward/forwarded-domains.ts'
import type { ForwardedNames } from '../forward/forwarded-names.ts'
import { LocalZones } from '../forward/local-zones.ts'
import { writeServfailReason } from '../why-record/servfail-reason.ts'
import { mayTransfer, type TransferAccess } from '../transfer/access.ts'
import type { TransferLimits } from '../transfer/limits.ts'
import { judgeSecondary, type SecondaryRequest } from '../transfer/secondary-requests.ts'
import { findTsigKey, isStoredKey, readTsig, TSIG_ERROR } from '../transfer/tsig.ts'
import { TsigGuard, type WallSeconds } from '../transfer/tsig-guard.ts'
import type { UpdateGate } from '../update/update-gate.ts'
import { ChaosAnswer } from './chaos.ts'
import { ViewMatcher, type Visibility } from '../locality/views.ts'
import { ClientSubnet } from '../locality/client-subnet.ts'
import { DnsClient } from '../message/client.ts'
import { SelectionContext, type SelectionSettings } from './selection-context.ts'
import { LOOKUP_RESULT, NameLookup } from './lookup.ts'
import { MessageWriter } from '../message/message-writer.ts'
import { NodeAnswer } from './node-answer.ts'
import { OptWriter } from './opt.ts'
import { DnsQuery, PARSE_RESULT } from '../message/query.ts'
import { Resolver } from './resolver.ts'
import type { NameAliases } from './name-variants.ts'
import { withoutUpstreamError } from '../forward/upstream-error.ts'
import { TRY_AGAIN } from '../update/outcome.ts'
import { LookupRecorder } from '../callers/lookup-recorder.ts'
import type { CallerTable } from '../callers/caller-table.ts'

export interface ResponderSettings extends SelectionSettings {
  /** Maximum size of a UDP response in bytes (512 … 4096), also advertised in EDNS. */
  readonly udpSize: number
  readonly nsid: Uint8Array
  readonly version: string
  readonly host: string
  /** Idle timeout of connections, in units of 100 ms (RFC 7828). */
  readonly tcpKeepalive: number
  readonly nameAliases: NameAliases
  readonly forwardedDomains?: ForwardedDomains
  /**
   * Says which clients see which names. Its views must have the numbers that the zone table uses.
   * If absent, all clients see all names.
   */
  readonly visibility?: Visibility
  /** Receives each client that is refused an existing service because it is not nearby. */
  readonly onServiceWithheld?: ((client: DnsClient) => void) | undefined
  /** TSIG keys and zone transfer permissions. If absent, no transfers are allowed. */
  readonly transfer?: {
    readonly access: TransferAccess
    readonly now: WallSeconds
    readonly limits?: TransferLimits
    readonly onSecondary?: (request: SecondaryRequest) => void
  }
  /** Has the stored zones and their keys. If absent, dynamic updates get NOTIMP. */
  readonly updates?: UpdateGate
  /** DNS cookie and response rate limiting policy. If absent, all clients are trusted. */
  readonly rrl?: RrlPolicy
  /** Tells whom `rrl` would exempt, for a simulation, which must not be limited. */
  readonly isRateExempt?: (client: DnsClient) => boolean
  /** Receives each client whose answer from an existing name the rate limit has withheld. */
  readonly onRateLimited?: ((client: DnsClient) => void) | undefined
  /**
   * True to end a chain at the CNAME of a service, so that `selection` and `lookup` still describe
   * that service afterwards.
   */
  readonly stopsAtServices?: boolean
  /** Returns the process's monotonic time in ms. If absent, roles in the table never expire. */
  readonly monotonicNow?: () => number
  /** Receives the service names that are queried in vain. Absent unless real clients are served. */
  readonly emptyAnswers?: EmptyAnswers | undefined
  /** Receives the lookups of local names. Absent unless real clients are served. */
  readonly callers?: Pick<CallerTable, 'record' | 'recordType'> | undefined
}

/**
 * Returned by `respond` instead of a response length if the query is a permitted zone transfer. The
 * caller must then perform the transfer.
 */
export const TRANSFER = -1
/** Returned instead of a response length when rate limiting drops the query. */
export const LIMITED = -2
/** Returned for a dynamic update that the `UpdateGate` has passed to the main thread. */
export const UPDATE = -4
/** Returned for an update that gets no response, so that its client sends it again. */
export const WITHHELD = -5

/**
 * DNS header flag bits. Responses set QR and copy RD from the query; the rest are set as needed.
 */
const QR = 0x8000
const AA = 0x0400
const TC = 0x0200
const RD = 0x0100
const RA = 0x0080
const AD = 0x0020
const CD = 0x0010
const OPCODE_BITS = 0x7800
const HEADER_BYTES = 12
const UDP_MAX_WITHOUT_EDNS = 512
const TCP_MAX = 65_535

/**
 * The general DNS query handler: `respond` parses any query and writes the response. It is the
 * reference implementation, and the optimized `FastPath` must produce identical bytes. One instance
 * per thread. After construction it allocates only for rare non-canonical service names.
 */
export class Responder {
  readonly client: DnsClient = new DnsClient()
  readonly query: DnsQuery = new DnsQuery()
  /** Full extended rcode of the last response, for the server's metrics. */
  rcode = 0
  /** The `EDE` code that explains the last response. */
  ede: number = EDE.NONE
  /** True if the last response included unhealthy instances because too few were healthy. */
  isFailOpen = false
  /** True if rate limiting replaced the last response with an empty, truncated one (RRL slip). */
  isSlipped = false
  /** Set by the caller while it repeats an update whose outcome has arrived. */
  updateRcode: number | undefined
  readonly updates: UpdateGate | undefined
  readonly message: MessageWriter
  /**
   * Chooses the instances for answers about a service, and keeps the details of the last choice for
   * diagnostics.
   */
  readonly selection: SelectionContext
  /** Verifies TSIG-signed queries and signs their responses (RFC 8945). */
  readonly tsig: TsigGuard
  readonly rrl: RrlPolicy | undefined
  /** Finds out what the client may see. */
  readonly views: ViewMatcher
  /** Lookup state for the final name of the last response, after following CNAMEs. */
  readonly lookup: NameLookup
  #isTransfer = false
  readonly #rrlResponse = { rcode: 0, answers: 0, length: 0, isExactName: true, zone: 0 }
  readonly #table: DataView
  readonly #access: TransferAccess
  readonly #settings: ResponderSettings
  readonly #opt: OptWriter
  readonly #chaos: ChaosAnswer
  readonly #resolver: Resolver
  readonly #forwarded: ForwardedNames | undefined

  /**
   * `output` is the buffer for responses. It needs up to 65,535 bytes after the `start` offset
   * passed to `respond`. `forwarded` answers names outside the local zones. Without it, queries for
   * such names are refused.
   */
  constructor(
    memory: TableMemory,
    settings: ResponderSettings,
    rng: Rng,
    output: Uint8Array,
    forwarded?: ForwardedNames,
  ) {
    this.#settings = settings
    this.#table = memory.view
    this.#forwarded = forwarded
    const { access, now } = settings.transfer ?? { access: NO_TRANSFER_ACCESS, now: () => 0 }
    this.#access = access
    const updates = (this.updates = settings.updates)
    // The setting wins a clash of names.
    this.tsig = new TsigGuard(
      (name) => findTsigKey(access.keys, name) ?? updates?.findKey(name),
      now,
    )
    this.rrl = settings.rrl
    this.message = new MessageWriter(output)
    const { message, client, query } = this
    const subnet = new ClientSubnet(settings.ecsTrusted ?? [])
    this.views = new ViewMatcher(settings.visibility, client, subnet)
    const { emptyAnswers } = settings
    const onEmptyAnswer = emptyAnswers && ((hash: number) => emptyAnswers.record(hash, client))
    const lookup = new NameLookup(memory, settings.nameAliases, this.views, onEmptyAnswer)
    this.lookup = lookup
    const { selectors } = lookup
    const deps = { table: memory.view, message, client, subnet, query, selectors }
    this.selection = new SelectionContext(deps, settings, rng)
    this.#opt = new OptWriter({
      udpSize: settings.udpSize,
      nsid: settings.nsid,
      keepalive: settings.tcpKeepalive,
      cookies: settings.rrl?.cookies,
      subnet,
    })
    this.#chaos = new ChaosAnswer(settings.version, settings.host)
    const nodes = new NodeAnswer(memory.view, message, lookup)
    const { services } = this.selection
    const { view: table } = memory
    const { stopsAtServices = false } = settings
    this.#resolver = new Resolver({
      table,
      message,
      lookup,
      nodes,
      services,
      forwarded,
      forwardedDomains: settings.forwardedDomains,
      localZones: new LocalZones(memory),
      stopsAtServices,
      monotonicNow: settings.monotonicNow,
      lookups: settings.callers && new LookupRecorder(settings.callers, table, client),
      onServiceWithheld: () => settings.onServiceWithheld?.(client),
    })
  }

  /**
   * Answers the query in `packet[base, base + length)` and writes the response to the output buffer
   * at `start`. The caller must first update `client` and any `ForwardedNames` passed to the
   * constructor. Returns the response length, 0 for no response, `TRANSFER`, `UPDATE`, `WITHHELD`
   * or `LIMITED`. The response is incomplete if `ForwardedNames.pending` is set afterwards.
   */
  respond(packet: DataView, base: number, length: number, start: number): number {
    const { query, message, tsig } = this
    this.#forwarded?.begin()
    let verdict = query.parse(packet, base, length)
    if (verdict === PARSE_RESULT.DROP) return 0
    this.#isTransfer = false
    tsig.reset()
    this.selection.reset()
    const isUpdate = query.opcode === OPCODE.UPDATE
    if (isUpdate) verdict = this.#parseUpdate(packet, base, length)
    if (verdict === PARSE_RESULT.OK && query.tsigAt > 0)
      verdict = this.#verifyTsig(packet, base, length)
    const isWellFormed = verdict === PARSE_RESULT.OK || tsig.error !== TSIG_ERROR.NONE
    // A client of updates may run on the host of a secondary.
    const isOfUpdates = isUpdate || (tsig.namedKey !== undefined && isStoredKey(tsig.namedKey))
    if (isWellFormed && !isOfUpdates) this.#reportSecondary()
    if (verdict === PARSE_RESULT.OK && !this.#readSubnet(packet)) verdict = PARSE_RESULT.FORMERR_OPT
    this.isSlipped = false
    this.#resolver.qnameResult = LOOKUP_RESULT.NAME
    this.#resolver.isForwarded = false
    const isAdmitted = this.rrl?.admit(query, this.client) ?? true
    message.begin(start, this.#sizeLimit() - tsig.reserved)
    message.isMinimal = this.rrl?.isTrusted === false
    message.at = HEADER_BYTES
    message.copy(packet, base + HEADER_BYTES, query.questionEnd - HEADER_BYTES)
    if (isWellFormed && isUpdate) {
      const bytes = new Uint8Array(packet.buffer, packet.byteOffset + base, length)
      const rcode = this.updateRcode ?? this.updates?.admit(this, bytes)
      if (rcode === undefined) return UPDATE
      if (rcode === TRY_AGAIN && !this.client.isTcp) return WITHHELD
      this.#answerUpdate(rcode === TRY_AGAIN ? RCODE.SERVFAIL : rcode)
    } else if (verdict !== PARSE_RESULT.OK) this.#reject(verdict)
    else if (!isAdmitted) this.#finish(RCODE.BADCOOKIE, false, EDE.NONE)
    else {
      const limit = this.rrl?.precheck(query, this.client) ?? RRL_ACTION.SEND
      if (limit !== RRL_ACTION.SEND) return this.#dropOrSlip(limit, start, true)
      this.#answer()
    }
    if (this.#isTransfer) return TRANSFER
    // The response is incomplete. It is rate limited when it is finally sent.
    if (this.#forwarded?.pending !== undefined) return message.at
    const limit = message.isMinimal ? this.#chargeRateLimit() : RRL_ACTION.SEND
    if (limit !== RRL_ACTION.SEND)
      return this.#dropOrSlip(limit, start, this.rcode === RCODE.NOERROR)
    tsig.sign(message)
    return message.at
  }

  /** Returns a `PARSE_RESULT`. Only an update with a stored zone or key is parsed in full. */
  #parseUpdate(packet: DataView, base: number, length: number): number {
    const { query, updates } = this
    const verdict = query.parseUpdate(packet, base, length)
    if (updates?.hasZone(query) === true) return verdict
    const bytes = new Uint8Array(packet.buffer, packet.byteOffset + base, length)
    const isSigned = verdict === PARSE_RESULT.OK && query.tsigAt > 0
    const name = isSigned ? readTsig(bytes, query.tsigAt)?.keyName : undefined
    return name && updates?.findKey(name) ? verdict : query.parse(packet, base, length)
  }

  #answerUpdate(rcode: number): void {
    // A response that is shorter than its signed request amplifies nothing.
    if (this.tsig.key !== undefined) this.message.isMinimal = false
    this.#finish(this.tsig.error === TSIG_ERROR.NONE ? rcode : RCODE.NOTAUTH, false, EDE.NONE)
  }

  /**
   * Writes the response to a message that cannot be resolved, such as a malformed query. `verdict`
   * is the `PARSE_RESULT` that gives the reason.
   */
  #reject(verdict: number): void {
    const { opcode } = this.query
    // RFC 7873 §5.4: a query without a question checks whether the cookie is valid.
    if (verdict === PARSE_RESULT.COOKIE_ONLY && this.rrl?.cookie === COOKIE_STATUS.UNKNOWN) {
      this.#finish(RCODE.BADCOOKIE, false, EDE.NONE)
      return
    }
    const isNotify = verdict === PARSE_RESULT.NOTAUTH && opcode === OPCODE.NOTIFY
    const ede = verdict === PARSE_RESULT.NOTIMP ? EDE.NOT_SUPPORTED : EDE.NONE
    const rcode = RCODE_OF[verdict] ?? RCODE.FORMERR
    this.#finish(rcode, false, isNotify ? EDE.NOT_AUTHORITATIVE : ede)
  }

  /** Charges the response to the rate limit of the client's network. Returns an `RRL_ACTION`. */
  #chargeRateLimit(): number {
    const { query, message, client, rrl } = this
    const response = this.#rrlResponse
    response.rcode = this.rcode
    response.length = message.at
    const { qnameResult } = this.#resolver
    // Forwarded names are limited like local ones. Access to recursion is checked elsewhere.
    response.isExactName =
      qnameResult === LOOKUP_RESULT.NAME || qnameResult === LOOKUP_RESULT.NOT_LOCAL
    response.zone = this.#resolver.zone
    return rrl?.charge(query, client, response) ?? RRL_ACTION.SEND
  }

  /** Drops a rate-limited response, or replaces it with an empty, truncated one. */
  #dropOrSlip(limit: number, start: number, nameExists: boolean): number {
    if (nameExists) this.#settings.onRateLimited?.(this.client)
    if (limit === RRL_ACTION.DROP) return LIMITED
    const { query, message, tsig } = this
    this.isSlipped = true
    message.begin(start, this.#sizeLimit() - tsig.reserved)
    message.at = query.questionEnd
    message.isTruncated = true
    this.#finish(RCODE.NOERROR, false, EDE.NONE)
    tsig.sign(message)
    return message.at
  }

  /** Reads the query's EDNS Client Subnet option, if any. Returns false if it is malformed. */
  #readSubnet(packet: DataView): boolean {
    const { ecsAt, ecsSize } = this.query
    return ecsAt < 0 || this.selection.subnet.parse(packet, ecsAt, ecsSize, this.client)
  }

  #verifyTsig(packet: DataView, base: number, length: number): number {
    const bytes = new Uint8Array(packet.buffer, packet.byteOffset + base, length)
    if (!this.tsig.verify(bytes, this.query.tsigAt)) return PARSE_RESULT.FORMERR
    const { error, namedKey } = this.tsig
    if (error === TSIG_ERROR.NONE) return PARSE_RESULT.OK
    // Most clients send a signed query before their first update.
    const isQuery = this.query.opcode === OPCODE.QUERY
    if (isQuery && namedKey !== undefined && isStoredKey(namedKey)) this.updates?.reject(this)
    return PARSE_RESULT.NOTAUTH
  }

  /**
   * Returns the response size limit, minus space for the OPT record. Over UDP the size is at least
   * 512 (RFC 6891 §6.2.3) and at most the advertised size.
   */
  #sizeLimit(): number {
    const { query, client } = this
    const reserved = this.#opt.reserve(query, client)
    if (client.isTcp) return TCP_MAX - reserved
    if (!query.hasOpt) return UDP_MAX_WITHOUT_EDNS
    const size = Math.max(UDP_MAX_WITHOUT_EDNS, Math.min(query.udpSize, this.#settings.udpSize))
    return size - reserved
  }

  #answer(): void {
    const { query, message } = this
    if (query.class === CLASS.CH && this.#chaos.write(message, query)) {
      this.#finish(RCODE.NOERROR, true, EDE.NONE)
    } else if (query.class !== CLASS.IN && query.class !== CLASS.ANY) {
      this.#finish(RCODE.REFUSED, false, EDE.NOT_SUPPORTED)
    } else if (query.type === TYPE.AXFR || query.type === TYPE.IXFR) {
      this.#answerTransfer()
    } else {
      const resolver = this.#resolver
      resolver.answer(query)
      // No server is authoritative for class ANY (RFC 1035 §3.2.5).
      const isAuthoritative = resolver.isAuthoritative && query.class === CLASS.IN
      const rcode = this.#isRecursionUnavailable() ? RCODE.SERVFAIL : resolver.rcode
      const isExplained =
        rcode === RCODE.SERVFAIL &&
        writeServfailReason(message, query, withoutUpstreamError(resolver.ede))
      if (isExplained) this.#finish(RCODE.NOERROR, false, EDE.NONE)
      else this.#finish(rcode, isAuthoritative, resolver.ede)
    }
  }

  /**
   * Returns true if the response should be SERVFAIL instead of REFUSED. This applies when a nearby
   * client that is exempt from rate limiting requests recursion for a name that cannot be
   * forwarded. REFUSED would make a stub resolver abandon its search list before it tries a local
   * zone.
   */
  #isRecursionUnavailable(): boolean {
    const { rcode, ede } = this.#resolver
    if (rcode !== RCODE.REFUSED || ede !== EDE.NOT_AUTHORITATIVE) return false
    const isExempt = this.rrl?.isExempt(this.client) ?? this.#settings.isRateExempt?.(this.client)
    const isLocalClient = this.views.isNearby && isExempt === true
    return (this.query.flags & RD) !== 0 && isLocalClient
  }

  #answerTransfer(): void {
    const { query, client } = this
    const isIxfr = query.type === TYPE.IXFR
    if (!isIxfr && !client.isTcp) {
      // RFC 5936 §4.2: AXFR over UDP is not defined.
      this.#finish(RCODE.NOTIMP, false, EDE.NOT_SUPPORTED)
    } else if (isIxfr && !query.hasSerial) {
      this.#finish(RCODE.FORMERR, false, EDE.NONE)
    } else if (query.class !== CLASS.IN || !this.#mayTransfer()) {
      const { key } = this.tsig
      if (key && isStoredKey(key)) this.updates?.reject(this, 'the key may not transfer this zone')
      this.#finish(RCODE.REFUSED, false, EDE.PROHIBITED)
    } else if (!client.isTcp) {
      this.#answerUdpIxfr()
    } else if (this.#settings.transfer?.limits?.admit(client, this.tsig.seconds) === false) {
      // The secondary keeps its copy and retries later.
      this.#finish(RCODE.SERVFAIL, false, EDE.PROHIBITED)
    } else {
      this.#isTransfer = true
    }
  }

  /** A secondary with a wrong key already fails at its signed query for the serial. */
  #reportSecondary(): void {
    const { type, tsigAt, key, nameLength } = this.query
    if (type !== TYPE.AXFR && type !== TYPE.IXFR && (type !== TYPE.SOA || tsigAt === 0)) return
    const request = judgeSecondary(
      this.#access,
      key.subarray(0, nameLength),
      this.client,
      this.tsig,
    )
    if (request === undefined) return
    // A secondary that also forwards to Cairn signs its ordinary queries, which are answered.
    const isAnswered = type === TYPE.SOA && this.tsig.error === TSIG_ERROR.NONE
    if (isAnswered && request.rejection !== undefined) return
    this.#settings.transfer?.onSecondary?.(request)
  }

  #mayTransfer(): boolean {
    const { query, client, tsig } = this
    const zone = latin1(query.key.subarray(0, query.nameLength))
    return mayTransfer(this.#access, zone, client, tsig.key)
  }

  /**
   * Answers IXFR over UDP with only the SOA. An outdated secondary then retries over TCP (RFC 1995
   * §2).
   */
  #answerUdpIxfr(): void {
    const { query, message } = this
    const resolver = this.#resolver
    const recordsAt = message.at
    query.type = TYPE.SOA
    resolver.answer(query)
    query.type = TYPE.IXFR
    // Discard any pending upstream query: IXFR is never forwarded.
    this.#forwarded?.begin()
    const type = message.answers === 1 ? message.view.getUint16(message.start + recordsAt + 2) : 0
    if (type === TYPE.SOA && resolver.isAuthoritative) {
      this.#finish(RCODE.NOERROR, true, EDE.NONE)
      return
    }
    // The name is not the apex of a local zone.
    message.at = recordsAt
    message.answers = message.authorities = message.additionals = 0
    const isUnknown = resolver.rcode === RCODE.SERVFAIL
    this.#finish(isUnknown ? RCODE.SERVFAIL : RCODE.NOTAUTH, false, resolver.ede)
  }

  #finish(rcode: number, isAuthoritative: boolean, ede: number): void {
    const { query, message, client } = this
    this.rcode = rcode
    this.ede = ede
    this.isFailOpen = ede === EDE.SYNTHESIZED
    this.#rrlResponse.answers = message.answers
    message.limit += this.#opt.reserve(query, client)
    if (query.hasOpt)
      this.#opt.write(message, query, client, rcode, this.#chooseSentEde(isAuthoritative))
    const { view, start } = message
    const flags = QR | (query.flags & (OPCODE_BITS | RD)) | (rcode & 15) | this.#recursionFlags()
    view.setUint16(start, query.id)
    view.setUint16(start + 2, flags | (isAuthoritative ? AA : 0) | (message.isTruncated ? TC : 0))
    view.setUint16(start + 4, query.questionEnd > HEADER_BYTES ? 1 : 0)
    view.setUint16(start + 6, message.answers)
    view.setUint16(start + 8, message.authorities)
    view.setUint16(start + 10, message.additionals)
  }

  #chooseSentEde(isAuthoritative: boolean): number {
    // After a SERVFAIL with an EDE, systemd-resolved ≥ 256 tries no other server, and after "not
    // ready" it retries the same one 24 times, even over TCP. `_why` reports the reason instead.
    if (this.rcode === RCODE.SERVFAIL) return EDE.NONE
    if (this.rcode === RCODE.REFUSED && this.client.isUnnamed) return EDE.UNNAMED_CLIENT
    // Clients act on this mark by asking another member, so it replaces any explanation.
    return isAuthoritative && isStale(this.#table) ? EDE.STALE_ANSWER : this.ede
  }

  /** Returns RA if the client may recurse, plus CD and AD for forwarded answers (RFC 4035 §3.2). */
  #recursionFlags(): number {
    if (this.#forwarded === undefined || !this.#forwarded.isAllowed) return 0
    const { isForwarded, isAuthentic } = this.#resolver
    if (!isForwarded) return RA
    const { flags, wantsDnssec } = this.query
    const wantsAuthentic = wantsDnssec || (flags & AD) !== 0
    return RA | (flags & CD) | (isAuthentic && wantsAuthentic ? AD : 0)
  }
}

const NO_TRANSFER_ACCESS: TransferAccess = { withheld: new Set(), rules: [], keys: [] }

/** Response code for each query parse result, indexed by `PARSE_RESULT`. */
const RCODE_OF: readonly number[] = [
  RCODE.NOERROR,
  RCODE.NOERROR,
  RCODE.FORMERR,
  RCODE.FORMERR,
  RCODE.NOTIMP,
  RCODE.NOTAUTH,
  RCODE.BADVERS,
  RCODE.NOERROR,
]
