import { basename } from 'node:path'
import { GENERIC_NAMES, PURE, REAL_TIME, IMPURE_GLOBALS } from './layers.ts'
import { lineOf, readSources, type SourceFile } from './tree.ts'

const SOURCE_DIRS = ['src', 'test', 'bench', 'docs']
const LINE_CHARS_MAX = 100

/** Checks that `kernel`, `core` and `engine` use no globals for time, randomness or I/O. */
export function checkGlobals(root: string): readonly string[] {
  // `Buffer.byteLength` is allowed, because it only counts.
  const names = `(?!Buffer\\.byteLength\\b)(${IMPURE_GLOBALS.join('|')})`
  const word = new RegExp(String.raw`(?<![.\w$#])${names}\b(?!\??:)`, 'g')
  const random = /\b(Math\s*\.\s*random)\b/g
  const files = readSources(root, ['src']).filter(isPure)
  return [word, random].flatMap((pattern) =>
    files.flatMap((file) => findViolations(file, file.bare, pattern, (name) => `uses ${name}`)),
  )
}

export function checkLimits(root: string): readonly string[] {
  return readSources(root, SOURCE_DIRS).flatMap((file) => {
    const lines = file.text.replace(/\n$/, '').split('\n')
    const long = lines.findIndex((line) => line.length > LINE_CHARS_MAX && !isData(file, line))
    return long < 0 ? [] : [`${file.path}:${long + 1} is longer than ${LINE_CHARS_MAX} characters`]
  })
}

/** Returns whether a long line is test data, which the formatter cannot wrap. */
function isData({ path }: SourceFile, line: string): boolean {
  return !path.startsWith('src/') && /['"`]/.test(line)
}

/** Checks that file names are descriptive kebab-case, with no barrel files except the client's. */
export function checkNames(root: string): readonly string[] {
  const kebab = /^[a-z0-9]+(?:-[a-z0-9]+)*(?:\.[a-z0-9]+)*\.(?:tsx?|mts|js|mjs)$/
  return readSources(root, SOURCE_DIRS).flatMap(({ path }) => {
    const words = path.split('/').flatMap((part) => part.split(/[-.]/))
    const stem = basename(path).split('.')[0] ?? ''
    const empty = stem === 'base' ? stem : words.find((word) => GENERIC_NAMES.includes(word))
    const found: string[] = []
    if (!kebab.test(basename(path))) found.push(`${path} is not in kebab-case`)
    if (empty !== undefined) found.push(`${path} is named "${empty}", which says nothing`)
    if (stem === 'index' && path !== 'src/client/index.ts') found.push(`${path} is a barrel`)
    return found
  })
}

/** Checks that every to-do marker has an issue number. */
export function checkMarkers(root: string): readonly string[] {
  const pattern = /\b(TO[D]O|FIX[M]E|X[X]X)\b(?!.*#\d)/g
  return readSources(root, SOURCE_DIRS).flatMap((file) =>
    findViolations(file, file.text, pattern, (name) => `has a ${name} without an issue number`),
  )
}

/** Checks that tests wait for conditions instead of sleeping. */
export function checkSleeps(root: string): readonly string[] {
  const patterns = [
    /\bnode:timers\/promises\b/g,
    /\bAtomics\s*\.\s*wait\b/g,
    /\bsleep\s*\(/g,
    /new Promise(?:<\w+>)?\(\s*\(?\w*\)?\s*=>\s*\{?\s*setTimeout\(\s*\w+\s*,/g,
    /\bsetTimeout\(\s*(?:resolve|done|res|r)\s*,/g,
  ]
  const exempt = [...REAL_TIME, 'test/architecture']
  const files = readSources(root, ['test']).filter(
    ({ path }) => !exempt.some((prefix) => path.startsWith(prefix)),
  )
  return files.flatMap((file) =>
    patterns.flatMap((pattern) => findViolations(file, file.code, pattern, () => 'sleeps')),
  )
}

/**
 * Checks that tests measure no time, so that they pass on a busy host. Timing belongs in
 * benchmarks.
 */
export function checkClocks(root: string): readonly string[] {
  const clock = /\b((?:performance|Date)\s*\.\s*now|(?:thread)?cpuUsage|hrtime)\b/gi
  const tests = readSources(root, ['test']).filter(({ path }) => path.endsWith('.test.ts'))
  return tests
    .filter(({ bare }) => !/\buseFakeTimers\b/.test(bare))
    .flatMap((file) => findViolations(file, file.bare, clock, (name) => `measures with ${name}`))
}

function isPure({ path }: SourceFile): boolean {
  return PURE.some((layer) => path.startsWith(layer))
}

function findViolations(
  file: SourceFile,
  text: string,
  pattern: RegExp,
  describe: (what: string) => string,
): readonly string[] {
  return [...text.matchAll(pattern)].map(
    (match) => `${file.path}:${lineOf(text, match.index)} ${describe(match[1] ?? '')}`,
  )
}
