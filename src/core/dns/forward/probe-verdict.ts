import type { UpstreamFailure } from './upstream-failure.ts'

/** What one round of probing has shown about an upstream. */
export interface ProbeFindings {
  /** The result for the probe's own name, which no cache can hold. */
  readonly newName: 'answer' | 'own_proof' | 'network_error' | 'no_answer'
  /** True if the server has answered the name of an earlier probe. */
  readonly hasResolvedNewNames: boolean
  /** True if the probe repeated a question of a client. */
  readonly hasRepeated: boolean
  /** True if the server again failed the last question that it had missed. */
  readonly hasMissedAgain: boolean
  /** True if the server gave a usable response to any query during the round. */
  readonly hasAnswered: boolean
  /** True if the server gave an unusable response to any query during the round. */
  readonly hasRejected: boolean
}

/**
 * `known_names_only` is a server that fails the probe's name by design, as at a site without
 * outside access. `cut_off` is one that used to resolve such names and now answers only some, as a
 * cache does after losing its uplink.
 */
export type ProbeVerdict = 'working' | 'known_names_only' | 'cut_off' | UpstreamFailure

export function judgeProbe(findings: ProbeFindings): ProbeVerdict {
  const { newName, hasResolvedNewNames, hasMissedAgain } = findings
  if (newName === 'own_proof') return 'looping'
  if (newName === 'answer') return 'working'
  if (findings.hasAnswered)
    return hasResolvedNewNames && hasMissedAgain ? 'cut_off' : 'known_names_only'
  if (newName === 'network_error') return 'unreachable'
  if (!findings.hasRejected) return 'silent'
  // Refusing the probe's name is no failure until the server has failed a client's name too.
  return findings.hasRepeated ? 'refusing' : 'known_names_only'
}

/** Returns why a server with this verdict is down, or undefined if it still answers clients. */
export function failureOf(verdict: ProbeVerdict): UpstreamFailure | undefined {
  const isUp = verdict === 'working' || verdict === 'known_names_only' || verdict === 'cut_off'
  return isUp ? undefined : verdict
}
