import { asObjects, asString } from '../../kernel/json.ts'
import type { ProbeResult } from './check.ts'

/** The outcomes of a check. Among members, an earlier entry counts more. */
const OUTCOMES: readonly ProbeResult['outcome'][] = ['passed', 'failed', 'silent', 'untried']

export type Finding = Pick<ProbeResult, 'outcome' | 'error'>

/** What one member found when it ran a check. */
export interface Opinion extends Finding {
  readonly member: string
}

/** Returns the finding that counts. Any pass wins, and any response outweighs silence. */
export function weighOpinions(own: Finding, opinions: readonly Finding[]): Finding {
  const { outcome, error } = opinions.reduce((best, next) => {
    return OUTCOMES.indexOf(next.outcome) < OUTCOMES.indexOf(best.outcome) ? next : best
  }, own)
  return { outcome, error }
}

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
