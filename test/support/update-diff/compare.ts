import assert from 'node:assert/strict'
import { DIFFERENCES, type Outcome, type Step } from './differences.ts'
import { UpdateGenerator } from './generator.ts'
import { formatRecord, type Update } from './messages.ts'
import type { PrimaryClient } from './primary.ts'
import {
  isSameZone,
  planRepair,
  serialOf,
  soaOf,
  subtract,
  withZoneSerial,
  type Zone,
} from './zone.ts'

export interface Comparison {
  /** A description of each difference that is not intended. */
  readonly faults: readonly string[]
  /** How often both servers agreed on each response code, and changed the zone. */
  readonly agreed: ReadonlyMap<string, number>
  /** How often each intended difference occurred. */
  readonly intended: ReadonlyMap<string, number>
}

interface Primaries {
  readonly cairn: PrimaryClient
  readonly bind: PrimaryClient
}

/**
 * Sends the same random updates to both servers, and compares the response and the zone, with its
 * serial, after each. After a difference, both zones are reset to their last common content.
 */
export async function compareUpdates(
  primaries: Primaries,
  seed: number,
  count: number,
): Promise<Comparison> {
  const generator = new UpdateGenerator(seed)
  const faults: string[] = []
  const agreed = new Map<string, number>()
  const intended = new Map<string, number>()
  let [cairnBefore, before] = await transferBoth(primaries)
  for (let index = 0; index < count; index++) {
    const update = generator.next(before)
    const [cairn, bind] = await Promise.all([
      apply(primaries.cairn, update, index % 2 === 0),
      apply(primaries.bind, update, index % 2 === 0),
    ])
    const step = { update, before, cairnBefore, cairn, bind }
    const isSameContent = isSameZone(cairn.zone, bind.zone)
    if (isSameContent && cairn.rcode === bind.rcode && (cairn.isSigned || !bind.isSigned)) {
      increment(agreed, isSameZone(before, bind.zone) ? bind.rcode : 'changed')
    } else {
      const difference = DIFFERENCES.find(({ explains }) => explains(step))
      if (difference === undefined) faults.push(`seed ${seed}, update ${index}\n${describe(step)}`)
      else increment(intended, difference.name)
    }
    if (!isSameContent) await reset(primaries, step)
    ;[cairnBefore, before] = isSameContent ? [cairn.zone, bind.zone] : await transferBoth(primaries)
  }
  return { faults, agreed, intended }
}

async function apply(primary: PrimaryClient, update: Update, prefersUdp = false): Promise<Outcome> {
  const { rcode, isSigned } = await primary.update(update, prefersUdp)
  return { rcode, isSigned, zone: await primary.transfer() }
}

async function reset(primaries: Primaries, step: Step): Promise<void> {
  const target = (serial: number): Zone => withZoneSerial(step.before, serial)
  // A serial rises by less than 2³¹ at a time (RFC 1982), so the goal may be three steps away.
  const goal = (serialOf(soaOf(step.before)) + 3) >>> 0 || 1
  for (const name of ['cairn', 'bind'] as const) {
    let { zone } = step[name]
    for (let steps = 0; !isSameZone(zone, target(goal)); steps++) {
      const state = `${name} has ${JSON.stringify(formatChanges(target(goal), zone))}`
      assert(steps < 4, `cannot reset the zone: ${state}, after\n${describe(step)}`)
      const serial = serialOf(soaOf(zone))
      const rise = Math.min((goal - serial) >>> 0 || 2 ** 32, 2 ** 31 - 9)
      ;({ zone } = await apply(primaries[name], planRepair(zone, target(serial + rise))))
    }
  }
}

async function transferBoth({ cairn, bind }: Primaries): Promise<readonly [Zone, Zone]> {
  const zones = await Promise.all([cairn.transfer(), bind.transfer()])
  assert(isSameZone(...zones), 'the zones differ before an update')
  return zones
}

function increment(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1)
}

function describe({ update, before, cairn, bind }: Step): string {
  const names = new Set([...update.prerequisites, ...update.changes].map(lowerNameOf))
  const outcomes = Object.entries({ cairn, bind }).flatMap(([name, { rcode, isSigned, zone }]) =>
    [`${name}: ${rcode}${isSigned ? '' : ', unsigned'}`].concat(formatChanges(before, zone)),
  )
  return [
    ...before.filter((it) => names.has(lowerNameOf(it))).map((it) => `has ${formatRecord(it)}`),
    ...update.zones.map(({ name, type }) => `zone ${name} ${type}`),
    ...update.prerequisites.map((record) => `prerequisite ${formatRecord(record)}`),
    ...update.changes.map((record) => `change ${formatRecord(record)}`),
    ...outcomes,
  ].join('\n')
}

function lowerNameOf({ name }: { readonly name: string }): string {
  return name.toLowerCase()
}

function formatChanges(before: Zone, after: Zone): readonly string[] {
  return [
    ...subtract(before, after).map((record) => `  - ${formatRecord(record)}`),
    ...subtract(after, before).map((record) => `  + ${formatRecord(record)}`),
  ]
}
