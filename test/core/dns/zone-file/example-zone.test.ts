import { fileURLToPath } from 'node:url'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { formatName, parseName } from '../../../../src/core/dns/name.ts'
import { typeName } from '../../../../src/core/dns/rdata/type-names.ts'
import { formatRdata } from '../../../../src/core/dns/rdata/rdata.ts'
import { readZone } from '../../../../src/core/dns/zone-file/read-zone.ts'
import type { ZoneReadResult } from '../../../../src/core/dns/zone-file/diagnostics.ts'

const ZONE = fileURLToPath(new URL('../../../../zones/example.test.zone', import.meta.url))
const READING = readZone(
  readFileSync(ZONE, 'utf8'),
  'example.test.zone',
  parseName('example.test.'),
)
const LINES = linesOf(READING)

/** External zone checkers. A comparison is skipped if its program is not installed. */
const BIND = 'named-checkzone'
const LDNS = 'ldns-read-zone'

function isInstalled(program: string): boolean {
  const isFound = spawnSync(program, ['-v']).error === undefined
  if (!isFound) console.warn(`${program} is not installed: the comparison with it is skipped`)
  return isFound
}

test('the example zone has no errors or warnings', () => {
  expect(READING.errors).toEqual([])
  expect(READING.warnings).toEqual([])
})

test.skipIf(!isInstalled(BIND))('BIND reads the same records', () => {
  const args = ['-q', '-i', 'local', '-D', '-s', 'full', '-o', '-', 'example.test', ZONE]
  const { stdout, status } = spawnSync(BIND, args, { encoding: 'utf8' })
  expect(status).toBe(0)
  expect(normalize(stdout)).toEqual(LINES.toSorted())
})

test.skipIf(!isInstalled(LDNS))('ldns parses our output to the same records', () => {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-zone-'))
  try {
    const file = join(dir, 'written.zone')
    writeFileSync(file, `${LINES.join('\n')}\n`)
    const { stdout, status } = spawnSync(LDNS, [file], { encoding: 'utf8' })
    expect(status).toBe(0)
    expect(normalize(stdout)).toEqual(LINES.toSorted())
  } finally {
    rmSync(dir, { recursive: true })
  }
})

function linesOf({ records }: ZoneReadResult): readonly string[] {
  return records.map(
    ({ owner, ttl, type, rdata }) =>
      `${formatName(owner)} ${ttl} IN ${typeName(type)} ${formatRdata(type, rdata)}`,
  )
}

/**
 * Normalizes the zone output of another program (quotes, spaces, case) to sorted lines in Cairn's
 * format.
 */
function normalize(text: string): readonly string[] {
  const reading = readZone(text, 'theirs', parseName('example.test.'))
  expect(reading.errors).toEqual([])
  return linesOf(reading).toSorted()
}
