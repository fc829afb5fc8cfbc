import type { CheckInput } from '../registry/checkers/check-json.ts'
import type { ClusterName } from '../registry/ids.ts'
import type { Instance, Metadata } from '../registry/instance.ts'
import { STORED_POLICY_KEYS } from '../registry/policy-keys.ts'
import { NAME_PREFIX } from '../registry/routing.ts'

// A definition is the desired state of one service. Its JSON form is the `[service.NAME]` table of
// a service file, so the CLI and the API share one parser.

export interface InstanceDefinition extends Pick<
  Instance,
  'ip' | 'port' | 'cluster' | 'weight' | 'metadata'
> {
  /** Undefined to keep the current value, which an operator may have set. */
  readonly enabled: boolean | undefined
}

/** One setting of a service that an owner can declare. */
export type PolicyEntry =
  | { readonly kind: 'metadata'; readonly key: string; readonly value: string }
  | { readonly kind: 'threshold'; readonly value: number }
  | { readonly kind: 'check'; readonly cluster?: ClusterName; readonly input: CheckInput }

export interface ServiceDefinition {
  readonly policy: readonly PolicyEntry[]
  readonly instances: readonly InstanceDefinition[]
}

/** Maximum number of instances in one definition. */
export const DEFINITION_INSTANCES_MAX = 10_000
/** Maximum number of clusters in one definition. Planning copies all clusters for each check. */
export const DEFINITION_CLUSTERS_MAX = 1_000

/** Returns the path at which a definition sets a key of service metadata. */
export function pathOfMetadata(key: string): readonly string[] {
  if (key.startsWith(NAME_PREFIX)) return ['names', key.slice(NAME_PREFIX.length)]
  const name = STORED_POLICY_KEYS.get(key)?.name
  return name === undefined ? ['metadata', key] : [name]
}

/** Returns a copy of the metadata without the given keys. */
export function omitKeys(metadata: Metadata, ...keys: readonly string[]): Metadata {
  return new Map([...metadata].filter(([key]) => !keys.includes(key)))
}
