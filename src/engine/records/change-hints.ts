/** Finds what a person should know about the other names after changing one. */
import { isWildcard, parentOf, shortNameOf } from '../../core/dns/stored/names.ts'
import { followAliases, listAddresses } from '../../core/dns/stored/shared-addresses.ts'
import { isAddressType } from '../../core/dns/stored/values.ts'
import type { WriteRecords } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { RecordStore } from './record-store.ts'

/** The number of a name's addresses, and of each one's names, that a change looks at. */
const LISTED_MAX = 100

interface SharedAddress {
  readonly address: string
  readonly names: readonly string[]
}

export interface ChangeHints {
  readonly leftBehind: readonly (SharedAddress & { readonly replacedBy?: string | undefined })[]
  readonly sharedWith: readonly SharedAddress[]
  readonly brokenAliases: readonly string[]
  readonly isNewName: boolean
  readonly isNewDomain: boolean
  readonly lacks: readonly ('reverse' | 'short')[]
}

/** Call it before the change, and its result afterwards. Lists only readable names. */
export function watchChange(
  { tree, holders, aliases }: Pick<RecordStore, 'tree' | 'holders' | 'aliases'>,
  grant: Grant<WriteRecords>,
  name: string,
): () => ChangeHints {
  const addressesOf = (at: string): readonly string[] => listAddresses(tree.nodes.get(at)?.entry)
  const exists = (at: string): boolean =>
    (tree.nodes.get(at)?.entry ?? tree.nodes.get(at)?.claims) !== undefined
  const listOthers = (names: IteratorObject<string>): readonly string[] =>
    names
      .take(LISTED_MAX)
      .filter((other) => other !== name && grant.mayAccessRecords('read', other, false))
      .toArray()
      .toSorted()
  const listShared = (addresses: ReadonlySet<string>): readonly SharedAddress[] =>
    Array.from(addresses.values().take(LISTED_MAX), (address) => ({
      address,
      names: listOthers(holders.namesOf(address)),
    })).filter(({ names }) => names.length > 0)
  const before = new Set(addressesOf(name))
  const existing = [...new Set([name, shortNameOf(name)])].filter(exists)
  const domain = parentOf(name)
  const isUnusedDomain = domain !== undefined && !tree.nodes.has(domain) && tree.recordCount > 0
  return () => {
    const reached = new Set(followAliases(tree, name).values().flatMap(addressesOf))
    const isNewName = !existing.includes(name) && exists(name)
    const sets =
      isNewName && tree.hasShortNames(name) && !isWildcard(name)
        ? tree.nodes.get(name)?.entry?.sets
        : []
    const hosts = sets?.filter(({ type }) => isAddressType(type)) ?? []
    const gained = new Set(addressesOf(name)).difference(before)
    const lost = before.difference(reached)
    return {
      lacks: (['reverse', 'short'] as const).filter((part) => hosts.some((set) => !set[part])),
      leftBehind: listShared(lost).map(({ address, names }) => ({
        address,
        names,
        replacedBy: findReplacement(address, gained),
      })),
      sharedWith: listShared(gained),
      brokenAliases: existing
        .filter((at) => !exists(at))
        .flatMap((at) => listOthers(aliases.aliasesOf(at))),
      isNewName,
      isNewDomain: isNewName && isUnusedDomain,
    }
  }
}

/** If a name has gained several addresses of the lost one's family, none is its replacement. */
function findReplacement(lost: string, gained: ReadonlySet<string>): string | undefined {
  const sameFamily = [...gained].filter((address) => address.includes(':') === lost.includes(':'))
  return sameFamily.length === 1 ? sameFamily[0] : undefined
}
