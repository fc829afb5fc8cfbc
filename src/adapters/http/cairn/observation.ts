import type { BlindSpotsJson, ObservationJson } from '../../../api/callers.ts'
import type { BlindSpots, Observation } from '../../../core/dns/callers/name-use.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import { invalid } from '../../../kernel/errors.ts'
import { isoDate, isoDateOrNull } from './json-replies.ts'
import { exactly } from './exact-fields.ts'

/** Returns the parameter `notAskedFor` in ms, or undefined if it is absent. */
export function parseNotAskedFor(params: RequestParams): number | undefined {
  const text = optionalParam(params, 'notAskedFor')
  const ms = parseDuration(text)
  if (text === '' || (ms !== undefined && ms > 0)) return ms
  throw invalid(`notAskedFor must be a duration such as 30d, got ${text}`)
}

export function observationToJson(observation: Observation): ObservationJson {
  return exactly({
    since: isoDate(observation.since),
    clientsSince: isoDateOrNull(observation.clientsSince),
    gaps: observation.gaps.map(({ from, to, member = null }) => {
      return { from: isoDate(from), to: isoDate(to), member }
    }),
    silentMembers: observation.silent,
  })
}

export function blindSpotsToJson({ addedAt, hasSecondaries }: BlindSpots): BlindSpotsJson {
  return {
    addedAt: addedAt === undefined ? undefined : isoDate(addedAt),
    hasSecondaries: hasSecondaries || undefined,
  }
}
