import type { Risk as CoreRisk, RiskReport as CoreReport } from '../core/risks/risk.ts'

export interface Risk extends Omit<CoreRisk, 'lastAskedAt'> {
  /** For `name_in_use`, the time of the last lookup. */
  readonly lastAskedAt?: string | undefined
}

export interface RiskReport extends Omit<CoreReport, 'risks'> {
  /** The first 1,000 risks of names that the caller may read. */
  readonly risks: readonly Risk[]
}

/** One service in the parameter `definitions`. */
export interface DefinitionChangeJson {
  readonly namespaceId: string
  readonly serviceName: string
  /** The JSON text of the definition. Absent if the owner no longer lists the service. */
  readonly definition?: string | undefined
}

/** What `cairn apply --safe --wait` has to do for one service in `definitions`. */
export interface RolloutJson {
  /** The position of the service in `definitions`. */
  readonly position: number
  /** True if an instance that serves would leave a name's answers, or a share would get less. */
  readonly movesTraffic: boolean
  /** True if the change has to wait for POST `service/definition/check/test`. */
  readonly needsTrial: boolean
  /**
   * Why the change cannot be staged: the service routes by role, its routing changes together with
   * too many instances, or it is new and takes over an extra name.
   */
  readonly obstacle?: 'roles' | 'size' | 'name' | undefined
}

export interface DefinitionsImpactResponse extends RiskReport {
  /** The positions in `definitions` of the services whose new instances can be added first. */
  readonly preparable: readonly number[]
  /** The number of those services' instances that have neither passed nor failed their check. */
  readonly undecidedInstances: number
  /** Present with `wait=true`. Has an entry for each service that stays. */
  readonly rollouts?: readonly RolloutJson[] | undefined
}
