import { isAlias, isMap, isScalar, isSeq, parseAllDocuments, type Document } from 'yaml'

/** One config's metadata in a ZIP export of configs. All values are strings. */
export type ArchiveMetadataItem = Readonly<Record<string, string>>

const LIST_START = 'metadata:\n'
const BATCH_ITEMS = 200
/**
 * Matches YAML text that prevents parsing the `metadata` list in independent batches of items: a
 * line outside the list, or a YAML anchor (`&name`), which an item in another batch could refer to.
 */
const PREVENTS_BATCHES = /\n(?!- |[ \n]|$)|[\s,[{]&\S/

/**
 * Parses the items of the `metadata` list. Throws if the YAML is invalid. A plain list, as Cairn
 * and Nacos write it, is parsed in batches, because a syntax tree is many times larger than its
 * text.
 */
export function parseMetadataItems(text: string): readonly ArchiveMetadataItem[] {
  if (!text.startsWith(`${LIST_START}- `) || PREVENTS_BATCHES.test(text)) return parseItems(text)
  const sources = text.slice(LIST_START.length).split(/(?<=\n)(?=- )/)
  const items: ArchiveMetadataItem[] = []
  try {
    for (let at = 0; at < sources.length; at += BATCH_ITEMS) {
      items.push(...parseItems(LIST_START + sources.slice(at, at + BATCH_ITEMS).join('')))
    }
    return items
  } catch {
    // Reports the error with its line number in the whole file.
    return parseItems(text)
  }
}

function parseItems(text: string): readonly ArchiveMetadataItem[] {
  const options = { uniqueKeys: false, logLevel: 'silent' } as const
  const [document] = parseAllDocuments(text, options)
  if (document === undefined) return []
  const [error] = document.errors
  if (error !== undefined) throw new Error(error.message.split('\n')[0]?.replace(/:$/, ''))
  const { contents } = document
  if (contents === null) return []
  if (!isMap(contents) || !contents.has('metadata')) {
    throw new Error('the "metadata" list is missing')
  }
  const list = contents.get('metadata')
  if (!isSeq(list)) return []
  return list.items.flatMap((item) => (isMap(item) ? [itemOf(document, item.items)] : []))
}

type Pairs = readonly { readonly key: unknown; readonly value: unknown }[]

function itemOf(document: Document, pairs: Pairs): ArchiveMetadataItem {
  return Object.fromEntries(
    pairs.map(({ key, value }) => [textOf(document, key), textOf(document, value)]),
  )
}

/**
 * Returns a scalar's source text without type conversion, because an application may be named `1.0`
 * or `no`.
 */
function textOf(document: Document, node: unknown): string {
  const resolved = isAlias(node) ? node.resolve(document) : node
  if (!isScalar(resolved) || resolved.value === null) return ''
  return resolved.source ?? ''
}
