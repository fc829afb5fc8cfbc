/** Finds the differences between two transcripts that could break a script. */
import { isObject } from '../../src/kernel/json.ts'

/** One deliberate difference from a release's transcript. */
export interface OutputChange {
  /** The command line, without its prompt. */
  readonly command: string
  /** A part of the released output, which may include `[exit N]`. */
  readonly before: string
  readonly after: string
}

interface Difference {
  readonly command: string
  readonly released: string
  readonly current: string
}

const HEADER = /^[A-Z][A-Z\d ]*$/
const EXIT = /^\[exit \w+\]\n/m

/** Returns the commands whose result differs by more than added lines, columns and fields. */
export function findBreaks(
  releasedTranscript: string,
  currentTranscript: string,
  changes: readonly OutputChange[] = [],
): readonly Difference[] {
  const results = splitCommands(currentTranscript)
  return splitCommands(releasedTranscript).flatMap(({ command, output }, i) => {
    const released = changes
      .filter((change) => change.command === command)
      .reduce((text, { before, after }) => text.replace(before, () => after), output)
    const current = results[i]?.output ?? ''
    return keepsResult(released, current) ? [] : [{ command, released, current }]
  })
}

/** Returns the changes without which the transcripts would have no more breaks. */
export function findStaleChanges(
  releasedTranscript: string,
  currentTranscript: string,
  changes: readonly OutputChange[],
): readonly OutputChange[] {
  const countBreaks = (allowed: readonly OutputChange[]): number =>
    findBreaks(releasedTranscript, currentTranscript, allowed).length
  const withAll = countBreaks(changes)
  return changes.filter((_, i) => countBreaks(changes.toSpliced(i, 1)) === withAll)
}

/** Parses the output of `-o json`. Returns undefined for any other output. */
export function parseJsonOutput(output: string): unknown {
  try {
    return /^[[{]/.test(output) ? JSON.parse(output) : undefined
  } catch {
    return undefined
  }
}

function splitCommands(transcript: string) {
  return transcript
    .split(/^[$+] /m)
    .slice(1)
    .map((block) => {
      const end = block.indexOf('\n')
      return { command: block.slice(0, end), output: block.slice(end + 1) }
    })
}

function keepsResult(released: string, current: string): boolean {
  if (EXIT.exec(released)?.[0] !== EXIT.exec(current)?.[0]) return false
  const before = released.replace(EXIT, '')
  const after = current.replace(EXIT, '')
  const json = parseJsonOutput(before)
  return json === undefined ? keepsLines(before, after) : keepsFields(json, parseJsonOutput(after))
}

function keepsFields(released: unknown, current: unknown): boolean {
  if (Array.isArray(released)) {
    if (!Array.isArray(current) || current.length !== released.length) return false
    return released.every((item, i) => keepsFields(item, current[i]))
  }
  if (!isObject(released) || !isObject(current)) return released === current
  return Object.entries(released).every(([name, value]) => keepsFields(value, current[name]))
}

/** Returns true if all released lines remain in order. A row may grow only with its header. */
function keepsLines(released: string, current: string): boolean {
  const rest = current.split('\n')
  let hasNewColumns = false
  for (const line of released.split('\n')) {
    const mayGrow: boolean = line !== '' && (hasNewColumns || HEADER.test(line))
    const at: number = rest.findIndex(
      (other) => other === line || (mayGrow && other.startsWith(`${line}  `)),
    )
    if (at === -1) return false
    if (line === '' || HEADER.test(line)) hasNewColumns = rest[at] !== line
    rest.splice(0, at + 1)
  }
  return true
}
