import type { GuardJson, TriedInstanceJson } from './risks.ts'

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

/** The plan for one service. */
export interface ServicePlanJson {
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
  /** The added instances that get traffic once they are healthy. */
  readonly addedToTraffic?: readonly string[] | undefined
  /** The added instances that only the names in `zeroShareNames` return. */
  readonly addedAtZeroShare?: readonly string[] | undefined
  /** The labels of the extra names whose instances have a share of 0%. */
  readonly zeroShareNames?: readonly string[] | undefined
  /** The instances that were applied without an owner, and that the definition omits. */
  readonly unlisted?: readonly string[] | undefined
  /** Milliseconds until the instances that the change took out have expired from DNS caches. */
  readonly clearInMs?: number | undefined
}

export interface ApplyResponse extends ServicePlanJson, GuardJson {}

/** One service in the body of PUT `definitions`. */
export interface ReleasedServiceJson {
  readonly namespaceId?: string | undefined
  readonly serviceName: string
  /** The service's table in a service file. Absent if the owner no longer lists the service. */
  readonly definition?: Readonly<Record<string, unknown>> | undefined
  /**
   * Whether to remove what the definition omits. If absent, a definition that has `instances` and
   * does not route by role is taken to be complete.
   */
  readonly prune?: boolean | undefined
  /** Whether to remove the instances that the plan has reported as `unlisted`. */
  readonly removeUnlisted?: boolean | undefined
}

export interface ReleaseBody {
  readonly services: readonly ReleasedServiceJson[]
  /** The accepted names, for a list that is too long for the query. */
  readonly accept?: readonly string[] | undefined
}

export interface ReleaseResponse extends GuardJson {
  readonly changed: boolean
  /** In the order of the request. */
  readonly services: readonly ServicePlanJson[]
}

/** The error response to a change. Which fields it has depends on the `reason`. */
export interface ChangeErrorJson extends GuardJson {
  readonly code: string
  readonly message: string
  readonly reason?: string | undefined
  /** The plans of a release that has changed nothing, in the order of the request. */
  readonly services?: readonly ServicePlanJson[] | undefined
  /** The services that a release has changed before it failed. */
  readonly applied?: readonly ServicePlanJson[] | undefined
  /** The errors that concern one service, each with the position of that service in the request. */
  readonly errors?: readonly { readonly position: number; readonly message: string }[] | undefined
}

/** What a waiting release is waiting for. */
export interface ReleaseProgressJson {
  readonly leftMs: number
  /** The number of instances that would get traffic, and how many of them hold up the switch. */
  readonly needed: number
  readonly awaited: number
  /** The first of those instances. */
  readonly instance?: TriedInstanceJson | undefined
  /** The first selector that has no instance yet. */
  readonly emptyGroup?: { readonly name: string; readonly selector: string } | undefined
}

/** One line of a response to `progress=true`. The last line has `result` or `error`. */
export interface ReleaseEventJson {
  readonly progress?: ReleaseProgressJson | undefined
  readonly result?: ReleaseResponse | undefined
  readonly error?: ChangeErrorJson | undefined
}

export interface ExportResponse {
  /** For the first of the requested services. Null if one does not exist or may not be read. */
  readonly definitions: readonly (DefinitionResponse | null)[]
}

export interface DefinitionResponse {
  /** The service's table in a service file. */
  readonly definition: Readonly<Record<string, unknown>>
  /** Describes each secret, and each value that a definition cannot express. */
  readonly omitted: readonly string[]
}
