/** Merges the files of one import, with the precedence that dnsmasq gives their records. */
import { invalid } from '../../../kernel/errors.ts'
import { TYPE } from '../protocol.ts'
import type { ImportedFile, ImportedSet } from './imported-file.ts'

export interface ImportContent extends Pick<ImportedFile, 'names' | 'zones'> {
  readonly files: readonly ImportedFile[]
}

const rank = (file: ImportedFile): number => Number(file.format === 'hosts')

/**
 * A name gets the values of all files, but its own records precede those of an `address=` line. An
 * address keeps its first PTR, and hosts files come last.
 */
export function* combineFiles(files: readonly ImportedFile[]): Generator<undefined, ImportContent> {
  const [only] = files
  if (only && files.length === 1) return { files, names: only.names, zones: only.zones }
  const content: ImportContent = { files, names: new Map(), zones: new Map() }
  const claimed = new Set<string>()
  for (const file of files.toSorted((a, b) => rank(a) - rank(b))) {
    for (const [apex, zone] of file.zones) {
      file.attempt(zone.line, () => {
        if (content.zones.getOrInsert(apex, zone).soa !== zone.soa)
          throw invalid(`${apex} has another SOA in an earlier file`)
      })
    }
    for (const [name, sets] of file.names) {
      for (const set of sets) {
        const reverse = set.reverse?.filter((address) => !claimed.has(address)) ?? []
        for (const address of reverse) claimed.add(address)
        content.names.set(
          name,
          withSet(content.names.get(name) ?? [], {
            ...set,
            reverse: reverse.length > 0 ? reverse : undefined,
          }),
        )
      }
      yield undefined
    }
  }
  return content
}

/** Returns true if `set` hides the address that an `address=` line gives the same name. */
export function precedes(
  set: ImportedSet,
  other: Pick<ImportedSet, 'type' | 'isFallback'>,
): boolean {
  return other.isFallback === true && !set.isFallback && [other.type, TYPE.CNAME].includes(set.type)
}

function withSet(sets: ImportedSet[], added: ImportedSet): ImportedSet[] {
  if (sets.some((set) => precedes(set, added))) return sets
  const kept = sets.filter((set) => !precedes(added, set))
  const same = kept.find(({ type }) => type === added.type)
  if (same === undefined) return [...kept, added]
  return kept.with(kept.indexOf(same), {
    ...same,
    ttl: Math.min(same.ttl, added.ttl),
    values: [...new Set([...same.values, ...added.values])],
    reverse: same.reverse?.concat(added.reverse ?? []) ?? added.reverse,
    short: same.short ?? added.short,
    note: same.note ?? added.note,
  })
}
