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

export interface DefinitionsImpactResponse extends RiskReport {
  /** The positions in `definitions` of the services whose new instances can be added first. */
  readonly preparable: readonly number[]
  /** The number of those services' instances that have neither passed nor failed their check. */
  readonly undecidedInstances: number
}
