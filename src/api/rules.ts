export interface RulesResponse {
  /** The number of rules, including those beyond the limit. */
  readonly count: number
  readonly rules: readonly RuleJson[]
}

/** A drain that an undrain has not ended. */
export interface OtherDrainJson {
  /** The account that made the rule, or the address of an anonymous caller. */
  readonly by: string
  /** The label of `--owner`, which owns the rule instead of that account. */
  readonly owner?: string | undefined
  readonly at: string
  /** Present if the caller's undrain ends the drain without `owner` and `force`. */
  readonly isOwn?: true | undefined
}

/** A drain, or the override of one field. It ends with the first of its ends. */
export interface RuleJson extends OtherDrainJson {
  readonly ip: string
  /** Absent for the rule of a host. */
  readonly port?: number | undefined
  /** Present if the rule covers only this cluster. */
  readonly cluster?: string | undefined
  /** Present if the rule covers only the ephemeral, or only the persistent instance. */
  readonly isEphemeral?: boolean | undefined
  /** The service of an address, or those that a host's rule covers. `*` is a wildcard. */
  readonly services: readonly Readonly<Record<'namespace' | 'group' | 'name', string>>[]
  /** The number of a host's instances that were returned to traffic one by one. Absent if none. */
  readonly exempt?: number | undefined
  /** `out`, `out_of_dns`, or the overridden field: `enabled`, `weight` or `metadata.KEY`. */
  readonly effect: string
  /** The value of an overridden field. Null removes a metadata key. */
  readonly value?: string | number | boolean | null | undefined
  /** How an operator ends the rule. */
  readonly endedBy: 'undrain' | 'reset'
  /** Present if the rule ends at a time. */
  readonly until?: string | undefined
  /** Present if the rule ends when its instances deregister or expire. */
  readonly endsWithRegistration?: true | undefined
  /** Present if a stop hook has made the rule, which ends when the application registers again. */
  readonly endsWithRestart?: true | undefined
  /** Present while the rule has no instance. It ends at this time, unless one registers. */
  readonly vacantUntil?: string | undefined
}
