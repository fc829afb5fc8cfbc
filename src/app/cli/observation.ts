/**
 * The texts with which commands report a name's lookups, and warn of times in which the servers
 * recorded none.
 */
import type { BlindSpotsJson, CallersResponse, ObservationJson } from '../../api/callers.ts'
import { listNames } from '../../core/problems/list-names.ts'
import { parseDuration } from '../../kernel/duration.ts'
import { CairnError, hasCode, invalid } from '../../kernel/errors.ts'
import { callRoute } from '../remote/api-client.ts'
import { countOf, warn } from './changes.ts'
import type { ClientCommandContext } from './command-types.ts'
import type { FlagValues } from './flags.ts'
import { humanize } from './terminal.ts'
import type { ServiceParams } from '../../api/sent-params.ts'

/** Lists why lookups after the time `after`, in Unix ms, may be missing. */
export function listUnknowns(observation: ObservationJson, after = 0): readonly string[] {
  const { silentMembers } = observation
  const gaps = observation.gaps.filter(({ to }) => Date.parse(to) > after)
  return [
    ...silentMembers.map((name) => `member ${name} did not answer, so its lookups are unknown`),
    ...gaps.map(({ from, to, member }) => {
      const server = member === null ? 'the server' : `member ${member}`
      return humanize(`${server} was down or has lost its lookups between ${from} and ${to}`)
    }),
  ]
}

/** Lists why one name may be in use although it has no lookup. */
export function listBlindSpots({ addedAt, hasSecondaries }: BlindSpotsJson): readonly string[] {
  const young = `the name was added ${addedAt}, so earlier lookups are unknown`
  const served = 'a secondary serves this zone, and Cairn does not see the lookups that it answers'
  return [...(addedAt === undefined ? [] : [humanize(young)]), ...(hasSecondaries ? [served] : [])]
}

export function describeLastLookup(at: string | null, { since }: ObservationJson): string {
  return at ?? `none since the observation began, ${since}`
}

/** Fetches the facts for `show`. Returns undefined from an old or overloaded server. */
export async function fetchLookups(
  url: string,
  subject: ServiceParams | { readonly name: string },
): Promise<Pick<CallersResponse, 'lastAskedAt' | 'clientCount' | 'observation'> | undefined> {
  try {
    const { lastAskedAt, clientCount, observation } = await ('serviceName' in subject
      ? callRoute(url, 'GET /service/callers', { ...subject, limit: 0 })
      : callRoute(url, 'GET /record/callers', { ...subject, limit: 0 }))
    return { lastAskedAt, clientCount, observation }
  } catch (error) {
    if (hasCode(error, 'not_found', 'unavailable')) return undefined
    throw error
  }
}

export function summarizeLookups(
  lookups: Awaited<ReturnType<typeof fetchLookups>>,
): readonly string[] {
  if (lookups === undefined) return []
  const { lastAskedAt, clientCount, observation } = lookups
  const last = (lastAskedAt === null ? '' : 'last ') + describeLastLookup(lastAskedAt, observation)
  return [
    clientCount === 0 ? last : `${last}, ${countOf(clientCount, 'known client')}`,
    ...listUnknowns(observation, Date.parse(lastAskedAt ?? observation.since)),
  ]
}

/** Applies `--not-asked-for` to the pages of a list. */
export class NotAskedFilter {
  readonly form: { readonly notAskedFor?: string }
  readonly #ms: number | undefined
  readonly #context: ClientCommandContext
  readonly #warned = new Set<string>()
  readonly #young = new Set<string>()
  readonly #atSecondaries = new Set<string>()

  constructor(flags: FlagValues<'not-asked-for'>, context: ClientCommandContext) {
    const text = flags.get('not-asked-for')
    this.#ms = parseDuration(text ?? '')
    if (text !== undefined && !this.#ms)
      throw invalid('--not-asked-for must be a duration such as 30d')
    this.form = text === undefined ? {} : { notAskedFor: text }
    this.#context = context
  }

  /** Warns of what a page does not know. Throws if an older server has ignored the filter. */
  check(observation: ObservationJson | undefined): void {
    if (this.#ms === undefined) return
    if (observation === undefined) {
      throw new CairnError('not_found', 'the server is too old for --not-asked-for; upgrade it')
    }
    const from = Date.now() - this.#ms
    const { since } = observation
    const late =
      Date.parse(since) > from ? [humanize(`lookups have been observed only since ${since}`)] : []
    for (const warning of [...late, ...listUnknowns(observation, from)]) {
      if (!this.#warned.has(warning)) warn(this.#context, warning)
      this.#warned.add(warning)
    }
  }

  /** Notes why a listed name may be in use all the same. `zone` is that of a record. */
  note(name: string, { addedAt, hasSecondaries }: BlindSpotsJson, zone = ''): void {
    if (addedAt !== undefined) this.#young.add(name)
    if (hasSecondaries) this.#atSecondaries.add(zone)
  }

  /** Warns of what `note` has collected. Call it after the last page. */
  warnOfBlindSpots(): void {
    const period = this.form.notAskedFor
    if (this.#young.size > 0) {
      const names = listNames([...this.#young].toSorted())
      const effect = 'Lookups from before a name was added are unknown'
      warn(this.#context, `added less than ${period} ago: ${names}. ${effect}`)
    }
    if (this.#atSecondaries.size > 0) {
      const zones = listNames([...this.#atSecondaries].toSorted())
      const effect = 'Cairn does not see the lookups that they answer'
      warn(this.#context, `secondaries serve ${zones}. ${effect}`)
    }
  }
}
