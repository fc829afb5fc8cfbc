import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { invalid } from '../../kernel/errors.ts'
import { dropInDirectory, listDropIns } from './files.ts'
import { locateValues } from './toml-positions.ts'
import { parseToml } from './toml.ts'

/** Maps a setting key such as `cluster.members` to its new value in TOML syntax. */
export type SettingEdits = Readonly<Record<string, string>>

/**
 * Returns the new text of each file that `edits` change, by path, and writes nothing. A setting is
 * edited in the last file that sets it, so that no other file overrides the edit. Other settings go
 * to the drop-in `dropInName` if conf.d exists, and to the main file otherwise.
 */
export function planSettingEdits(
  mainFile: string,
  dropInName: string,
  edits: SettingEdits,
): ReadonlyMap<string, string> {
  const paths = [mainFile, ...listDropIns(mainFile)]
  const before = new Map(paths.map((path) => [path, readFileSync(path, 'utf8')]))
  const directory = dropInDirectory(mainFile)
  const hasDirectory = directory !== undefined && existsSync(directory)
  const fallback = hasDirectory ? join(directory, dropInName) : mainFile
  const targetOf = ([key]: readonly [string, string]): string =>
    paths.findLast((path) => isSetIn(path, before.get(path) ?? '', key)) ?? fallback
  const after = new Map<string, string>()
  for (const [path, entries] of Map.groupBy(Object.entries(edits), targetOf)) {
    const text = editSettings(path, before.get(path) ?? '', Object.fromEntries(entries))
    if (text !== before.get(path)) after.set(path, text)
  }
  return after
}

function isSetIn(path: string, text: string, key: string): boolean {
  const file = parseToml(path, text)
  if ('what' in file) throw invalid(`${file.where} ${file.what}`)
  const [section = '', name = ''] = key.split('.')
  const table = file.tables[section]
  return typeof table === 'object' && table !== null && Object.hasOwn(table, name)
}

/**
 * Returns the text of a settings file with the values in `edits` set. Everything else, including
 * comments, is preserved. If a setting appears only as a commented-out line such as `# port =
 * 8848`, that line is replaced.
 */
export function editSettings(path: string, text: string, edits: SettingEdits): string {
  if (text.includes('\uFFFD')) {
    throw invalid(`${path} is not UTF-8 text; save it as UTF-8`)
  }
  const edited = Object.entries(edits).reduce(
    (current, [key, value]) => edit(current, key, value),
    text,
  )
  const [before, after] = [parseToml(path, text), parseToml(path, edited)]
  if ('what' in before) throw invalid(`${before.where} ${before.what}`)
  const expected = merge(before.tables, edits)
  if ('tables' in after && isDeepStrictEqual(plain(after.tables), plain(expected))) return edited
  const lines = Object.entries(edits).map(([key, value]) => `${key} = ${value}`)
  throw invalid(`${path} cannot be edited automatically; set ${lines.join(', ')} yourself`)
}

function edit(text: string, key: string, value: string): string {
  const [section = '', name = ''] = key.split('.')
  const spans = locateValues(text)
  const span = spans.get(key)
  if (span !== undefined) return text.slice(0, span.from) + value + text.slice(span.to)
  const header = spans.get(section)
  if (header === undefined)
    return `${text.trimEnd()}\n\n[${section}]\n${name} = ${value}\n`.trimStart()
  const [before, after] = [text.slice(0, header.to), text.slice(header.to)]
  const end = /^\[/m.exec(after)?.index ?? after.length
  const inside = after.slice(0, end)
  const replaced = inside.replace(new RegExp(`^# ?${name} = .*$`, 'm'), () => `${name} = ${value}`)
  const added = replaced === inside ? `\n${name} = ${value}${inside}` : replaced
  return before + added + after.slice(end)
}

/**
 * Copies parsed TOML into plain objects, so that a strict deep comparison is not affected by the
 * prototypes that the TOML parser uses.
 */
function plain(tables: Tables): Tables {
  return structuredClone(tables)
}

type Tables = Readonly<Record<string, unknown>>

/**
 * Applies `edits` to the parsed TOML tables. The result is used to verify that editing the file's
 * text changed nothing else.
 */
function merge(tables: Tables, edits: SettingEdits): Tables {
  const merged: Record<string, unknown> = { ...tables }
  for (const [key, value] of Object.entries(edits)) {
    const [section = '', name = ''] = key.split('.')
    const parsed = parseToml('', `value = ${value}`)
    const table = merged[section]
    const existing = typeof table === 'object' && table !== null ? table : {}
    merged[section] = {
      ...existing,
      [name]: 'tables' in parsed ? parsed.tables['value'] : undefined,
    }
  }
  return merged
}
