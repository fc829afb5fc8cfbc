/** Derives the facts that an older server does not send from those that it does. */
import type { HostInstanceJson } from '../../../api/hosts.ts'
import type { DrainResponse, InstanceJson } from '../../../api/services.ts'
import type { AnswerSource } from '../../../core/dns/explain/answer-source.ts'
import { HOST_MARK } from '../../../core/registry/drain-marks.ts'
import type { ClusterProblemJson, DnsExplainResponse, OverviewResponse } from './responses.ts'

/** A server of 0.9.0 sends only the sentence, whose wording in that release is fixed. */
export function readAnswerSource({
  source,
  sourceDetails,
}: DnsExplainResponse): AnswerSource | undefined {
  if (source === undefined || sourceDetails !== undefined) return sourceDetails
  const hidesRecord = source.endsWith(', which hides the stored record')
  const [, zone] = / zone (?:file of )?([^,]+)/.exec(source) ?? []
  if (source.startsWith('the zone file')) return { kind: 'file', zone, hidesRecord }
  if (hidesRecord) return { kind: 'service_zone', hidesRecord }
  return { kind: source.startsWith('the stored') ? 'stored' : 'reverse', zone, hidesRecord }
}

/** A server of 0.6.0 shows a host's drain only by its mark. */
export function hasHostDrain({ isHostDrained, isDrained, metadata }: InstanceJson): boolean {
  return isHostDrained === true || (isDrained === true && HOST_MARK in metadata)
}

/** A server of 0.4.0 tells only whether another host has a healthy instance. */
export function namesAtRiskOf({
  namesAtRisk,
  isLast,
  state,
  name,
}: HostInstanceJson): readonly string[] {
  return namesAtRisk ?? (isLast && state === 'well' ? [name] : [])
}

/** Returns the ms until a drain leaves DNS caches. Without `clearInMs`, the clocks must agree. */
export function readClearInMs({ clearInMs, clearOfCachesAt = '' }: DrainResponse): number {
  return clearInMs ?? Date.parse(clearOfCachesAt) - Date.now()
}

const DISK_FULL: ClusterProblemJson = {
  code: 'disk_full',
  severity: 'error',
  message: "The server's disk is full.",
  advice: 'Free space on its host. For the usage',
  command: 'df -h',
}
const ZONE_BROKEN: ClusterProblemJson = {
  code: 'zone_broken',
  severity: 'warning',
  message: 'A zone file has errors.',
  advice: "Find the errors on the server's host",
  command: 'cairn server --check-config',
}

/** Returns the problems that a server of 0.4.0 counts in its overview, but does not describe. */
export function listUndescribedProblems({
  problems,
  counts,
}: OverviewResponse): readonly ClusterProblemJson[] {
  if (problems !== undefined) return []
  return [...(counts?.disk_full ? [DISK_FULL] : []), ...(counts?.broken_zone ? [ZONE_BROKEN] : [])]
}

/** A server of 0.9.0 ignores an import's `files`, and then misses the one file that it expects. */
export function isSingleFileServer({ message }: Error): boolean {
  return message === "Param 'content' is required."
}
