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
}

export interface DefinitionResponse {
  /** The service's table in a service file. */
  readonly definition: Readonly<Record<string, unknown>>
  /** Describes each password, and each value that a definition cannot express. */
  readonly omitted: readonly string[]
}
