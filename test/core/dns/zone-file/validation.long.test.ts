import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { formatName, parseName } from '../../../../src/core/dns/name.ts'
import { typeName } from '../../../../src/core/dns/rdata/type-names.ts'
import { formatRdata } from '../../../../src/core/dns/rdata/rdata.ts'
import { readZone } from '../../../../src/core/dns/zone-file/read-zone.ts'
import type { ZoneReadResult } from '../../../../src/core/dns/zone-file/diagnostics.ts'
import { BAD, DIFFERING, GOOD, HEAD, PARSED_DIFFERENTLY, WARNED } from './validation-cases.ts'

const directory = mkdtempSync(join(tmpdir(), 'cairn-verdicts-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** The external checkers and the arguments that precede the file name. */
const PROGRAMS = [
  ['bind', 'named-checkzone', ['-i', 'local', '-D', '-s', 'full', '-o', '-', 'z.test']],
  ['knot', 'kzonecheck', ['-o', 'z.test']],
  ['ldns', 'ldns-read-zone', []],
] as const

function read(text: string): ZoneReadResult {
  return readZone(`${HEAD}${text}\n`, 'z', parseName('z.test.'))
}

function linesOf({ records }: ZoneReadResult): readonly string[] {
  return records
    .map(
      ({ owner, ttl, type, rdata }) =>
        `${formatName(owner)} ${ttl} ${typeName(type)} ${formatRdata(type, rdata)}`,
    )
    .toSorted()
}

describe('the zone parser', () => {
  test.each(GOOD)('accepts %j', (text) => {
    expect(read(text)).toMatchObject({ errors: [], warnings: [] })
  })

  test.each(WARNED)('warns about %j', (text) => {
    const { errors, warnings } = read(text)
    expect([errors.length, warnings.length]).toEqual([0, 1])
  })

  test.each(BAD)('rejects %j', (text) => {
    expect(read(text).errors.length).toBeGreaterThan(0)
  })
})

interface CheckResult {
  readonly isGood: boolean
  /** The parsed zone, if the program prints it. */
  readonly printed: string
}

/** Shell script that runs a checker on each file. The file names follow the command, after `--`. */
const CHECK_SCRIPT = `
  ask=""; while [ "$1" != -- ]; do ask="$ask $1"; shift; done; shift
  for file; do $ask "$file" >"$file.out" 2>/dev/null; echo $?; done`

/**
 * Runs a checker on all texts. One shell runs every check, because spawning from this process is
 * much more expensive.
 */
function checkAll(command: readonly string[], texts: readonly string[]): readonly CheckResult[] {
  const cwd = mkdtempSync(join(directory, 'asked-'))
  const files = texts.map((_, n) => `${n}.zone`)
  for (const [n, text] of texts.entries()) {
    writeFileSync(join(cwd, `${n}.zone`), `${HEAD}${text}\n`)
  }
  const shell = ['-c', CHECK_SCRIPT, 'sh', ...command, '--', ...files]
  const { stdout } = spawnSync('sh', shell, { cwd, encoding: 'utf8' })
  const statuses = stdout.trim().split('\n')
  expect(statuses.length).toBe(texts.length)
  return files.map((file, n) => ({
    isGood: statuses[n] === '0',
    printed: readFileSync(join(cwd, `${file}.out`), 'utf8'),
  }))
}

describe.each(PROGRAMS)('%s', (name, program, args) => {
  const isInstalled = spawnSync(program, ['-v']).error === undefined
  if (!isInstalled) console.warn(`${program} is not installed: the comparison with it is skipped`)
  const differing = new Set(DIFFERING.flatMap(([who, , texts]) => (who === name ? texts : [])))
  const texts = [...GOOD, ...WARNED, ...BAD]
  let results: readonly CheckResult[] = []
  beforeAll(() => {
    if (isInstalled) results = checkAll([program, ...args], texts)
  })

  test.skipIf(!isInstalled)('agrees, except for the listed cases', () => {
    const wrong = texts.filter((text, n) => {
      const isSame = results[n]?.isGood !== BAD.includes(text)
      return isSame === differing.has(text)
    })
    expect(wrong).toEqual([])
  })

  // kzonecheck does not print the parsed zone.
  test.skipIf(!isInstalled || name === 'knot')('reads the same records, except as listed', () => {
    const otherwise = PARSED_DIFFERENTLY.flatMap(([who, text]) => (who === name ? [text] : []))
    const found = GOOD.filter((text, n) => {
      if (differing.has(text)) return false
      const theirs = linesOf(readZone(results[n]?.printed ?? '', name, parseName('z.test.')))
      return theirs.join('\n') !== linesOf(read(text)).join('\n')
    })
    expect(found).toEqual(otherwise)
  })
})
