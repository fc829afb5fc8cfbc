import type { ServiceRef } from '../registry/state.ts'
import type { ProblemArea, ProblemCode } from './problem-codes.ts'

export interface Problem {
  readonly code: ProblemCode
  /** `error` means that some requests fail now. */
  readonly severity: 'error' | 'warning'
  /** The names of the affected members. */
  readonly members: readonly string[]
  /** The affected settings, zones, certificates, versions, addresses, bridges or webhooks. */
  readonly subjects: readonly string[]
  /** The affected services, those that are down first. */
  readonly services?: readonly ServiceRef[] | undefined
  /** The figure or error text in `message`, for translations. */
  readonly detail?: string | undefined
  readonly message: string
  /** When and where to run `command`, without a final colon. */
  readonly advice: string
  readonly command: string
}

/** A problem with the properties of its kind. */
export interface ListedProblem extends Problem {
  readonly area: ProblemArea
  readonly effect: string
}

const LISTED_MAX = 10

/** Joins names with commas, and counts those beyond the first ten. */
export function listNames(names: readonly string[]): string {
  const more = names.length - LISTED_MAX
  return names.slice(0, LISTED_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '')
}
