import { md5 } from '../../kernel/hash.ts'
import { checkToDigestInput, checkToJson } from '../registry/checkers/check-json.ts'
import { setCheck } from '../registry/checkers/check-updates.ts'
import { headersOf, secretOf, type Checker } from '../registry/checkers/checker.ts'
import { withStoredValues, type CheckHeaders } from '../registry/checkers/secret-headers.ts'
import { ownCheckerOf } from '../registry/clusters.ts'
import { parseClusterName, type ClusterName } from '../registry/ids.ts'
import { ROUTE_KEY } from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'
import { omitKeys, pathOfMetadata, type PolicyEntry } from './definition.ts'

// Reads and writes the settings of a service by policy key. The keys are stored in owners' claims,
// so they must not change: `metadata/KEY`, `threshold`, `check/` and `check/CLUSTER`.

const METADATA = 'metadata/'
const CHECK = 'check/'

export const ROUTE_POLICY_KEY: string = METADATA + ROUTE_KEY

export function policyKeyOf(entry: PolicyEntry): string {
  if (entry.kind === 'check') return checkPolicyKey(entry.cluster)
  return entry.kind === 'metadata' ? metadataPolicyKey(entry.key) : 'threshold'
}

export function metadataPolicyKey(key: string): string {
  return METADATA + key
}

export function checkPolicyKey(cluster: ClusterName | undefined): string {
  return CHECK + (cluster ?? '')
}

export function isCheckPolicyKey(key: string): boolean {
  return key.startsWith(CHECK)
}

/** Returns the dotted name under which a service file sets a policy key. */
export function policyName(key: string): string {
  if (key.startsWith(METADATA)) return pathOfMetadata(key.slice(METADATA.length)).join('.')
  if (key === 'threshold') return 'protect_threshold'
  return key === CHECK ? 'check' : `clusters.${key.slice(CHECK.length)}.check`
}

/** Returns the value of a policy key without any secret, or undefined if it is not set. */
export function policyValue(settings: ServiceSettings, key: string): unknown {
  if (key.startsWith(METADATA)) return settings.metadata.get(key.slice(METADATA.length))
  if (key === 'threshold') return settings.protectThreshold || undefined
  const checker = checkerAt(settings, key)
  return checker && checkToJson(checker)
}

/** Returns the secret of a check, or '' if the key has none. */
export function policySecret(settings: ServiceSettings, key: string): string {
  return secretOf(checkerAt(settings, key))
}

/** Gives the headers of a declared check that `isReplaced` selects their values in `settings`. */
export function withStoredHeaders(
  entry: PolicyEntry,
  settings: ServiceSettings,
  isReplaced: (header: CheckHeaders[number]) => boolean,
): PolicyEntry {
  if (entry.kind !== 'check' || !('headers' in entry.input.checker)) return entry
  const { checker } = entry.input
  const stored = headersOf(checkerAt(settings, policyKeyOf(entry)))
  const headers = withStoredValues(checker.headers, stored, isReplaced)
  return { ...entry, input: { ...entry.input, checker: { ...checker, headers } } }
}

/**
 * Returns a short digest that identifies the declared value. It does not cover passwords. It does
 * cover secret headers, as the stored digests of 0.12.0 do, so no response may contain it.
 */
export function digestOf(entry: PolicyEntry): string {
  const value = entry.kind === 'check' ? checkToDigestInput(entry.input.checker) : entry.value
  return md5(JSON.stringify(value)).slice(0, 12)
}

export function setPolicy(settings: ServiceSettings, entry: PolicyEntry): ServiceSettings {
  if (entry.kind === 'check') return setCheck(settings, entry.cluster, entry.input).settings
  if (entry.kind === 'threshold') return { ...settings, protectThreshold: entry.value }
  return { ...settings, metadata: new Map(settings.metadata).set(entry.key, entry.value) }
}

/** Removes a policy key. A key that this version does not know is ignored. */
export function removePolicy(settings: ServiceSettings, key: string): ServiceSettings {
  if (key.startsWith(METADATA)) {
    return { ...settings, metadata: omitKeys(settings.metadata, key.slice(METADATA.length)) }
  }
  if (key === 'threshold') return { ...settings, protectThreshold: 0 }
  return key.startsWith(CHECK) ? setCheck(settings, clusterOf(key), undefined).settings : settings
}

function checkerAt(settings: ServiceSettings, key: string): Checker | undefined {
  if (!key.startsWith(CHECK)) return undefined
  const cluster = clusterOf(key)
  return cluster === undefined ? settings.check : ownCheckerOf(settings.clusters.get(cluster))
}

function clusterOf(key: string): ClusterName | undefined {
  return key === CHECK ? undefined : parseClusterName(key.slice(CHECK.length))
}
