/**
 * Changes settings files without losing their comments and layout. No TOML library can do that, so
 * this replaces, removes and adds pieces of the text. It then parses the result, and refuses it
 * unless it differs from the original by exactly the requested changes.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { readFileSync } from '../../adapters/files/owner-fs.ts'
import { invalid } from '../../kernel/errors.ts'
import { asObject, isObject } from '../../kernel/json.ts'
import { dropInDirectory, listDropIns } from './files.ts'
import { oldKeyOf } from './old-keys.ts'
import { locateValues, type Span } from './toml-positions.ts'
import { parseToml } from './toml.ts'

/** Maps a setting key such as `cluster.members` to its new value in TOML syntax. */
export type SettingEdits = Readonly<Record<string, string>>

/** Like `SettingEdits`, but undefined removes a setting or a section such as `notify.team`. */
export type SettingChanges = Readonly<Record<string, string | undefined>>

/**
 * Returns the new text of each file that `edits` change, by path, and writes nothing. A setting is
 * edited in the last file that sets it, so that no other file overrides the edit. Other settings go
 * to the drop-in `dropInName` if conf.d exists, and to the main file otherwise. A removal applies
 * to all files. An edited setting loses its old key, which would contradict the edit.
 */
export function planSettingEdits(
  mainFile: string,
  dropInName: string,
  edits: SettingChanges,
): ReadonlyMap<string, string> {
  const paths = [mainFile, ...listDropIns(mainFile)]
  const before = new Map(paths.map((path) => [path, readFileSync(path, 'utf8')]))
  const directory = dropInDirectory(mainFile)
  const hasDirectory = directory !== undefined && existsSync(directory)
  const fallback = hasDirectory ? join(directory, dropInName) : mainFile
  const oldKeys = Object.keys(edits).flatMap((key) => oldKeyOf(key) ?? [])
  const removals = oldKeys.map((key) => [key, undefined] as const)
  const targeted = [...Object.entries(edits), ...removals].flatMap((entry) => {
    const holders = paths.filter((path) => isSetIn(path, before.get(path) ?? '', entry[0]))
    const targets = entry[1] === undefined ? holders : [holders.at(-1) ?? fallback]
    return targets.map((path) => ({ path, entry }))
  })
  const after = new Map<string, string>()
  for (const [path, group] of Map.groupBy(targeted, (item) => item.path)) {
    const entries = group.map(({ entry }) => entry)
    const text = editSettings(path, before.get(path) ?? '', Object.fromEntries(entries))
    if (text !== before.get(path)) after.set(path, text)
  }
  return after
}

function isSetIn(path: string, text: string, key: string): boolean {
  const file = parseToml(path, text)
  if ('what' in file) throw invalid(`${file.where} ${file.what}`)
  return key.split('.').reduce<unknown>(fieldOf, file.tables) !== undefined
}

function fieldOf(table: unknown, name: string): unknown {
  return isObject(table) && Object.hasOwn(table, name) ? table[name] : undefined
}

/**
 * Returns the text of a settings file with the values in `edits` set. Everything else, including
 * comments, is preserved. If a setting appears only as a commented-out line such as `# port =
 * 8848`, that line is replaced.
 */
export function editSettings(path: string, text: string, edits: SettingChanges): string {
  if (text.includes('\uFFFD')) {
    throw invalid(`${path} is not UTF-8 text; save it as UTF-8`)
  }
  const edited = Object.entries(edits).reduce(
    (current, [key, value]) => edit(current, key, value),
    text,
  )
  const before = parseToml(path, text)
  const after = parseToml(path, edited)
  if ('what' in before) throw invalid(`${before.where} ${before.what}`)
  const expected = Object.entries(edits).reduce<unknown>(
    (tables, [key, value]) => withValue(tables, key.split('.'), parseValue(value)),
    before.tables,
  )
  if ('tables' in after && isDeepStrictEqual(plain(after.tables), plain(expected))) return edited
  const steps = Object.entries(edits).map(([key, value]) =>
    value === undefined ? `no ${key}` : `${key} = ${value}`,
  )
  throw invalid(`${path} cannot be edited automatically; set ${steps.join(', ')} yourself`)
}

function edit(text: string, key: string, value: string | undefined): string {
  const span = locateValues(text).get(key)
  if (value !== undefined && span !== undefined && !isHeader(span)) {
    return text.slice(0, span.from) + value + text.slice(span.to)
  }
  // A table may have a header of its own, such as `[dns.forward_zones]`.
  const rest = remove(text, key)
  return value === undefined ? rest : add(rest, key, value)
}

/** A table's header has no value, so its span is empty, and lies at the header's end. */
function isHeader({ from, to }: Span): boolean {
  return from === to
}

/** Removes the lines that set `key` or a key below it. */
function remove(text: string, key: string): string {
  let rest = text
  // Each removal moves the text after it, so the next key is located anew.
  for (let span = findBelow(rest, key); span !== undefined; span = findBelow(rest, key)) {
    const from = startOfLine(rest, span.from)
    const nextLine = startOfNextLine(rest, span.to)
    // Without its header, the keys of a table would belong to the previous table.
    const to = isHeader(span) ? startOfNextTable(rest, nextLine) : nextLine
    rest = rest.slice(0, from) + rest.slice(to)
  }
  return rest
}

/** Returns the span of the first entry that is `key`, or a key below it. */
function findBelow(text: string, key: string): Span | undefined {
  const [, span] = [...locateValues(text)].find(([path]) => `${path}.`.startsWith(`${key}.`)) ?? []
  return span
}

function startOfLine(text: string, offset: number): number {
  return text.lastIndexOf('\n', offset - 1) + 1
}

function startOfNextLine(text: string, offset: number): number {
  const end = text.indexOf('\n', offset)
  return end === -1 ? text.length : end + 1
}

/** Returns the start of the next line with a table's header, or else the end of the text. */
function startOfNextTable(text: string, offset: number): number {
  const header = /^[ \t]*\[/m.exec(text.slice(offset))
  return header === null ? text.length : offset + header.index
}

/**
 * Adds a setting in place of its commented-out line, or else directly below the header of its
 * section. A missing section is added at the end of the file.
 */
function add(text: string, key: string, value: string): string {
  const section = key.slice(0, key.lastIndexOf('.'))
  const name = key.slice(section.length + 1)
  const line = `${name} = ${value}`
  const header = locateValues(text).get(section)
  if (header === undefined) return `${text.trimEnd()}\n\n[${section}]\n${line}\n`.trimStart()
  const end = startOfNextTable(text, header.to)
  const body = text.slice(header.to, end)
  const commentedOut = new RegExp(`^# ?${name} = .*$`, 'm')
  const edited = commentedOut.test(body)
    ? body.replace(commentedOut, () => line)
    : `\n${line}${body}`
  return text.slice(0, header.to) + edited + text.slice(end)
}

/**
 * Copies parsed TOML into plain objects without empty tables, so that a strict deep comparison is
 * affected neither by the prototypes that the TOML parser uses nor by a header without keys.
 */
function plain(value: unknown): unknown {
  if (!isObject(value) || Array.isArray(value) || value instanceof Date) {
    return structuredClone(value)
  }
  const entries = Object.entries(value)
    .map(([name, field]) => [name, plain(field)] as const)
    .filter(([, field]) => field !== undefined)
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

function parseValue(value: string | undefined): unknown {
  const parsed = parseToml('', value === undefined ? '' : `value = ${value}`)
  return 'tables' in parsed ? parsed.tables['value'] : undefined
}

/**
 * Returns parsed TOML tables with the value at `path` replaced. The result is used to verify that
 * editing the file's text changed nothing else.
 */
function withValue(tables: unknown, [name, ...rest]: readonly string[], value: unknown): unknown {
  if (name === undefined) return value
  return { ...asObject(tables), [name]: withValue(fieldOf(tables, name), rest, value) }
}
