import type { ChangeWarning } from '../../core/dns/stored/change-warning.ts'
import type { RecordDraft } from '../../core/dns/stored/draft.ts'
import { listSuffixes } from '../../core/dns/stored/names.ts'
import type { SecondarySerial } from '../../core/dns/transfer/secondary-serial.ts'

/** Warns of a deleted zone that a secondary may serve, and of a new zone inside such a zone. */
export function warnOfTransfers(
  { zones }: RecordDraft,
  secondaries: readonly SecondarySerial[] = [],
): readonly ChangeWarning[] {
  const transferred = new Set(
    secondaries.filter(({ state }) => state !== 'absent').map(({ zone }) => zone),
  )
  return [...zones].flatMap(([name, { before, after }]) => {
    const zone = listSuffixes(name).find((apex) => transferred.has(apex))
    const isLeaving = zone === name ? after === undefined : before === undefined
    if (zone === undefined || !isLeaving) return []
    const message =
      zone === name
        ? `a secondary that has ${name} serves it until it expires; remove the zone there too`
        : `the names of ${name} leave the transfers of ${zone}; add the new zone to its secondaries`
    return { code: 'leaves_transfer', name, others: [zone], message } as const
  })
}
