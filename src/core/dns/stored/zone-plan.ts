/** Decides the entries of stored zones. */
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { TYPE } from '../protocol.ts'
import { isNewerSerial } from '../transfer/serial.ts'
import { nextSerial, type RecordDraft } from './draft.ts'
import { serialIn, withSerial, type RecordSet, type ZoneEntry } from './storage-format.ts'
import { findNameSource, type OtherZones } from './name-source.ts'
import { isComplete } from './record-tree.ts'
import { checkSets, describeHiding } from './rules.ts'
import { DEFAULT_RECORD_TTL } from './values.ts'

/** The table has 1,023 zone numbers, which zone files share. */
const ZONES_MAX = 500
/** The number of names that a refusal lists. */
const LISTED_MAX = 10

export interface ZoneContext {
  readonly others: OtherZones
  /** The name at which each member gives its own address, as the MNAME of a generated SOA. */
  readonly primary: string
  /** The names of the members. */
  readonly servers: readonly string[]
  /** How long resolvers may cache a denial from a zone with a generated SOA, in seconds. */
  readonly negativeTtl: number
  /** Unix time. As a first serial, it lets secondaries follow a zone that is created again. */
  readonly seconds: number
  readonly findFileSerial: (apex: string) => number | undefined
}

export interface ZoneFields {
  /** The whole value of the SOA. Its serial counts only if it is higher than the zone's. */
  readonly soa?: string | undefined
  readonly ttl?: number | undefined
  /** Replaces the serial, even with a lower one. */
  readonly serial?: number | undefined
}

/** Creates or changes a zone in the draft. */
export function putZone(
  draft: RecordDraft,
  apex: string,
  fields: ZoneFields,
  context: ZoneContext,
): void {
  const before = draft.zoneAt(apex)
  const { primary, servers, negativeTtl } = context
  if (before === undefined) checkNewZone(draft, apex, context)
  const mailbox = apex.length > 200 ? 'hostmaster.' : `hostmaster.${apex}`
  const generated = `${primary} ${mailbox} 0 3600 600 1209600 ${negativeTtl}`
  const soa = withSerial(fields.soa ?? before?.soa ?? generated, 0)
  const ttl = fields.ttl ?? before?.ttl ?? DEFAULT_RECORD_TTL
  const isSame = isComplete(before) && before.soa === soa && before.ttl === ttl
  const given = fields.soa === undefined ? undefined : serialIn(fields.soa)
  const serial = fields.serial ?? chooseSerial(before, isSame, given, context.findFileSerial(apex))
  const zone = { ...before, serial: serial ?? context.seconds >>> 0, soa, ttl, servers }
  if (isSame && zone.serial === before.serial) return
  draft.putZone(apex, { ...zone, pendingSince: undefined })
  checkSets(draft, apex)
}

/** Returns undefined for a new zone whose serial nothing determines. */
function chooseSerial(
  before: ZoneEntry | undefined,
  isSame: boolean,
  given: number | undefined,
  ofFile: number | undefined,
): number | undefined {
  const own = isComplete(before) && !isSame ? nextSerial(before.serial) : before?.serial
  const candidates = [own, given, ofFile === undefined ? undefined : nextSerial(ofFile)]
  return candidates.reduce((newest, serial) =>
    newest === undefined || (serial !== undefined && isNewerSerial(serial, newest))
      ? serial
      : newest,
  )
}

function checkNewZone(draft: RecordDraft, apex: string, { others }: ZoneContext): void {
  const source = findNameSource(apex, new Set([apex]), others)
  if (source.kind === 'generated') {
    const obstacle = describeHiding(apex, source)
    throw invalid(obstacle.message, obstacle)
  }
  if (draft.tree.zones.size + draft.zones.size >= ZONES_MAX) {
    const message = `the limit of ${ZONES_MAX} stored zones has been reached`
    throw new CairnError('too_large', message, { reason: 'limit', values: [ZONES_MAX] })
  }
}

/**
 * Throws if the draft of a zone's deletion removes any records but the zone's own name servers. A
 * zone adopts the records that existed before it, so deleting it does not simply undo adding it.
 */
export function checkHasNoRecords(draft: RecordDraft, apex: string): void {
  const names = draft.names
    .entries()
    .filter(([name, { before }]) => name !== apex || before?.sets.some(isOtherThanNs) === true)
    .map(([name]) => name)
    .toArray()
  if (names.length === 0) return
  const more = names.length > LISTED_MAX ? ` and ${names.length - LISTED_MAX} more` : ''
  const message = `the zone ${apex} has records: ${names.slice(0, LISTED_MAX).join(', ')}${more}`
  throw new CairnError('conflict', message, { reason: 'zone_has_records', values: [apex] })
}

function isOtherThanNs({ type }: RecordSet): boolean {
  return type !== TYPE.NS
}

/**
 * Brings a zone up to date with the member's surroundings: the generated NS records name the
 * current members, and the serial is above that of a file which the zone will replace.
 */
export function refreshZone(draft: RecordDraft, apex: string, context: ZoneContext): void {
  const zone = draft.zoneAt(apex)
  if (!isComplete(zone)) return
  const { servers } = context
  const ofFile = context.findFileSerial(apex)
  const isBehind = ofFile !== undefined && !isNewerSerial(zone.serial, ofFile)
  if (!isBehind && zone.servers.join() === servers.join()) return
  // A jump tells the members without the file that a serial has had two meanings.
  const serial = nextSerial(ofFile === zone.serial ? nextSerial(ofFile) : zone.serial, ofFile)
  draft.putZone(apex, { ...zone, servers, serial })
}
