/** Something that a change of records has done, and that its author may not expect. */
export interface ChangeWarning {
  readonly code:
    | 'ambiguous_label'
    | 'unknown_target'
    | 'special_short_name'
    | 'reverse_dropped'
    | 'leaves_transfer'
    | 'beside_alias'
    | 'addresses_uncovered'
    | 'alias_not_transferred'
  /** The label, name or zone that the warning is about. */
  readonly name: string
  /** The other hosts, the full name, the addresses, the transferred zone or the service. */
  readonly others: readonly string[]
  readonly message: string
}
