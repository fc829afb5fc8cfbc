import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseName } from '../../../src/core/dns/name.ts'
import { readZone } from '../../../src/core/dns/zone-file/read-zone.ts'
import { formatZoneError, type ZoneRecord } from '../../../src/core/dns/zone-file/diagnostics.ts'
import { InProcessCairn, compare, ComparisonResults } from './compare.ts'
import { makeZones, type TestZone } from './make-zones.ts'
import { makeNames, TYPES, type DiffQuery } from './queries.ts'
import { startKnot, startNsd } from './servers.ts'
import { writeZone } from './sign.ts'

export interface ComparisonOptions {
  /** Number of hosts in the largest zone. */
  readonly hosts: number
  /** Number of names to query across all zones. Each name is queried with every type. */
  readonly names: number
  readonly seed: number
}

/** Number of queries per batch, which bounds memory use. */
const BATCH = 20_000

export async function runComparison(options: ComparisonOptions): Promise<ComparisonResults> {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-diff-'))
  try {
    const zones = makeZones(options.hosts)
    const files = zones.map((zone) => ({ apex: zone.apex, path: writeZone(zone, dir) }))
    const cairn = new InProcessCairn()
    const loaded = files.map(({ apex, path }) => load(cairn, apex, path))
    await using knot = await startKnot(dir, files)
    await using nsd = await startNsd(dir, files)
    const findings = new ComparisonResults()
    const questions = zones.flatMap((zone, i) =>
      Array.from(makeQuestions(zone, loaded[i] ?? [], options, zones.length)),
    )
    for (let at = 0; at < questions.length; at += BATCH) {
      const batch = questions.slice(at, at + BATCH)
      await compare(cairn, knot, batch, findings)
      await compare(cairn, nsd, batch, findings)
    }
    return findings
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

function load(cairn: InProcessCairn, apex: string, path: string): readonly ZoneRecord[] {
  const { records, errors } = readZone(readFileSync(path, 'utf8'), path, parseName(apex))
  if (errors.length > 0) throw new Error(errors.map(formatZoneError).join('\n'))
  cairn.load(apex, records)
  return records
}

function* makeQuestions(
  zone: TestZone,
  records: readonly ZoneRecord[],
  { names, seed }: ComparisonOptions,
  zones: number,
): Iterable<DiffQuery> {
  let i = 0
  for (const name of makeNames(records, Math.ceil(names / zones), seed)) {
    // In signed zones, one name in four is queried without the DO bit.
    const wantsDnssec = zone.signing !== 'none' && i++ % 4 !== 0
    for (const type of TYPES.keys()) yield { name, type, wantsDnssec }
  }
}
