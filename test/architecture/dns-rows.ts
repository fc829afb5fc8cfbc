/**
 * A line of `test/architecture/dns-rows.md`, which is a rule or another test of the preceding rule.
 */
export interface RowLine {
  /** The 1-based line number in the document. */
  readonly line: number
  /** The rule ID, such as `H1`. Empty if the line continues the preceding row. */
  readonly id: string
  readonly rule: string
  /** The command as written. Empty if no tool sends such a query. */
  readonly command: string
  /** The test file, relative to `test/`. Empty if the rule does not apply and gives a reason. */
  readonly file: string
  readonly test: string
}

const NOT_IMPLEMENTED = 'Not implemented: '

export function readRowLines(text: string): readonly RowLine[] {
  return text.split('\n').flatMap((source, i) => {
    const [, id = '', rule = '', command = '', shown = ''] =
      /^\| *([^|]*?) *\| *([^|]*?) *\| *([^|]*?) *\| *([^|]*?) *\|$/.exec(source) ?? []
    const isRow = source.startsWith('|') && id !== 'row' && !id.startsWith('-')
    const [, file = '', test = ''] = /^`([^`]+)`: (.+)$/.exec(shown) ?? []
    return isRow ? [{ line: i + 1, id, rule, command, file, test }] : []
  })
}

/**
 * Returns the problems in the rule list. `counts` is the number of rows per letter, numbered from
 * 1. `read` returns the text of a file under `test/`, or undefined if it does not exist.
 */
export function checkRows(
  lines: readonly RowLine[],
  counts: Readonly<Record<string, number>>,
  read: (path: string) => string | undefined,
): readonly string[] {
  return [...checkIds(lines, counts), ...lines.flatMap((row) => checkLine(row, read))]
}

function checkIds(
  lines: readonly RowLine[],
  counts: Readonly<Record<string, number>>,
): readonly string[] {
  const expected = Object.entries(counts).flatMap(([letter, count]) =>
    Array.from({ length: count }, (_, i) => `${letter}${i + 1}`),
  )
  const listed = lines.map(({ id }) => id).filter((id) => id !== '')
  return [
    ...expected.filter((id) => !listed.includes(id)).map((id) => `${id} is missing`),
    ...listed.filter((id) => !expected.includes(id)).map((id) => `${id} is not a known row`),
    ...listed.filter((id, i) => listed.indexOf(id) !== i).map((id) => `${id} is duplicated`),
  ]
}

function checkLine(row: RowLine, read: (path: string) => string | undefined): readonly string[] {
  const where = `line ${row.line}`
  if (row.id !== '' && row.rule === '') return [`${where}: ${row.id} has no rule`]
  if (row.file === '') {
    const isExplained =
      row.rule.length > NOT_IMPLEMENTED.length && row.rule.startsWith(NOT_IMPLEMENTED)
    return isExplained ? [] : [`${where}: neither a test nor a reason`]
  }
  const text = read(row.file)
  if (text === undefined) return [`${where}: there is no ${row.file}`]
  const faults: string[] = []
  if (!hasTest(row.file, text, row.test)) faults.push(`${where}: ${row.file} has no "${row.test}"`)
  const program = /^`(\w+)\b/.exec(row.command)?.[1]
  if (row.command !== '' && program === undefined)
    faults.push(`${where}: the command names no program`)
  if (program !== undefined && !new RegExp(String.raw`\b${program}\b`).test(text)) {
    faults.push(`${where}: ${row.file} does not run ${program}`)
  }
  return faults
}

/**
 * Returns whether the file has the title as a string literal, a template prefix or a golden
 * heading.
 */
function hasTest(file: string, text: string, name: string): boolean {
  const literal = RegExp.escape(name)
  const pattern = file.endsWith('.golden.txt')
    ? new RegExp(`^# ${literal}$`, 'm')
    : new RegExp(String.raw`(['"\x60])${literal}(?:\1| \$\{)`)
  return pattern.test(text)
}
