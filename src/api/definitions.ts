/** One difference between a service and its definition. */
export interface DifferenceJson {
  readonly action: 'add' | 'change' | 'remove'
  readonly kind: 'instance' | 'policy' | 'owner'
  /** The instance's address, the policy's key in a service file, or the owner's label. */
  readonly name: string
  readonly from?: unknown
  readonly to?: unknown
  readonly passwordChanged?: true | undefined
}

export interface ApplyResponse {
  readonly namespace: string
  readonly service: string
  readonly dns: string
  readonly changed: boolean
  readonly changes: readonly DifferenceJson[]
  /** Describes each object that was left alone although it differs from the definition. */
  readonly notes: readonly string[]
  /** The service's new names that its owner has also applied as extra names of another service. */
  readonly movedNames?: readonly string[] | undefined
  /** The addresses that stay unhealthy, because the change turns off the check that they fail. */
  readonly leftUnhealthy?: readonly string[] | undefined
}

/** An instance that a change gives traffic to, or that is new or gets a new check. */
export interface TriedInstanceJson {
  readonly address: string
  readonly cluster: string
  /** `unchecked` means that no check runs or may run on it, and `untried` that it has no result. */
  readonly outcome: 'passed' | 'failed' | 'unchecked' | 'untried'
  /** The error code of the latest trial, or ''. */
  readonly error: string
  /** The check's timeout in ms. Present only if `error` is `no_answer` or `timeout`. */
  readonly waitedMs?: number | undefined
  readonly healthy: boolean
  /** True if a rollout has added the instance with weight 0. */
  readonly isStaged: boolean
  /** True if the instance's health still follows another check than that of the definition. */
  readonly hasUnsavedCheck: boolean
  /** True if the instance holds up the switch. */
  readonly isAwaited: boolean
  /** The DNS names that depend on the instance. Empty if it gets no traffic. */
  readonly names: readonly string[]
}

export interface TrialResponse {
  /** `needs_check` means that the instances can become healthy only after `step=check`. */
  readonly state: 'ready' | 'needs_check' | 'waiting'
  readonly instances: readonly TriedInstanceJson[]
  /** The selectors and shares that would gain traffic, and have no instance that has passed. */
  readonly emptyGroups: readonly { readonly name: string; readonly selector: string }[]
  /** The value of the parameter `memory` for the next request of the same rollout. */
  readonly memory: string
}

export interface DefinitionResponse {
  /** The service's table in a service file. */
  readonly definition: Readonly<Record<string, unknown>>
  /** Describes each password, and each value that a definition cannot express. */
  readonly omitted: readonly string[]
}
