/** Lists the names whose answers a change may alter, at a cost that follows their number. */
import type { ZoneImage } from '../dns/compile/zone-image.ts'
import { listSetChanges, type RecordDraft } from '../dns/stored/draft.ts'
import { listFileRecords } from '../dns/stored/file-records.ts'
import { isWildcard, listSuffixes, shortNameOf } from '../dns/stored/names.ts'
import { isComplete } from '../dns/stored/record-tree.ts'
import { hasShortName, listClaimedNames } from '../dns/stored/storage-format.ts'
import { needsZone } from '../dns/stored/stored-table.ts'
import type { ServiceRef } from '../registry/state.ts'
import type { NameSources } from './name-view.ts'
import { aliasTargetOf, TargetIndex } from './target-index.ts'

const FILE_ALIASES = new WeakMap<ZoneImage, TargetIndex<string>>()

export interface Dependencies extends Pick<NameSources, 'others'> {
  readonly aliases: TargetIndex<string>
  readonly hosts: TargetIndex<{ readonly ref: ServiceRef }>
  readonly namesOf: (service: ServiceRef) => readonly string[]
}

/** Returns the changed names, followed by all names that lead to them. */
export function* listAffectedNames(
  draft: RecordDraft,
  services: readonly ServiceRef[],
  { aliases, hosts, others, namesOf }: Dependencies,
): Generator<undefined, ReadonlySet<string>> {
  const indexes = [aliases]
  for (const image of others.files.values()) indexes.push(yield* indexFile(image, others.services))
  const { names, domains } = yield* listChangedNames(draft)
  const seen = new Set<ServiceRef>()
  function* addServices(refs: Iterable<ServiceRef>): Generator<undefined, void> {
    for (const ref of refs) {
      if (!seen.has(ref)) for (const name of namesOf(ref)) names.add(name)
      seen.add(ref)
      yield undefined
    }
  }
  function* addAliases(name: string, by: 'aliasesOf' | 'aliasesBelow'): Generator<undefined, void> {
    for (const index of indexes) for (const alias of index[by](name)) yield void names.add(alias)
    for (const { ref } of hosts[by](name)) yield* addServices([ref])
  }
  yield* addServices(services)
  for (const domain of domains) yield* addAliases(domain, 'aliasesBelow')
  // The loop also visits the names that it adds.
  for (const name of names) {
    if (isWildcard(name)) yield* addAliases(name.slice(2), 'aliasesBelow')
    else yield* addAliases(name, 'aliasesOf')
    if (hasShortName(draft.setsOf(name))) yield* addAliases(shortNameOf(name), 'aliasesOf')
    yield undefined
  }
  return names
}

/** Returns the names that a draft changes, and the domains in which it may change any name. */
function* listChangedNames(
  draft: RecordDraft,
): Generator<undefined, Record<'names' | 'domains', Set<string>>> {
  const { tree } = draft
  const [names, domains] = [new Set<string>(), new Set<string>()]
  const add = (name: string, isDomain: boolean): void => {
    names.add(name)
    // A name that begins to exist ends the reach of a wildcard above it.
    const created = listSuffixes(name).findLast((suffix) => !tree.nodes.has(suffix))
    if (created !== undefined) names.add(created)
    if (created !== undefined || isDomain) domains.add(created ?? name)
    if (isDomain) for (const node of tree.listSubtree(name)) names.add(node.name)
  }
  for (const [apex, { before, after }] of draft.zones) {
    if (isComplete(before) !== isComplete(after)) add(apex, true)
    yield undefined
  }
  for (const [name, { before, after }] of draft.names) {
    const changes = listSetChanges(name, before?.sets, after?.sets)
    add(name, !tree.zones.has(name) && changes.some(({ type }) => needsZone(type)))
    for (const claimed of listClaimedNames(name, before?.sets)) names.add(claimed)
    yield undefined
  }
  return { names, domains }
}

/** Indexes a version of a zone file at the first change that needs it. */
function* indexFile(
  image: ZoneImage,
  serviceZones: Iterable<string>,
): Generator<undefined, TargetIndex<string>> {
  const known = FILE_ALIASES.get(image)
  if (known !== undefined) return known
  const index = new TargetIndex<string>(serviceZones)
  for (const [name, sets] of listFileRecords(image)) {
    index.add(aliasTargetOf(sets), name)
    yield undefined
  }
  FILE_ALIASES.set(image, index)
  return index
}
