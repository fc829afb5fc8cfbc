/** A change for the worse of one DNS name. Names have no final dot. */
export interface Risk {
  readonly kind:
    | 'no_healthy_instance'
    | 'no_address'
    | 'below_min_healthy'
    | 'part_unserved'
    | 'subscriber_unserved'
    | 'empty_share'
    | 'site_unserved'
    | 'site_on_canary'
    | 'alias_without_target'
    | 'alias_loop'
    | 'hides_answer'
    | 'hides_domain'
    | 'delegation_unresolved'
    | 'name_in_use'
    | 'has_subscribers'
    | 'address_lost'
    | 'target_hidden'
    | 'zero_share_lifted'
    | 'secondaries_unserved'
    | 'primary_removed'
    | 'writes_to_replica'
    | 'check_target_shared'
    | 'cluster_excluded'
  readonly name: string
  /**
   * The name at which an alias ends, the wildcard or zone file that would be hidden, or the zone
   * whose transfers would lose names.
   */
  readonly target?: string | undefined
  /**
   * For `empty_share` and `zero_share_lifted`, the part of the split. `*` stands for the remaining
   * instances.
   */
  readonly selector?: string | undefined
  readonly percent?: number | undefined
  /** For `check_target_shared`, the address of an instance that would gain traffic. */
  readonly instance?: string | undefined
  /** For `check_target_shared`, the address at which that instance and another are checked. */
  readonly checkTarget?: string | undefined
  /** For `below_min_healthy`, the number of healthy instances that would be left in traffic. */
  readonly healthy?: number | undefined
  /** For `below_min_healthy`, the number that the service requires. */
  readonly required?: number | undefined
  /** Up to five instances that were to take over, and have failed the check before the change. */
  readonly failedReceivers?: readonly string[] | undefined
  /** For `cluster_excluded` and `subscriber_unserved`, up to five of the clusters. */
  readonly clusters?: readonly string[] | undefined
  /** The site whose clients are affected, if the others are not. */
  readonly site?: string | undefined
  /** The record types that the name would lose. */
  readonly types?: readonly string[] | undefined
  /** For `name_in_use`, the time of the last lookup in Unix ms. */
  readonly lastAskedAt?: number | undefined
  /** For `name_in_use`, the number of known clients. */
  readonly clients?: number | undefined
  /** For `name_in_use`, the time since which `clients` counts, in Unix ms. */
  readonly clientsSince?: number | undefined
  /** For `name_in_use`, the client that asked last. Only administrators get it. */
  readonly lastClient?: string | undefined
  /** For `name_in_use`, up to ten services that run on the clients. Only for administrators. */
  readonly callingServices?: readonly string[] | undefined
  /** The least number of such services that `callingServices` leaves out, if there are any. */
  readonly unlistedServices?: number | undefined
  /**
   * For `has_subscribers`, `subscriber_unserved` and `cluster_excluded`, some of the Nacos clients,
   * such as `10.0.0.9 (gateway)`.
   */
  readonly subscribers?: readonly string[] | undefined
  /** True if the server refuses the change until the caller accepts this name. */
  readonly refuses?: true | undefined
}

/** A name that would disappear while Cairn cannot tell whether it is in use. */
export interface UnknownUse {
  readonly name: string
  /** Why lookups may have gone unnoticed, such as `member b did not answer`. */
  readonly reason: string
  /** True if the server refuses the change until the caller accepts this name. */
  readonly refuses?: true | undefined
}

/** What a change would break. */
export interface RiskReport {
  /** True if the server does not make the change. */
  readonly isRefused: boolean
  /** The first 1,000 risks of names that the caller may read. Those that refuse come first. */
  readonly risks: readonly Risk[]
  /** The number of other risks. */
  readonly unlistedRisks: number
  /** How many risks and unknown uses refuse the change, but are not listed. Absent if none. */
  readonly unlistedRefusals?: number | undefined
  /** The accepted names on which the change has no effect that needs accepting. Absent if none. */
  readonly unusedAccepts?: readonly string[] | undefined
  /** The number of names that would disappear while Cairn cannot tell whether they are in use. */
  readonly unobservedNames: number
  /** The first 1,000 of those names that the caller may read. Absent if there are none. */
  readonly unknownUses?: readonly UnknownUse[] | undefined
  /** The number of outside names about which no upstream server was asked, or none answered. */
  readonly uncheckedNames: number
  /** The new zones about which no upstream server answered. */
  readonly uncheckedZones: readonly string[]
}
