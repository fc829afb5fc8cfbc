import { expect, test } from 'vitest'
import { judgeProbe, type ProbeFindings } from '../../../../src/core/dns/forward/probe-verdict.ts'

const NOTHING: ProbeFindings = {
  newName: 'no_answer',
  hasResolvedNewNames: false,
  hasRepeated: false,
  hasMissedAgain: false,
  hasAnswered: false,
  hasRejected: false,
}

test.each<[Partial<ProbeFindings>, string]>([
  [{ newName: 'answer' }, 'working'],
  [{ newName: 'own_proof' }, 'looping'],
  [{ newName: 'network_error' }, 'unreachable'],
  [{}, 'silent'],
  [{ hasRejected: true }, 'known_names_only'],
  [{ hasRejected: true, hasRepeated: true }, 'refusing'],
  [{ hasAnswered: true, hasMissedAgain: true }, 'known_names_only'],
  [{ hasAnswered: true, hasResolvedNewNames: true }, 'known_names_only'],
  [{ hasAnswered: true, hasResolvedNewNames: true, hasMissedAgain: true }, 'cut_off'],
])('a probe that finds %j says %s', (findings, verdict) => {
  expect(judgeProbe({ ...NOTHING, ...findings })).toBe(verdict)
})
