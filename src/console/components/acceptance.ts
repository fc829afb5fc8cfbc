import type { GuardJson } from '../../api/risks.ts'
import type { GuardParams } from '../../api/sent-params.ts'

/** What the user has accepted of the server's refusals. */
export interface Acceptance {
  readonly names: ReadonlySet<string>
  /** True if names cannot express it, so that the request must accept every risk. */
  readonly isAll: boolean
}

export const NOTHING_ACCEPTED: Acceptance = { names: new Set(), isAll: false }

/** Some routes take the accepted names in the URL, which proxies commonly limit to 8 KB. */
const ENCODED_LENGTH_MAX = 4_000

/** Adds the names for which a report refuses a change. A warning needs no acceptance. */
export function accept(before: Acceptance, report: GuardJson): Acceptance {
  const { risks = [], unknownUses = [], trials = [], unlistedRefusals = 0 } = report
  const refusing = [...risks, ...unknownUses].filter(({ refuses }) => refuses)
  const awaited = trials.flatMap(({ instances }) => instances).filter(({ isAwaited }) => isAwaited)
  const names = new Set([
    ...before.names,
    ...refusing.map(({ name }) => name),
    ...awaited.flatMap((instance) => instance.names),
    ...trials.flatMap(({ emptyGroups }) => emptyGroups).map(({ name }) => name),
  ])
  const isTooLong = encodeURIComponent([...names].join(',')).length > ENCODED_LENGTH_MAX
  return { names, isAll: before.isAll || unlistedRefusals > 0 || isTooLong }
}

export function toGuardParams({ names, isAll }: Acceptance): GuardParams {
  if (isAll) return { acceptAll: true }
  return names.size === 0 ? {} : { accept: [...names].join(',') }
}
