import { serverFault, type ServerFault } from '../../core/problems/server-faults.ts'
import type { SecondaryRequest } from '../../core/dns/transfer/secondary-requests.ts'
import type { StuckZone } from '../../core/dns/transfer/zones.ts'
import type { SignatureExpiry } from '../../core/dns/zone-file/signature-expiry.ts'
import { formatIsoTime } from '../../core/notify/message-text.ts'
import type { SecondarySerial } from '../../core/dns/transfer/secondary-serial.ts'
import { nextSerial } from '../../core/dns/stored/draft.ts'

/** Maximum number of zones that are reported for one cause. */
const ZONES_MAX = 20

/** What may keep secondaries and validating resolvers from using the zones that are served. */
export interface ZoneDelivery {
  readonly signatures: ReadonlyMap<string, SignatureExpiry>
  readonly stuckZones: readonly StuckZone[]
  readonly rejections: readonly SecondaryRequest[]
  readonly secondaries: readonly SecondarySerial[]
}

export function* findZoneFaults(facts: ZoneDelivery, wall: number): Iterable<ServerFault> {
  yield* findSignatureFaults(facts.signatures, wall)
  for (const { zone, serial } of facts.stuckZones.slice(0, ZONES_MAX))
    yield serverFault('zone_serial_unchanged', zone, String(serial))
  for (const { secondary, zone, rejection } of facts.rejections)
    yield serverFault('secondary_rejected', secondary, `${zone} (${rejection})`)
  const differing = Map.groupBy(
    facts.secondaries.filter(({ isLasting }) => isLasting),
    ({ zone }) => zone,
  )
  for (const [zone, all] of differing.entries().take(ZONES_MAX)) yield toSerialFault(zone, all)
}

function toSerialFault(zone: string, all: readonly SecondarySerial[]): ServerFault {
  const own = all[0]?.ownSerial ?? 0
  const serials = all.map(describeSerial)
  const fault = serverFault('secondary_differs', zone, [...serials, `${own} at Cairn`].join(', '))
  const neededSerial = nextSerial(own, ...all.map(({ serial }) => serial))
  return neededSerial === nextSerial(own) ? fault : { ...fault, neededSerial }
}

function describeSerial({ secondary, state, serial, ownSerial }: SecondarySerial): string {
  // A secondary whose copy has expired may fall silent afterwards, with Cairn's serial as its last.
  const hasCopy = state !== 'failing' && serial !== undefined && serial !== ownSerial
  return hasCopy ? `${serial} at ${secondary}` : `missing at ${secondary} (no usable copy)`
}

export function findSignatureFaults(
  signatures: ZoneDelivery['signatures'],
  wall: number,
): readonly ServerFault[] {
  return [...signatures]
    .filter(([, { warnAt }]) => warnAt <= wall)
    .toSorted(([, a], [, b]) => a.expiresAt - b.expiresAt)
    .slice(0, ZONES_MAX)
    .map(([zone, { expiresAt }]) => {
      const code = expiresAt < wall ? 'signatures_expired' : 'signatures_expiring'
      return serverFault(code, zone, formatIsoTime(expiresAt))
    })
}
