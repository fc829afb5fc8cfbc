import {
  matchesCriteria,
  type ConfigCriteria,
  type ResultPage,
  type PageQuery,
} from '../../core/config/search.ts'
import { matchesGlob, type Glob } from '../../kernel/glob.ts'
import { listedReleaseOf, type Config } from '../../core/config/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { MaybePromise } from '../store/store-client.ts'
import type { ScanQueue } from '../time/scan-queue.ts'

/**
 * Bytes of content searched per event-loop iteration. This usually takes under 1 ms, and 50 ms at
 * worst.
 */
const SLICE_BYTES = 2 ** 20
/**
 * Bytes charged against the search limit for each config, in addition to its content, to account
 * for the cost of fetching it.
 */
const ENTRY_BYTES = 1_024

/** Dependencies for searching inside config contents. */
export interface ContentSearchDeps {
  readonly scans: ScanQueue
  /** Maximum bytes of content that one search may read. */
  readonly bytesMax: number
  readonly contentOf: (config: Config) => MaybePromise<string | undefined>
}

/** Receives each config that a content search matches, with its content. */
export type ContentMatchListener = (config: Config, content: string) => void

interface SearchScope {
  readonly heads: Iterable<Config>
  /** Returns true if the caller may see the config. */
  readonly isVisible: (config: Config) => boolean
  readonly onMatch?: ContentMatchListener | undefined
}

/** Returns one page of the configs that match the criteria, oldest first. */
export async function findConfigs(
  contents: ContentSearchDeps,
  client: string,
  { heads, isVisible, onMatch }: SearchScope,
  criteria: ConfigCriteria,
  query: PageQuery,
): Promise<ResultPage<Config>> {
  const { scans } = contents
  const { content } = criteria
  const matches = await scans.filter(client, heads, (config) => {
    return isVisible(config) && matchesCriteria(config, criteria)
  })
  if (content === undefined) return pageByAge(matches, query)
  const bytes = matches.reduce((sum, config) => sum + searchedBytesOf(config), 0)
  if (bytes > contents.bytesMax) throw searchLimitError(contents.bytesMax)
  const contentMatches = await scans.enqueue(client, () =>
    filterByContent(contents, matches, content, onMatch),
  )
  return pageByAge(contentMatches, query)
}

async function filterByContent(
  { scans, contentOf }: ContentSearchDeps,
  heads: readonly Config[],
  pattern: Glob,
  onMatch: ContentMatchListener | undefined,
): Promise<readonly Config[]> {
  const matches: Config[] = []
  let bytes = 0
  let slices = 1
  for (const config of heads) {
    const text = (await contentOf(config)) ?? ''
    bytes += searchedBytesOf(config)
    if (matchesGlob(text, pattern)) {
      matches.push(config)
      onMatch?.(config, text)
    }
    if (bytes > slices * SLICE_BYTES) {
      slices++
      await scans.pause()
    }
  }
  return matches
}

function searchedBytesOf(config: Config): number {
  return (listedReleaseOf(config)?.bytes ?? 0) + ENTRY_BYTES
}

function searchLimitError(max: number): CairnError {
  const limit = `${max} bytes (config.searched_bytes)`
  return new CairnError(
    'too_large',
    `the config search would read more than ${limit}: filter by dataId or group`,
  )
}

/**
 * Returns one page, oldest first. Sorts only the ids, which is ten times faster than sorting the
 * configs.
 */
function pageByAge(
  matches: readonly Config[],
  { pageNo, pageSize }: PageQuery,
): ResultPage<Config> {
  const from = (pageNo - 1) * pageSize
  const ids = Float64Array.from(matches, ({ id }) => id).sort()
  const pageIds = new Set(ids.subarray(from, from + pageSize))
  const items = matches.filter(({ id }) => pageIds.has(id)).sort((a, b) => a.id - b.id)
  return { total: matches.length, items }
}
