import { asObjects, asString } from '../../kernel/json.ts'
import type { ProbeResult } from './check.ts'

const OUTCOMES: readonly ProbeResult['outcome'][] = ['passed', 'failed', 'silent', 'untried']

/** The failures that a firewall or a broken path can cause, without a word from the application. */
const PATH_ERRORS: ReadonlySet<string> = new Set(['refused', 'reset', 'no_answer', 'tls_handshake'])
/** The error of a check that a setting forbids. */
export const FORBIDDEN = 'network_not_allowed'
/** The error of a check whose host name is denied, while a last address accepts connections. */
export const NAME_DENIED = 'name_denied'
/**
 * The error of a check whose host name is denied, while no last address accepts connections. It is
 * also the error for a name of Cairn's own that has no address.
 */
export const NAME_NOT_FOUND = 'name_not_found'

export type Finding = Pick<ProbeResult, 'outcome' | 'error'>

/** What one member found when it ran a check. */
export interface Opinion extends Finding {
  readonly member: string
}

/**
 * Returns true if a check got no response from the application, so that another member may fare
 * better. A response is not repeated, or flaky instances would look healthier. Neither is a check
 * that the settings forbid or limit.
 */
export function needsOpinions({ outcome, error }: Finding): boolean {
  if (outcome === 'failed') return PATH_ERRORS.has(error)
  return outcome !== 'passed' && error !== FORBIDDEN && error !== 'too_many_on_host'
}

/**
 * Returns true if the settings do not let a check run, which makes its instance like one without a
 * check. After any other check that could not run, the instance has not passed.
 */
export function isNotAllowed({ outcome, error }: Finding): boolean {
  return outcome === 'untried' && (error === FORBIDDEN || error === 'checks_disabled')
}

/** Returns the finding that counts, which is that of the check that got furthest. */
export function weighOpinions(own: Finding, opinions: readonly Finding[]): Finding {
  const { outcome, error } = opinions.reduce(
    (best, next) => (rankOf(next) < rankOf(best) ? next : best),
    own,
  )
  return { outcome, error }
}

function rankOf({ outcome, error }: Finding): number {
  // A connection outweighs silence, and a denial on a member that knows only an outdated address.
  if (error === NAME_DENIED) return 2 * OUTCOMES.indexOf('silent') - 0.5
  const isVague = outcome === 'untried' ? error !== NAME_NOT_FOUND : PATH_ERRORS.has(error)
  return 2 * OUTCOMES.indexOf(outcome) + Number(isVague)
}

/** Returns true if the host has responded, even if only by refusing the connection. */
export function hasResponded({ outcome }: Finding): boolean {
  return outcome === 'passed' || outcome === 'failed'
}

/** Reads a peer's finding. An unknown outcome counts as `untried`. */
export function readFinding({ outcome, error }: Readonly<Record<string, unknown>>): Finding {
  return { outcome: OUTCOMES.find((name) => name === outcome) ?? 'untried', error: asString(error) }
}

export function readOpinions(json: unknown): readonly Opinion[] {
  return Array.from(asObjects(json), (each) => {
    return { ...readFinding(each), member: asString(each['member']) }
  })
}
