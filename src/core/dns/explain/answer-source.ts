/** The data that answers a name which is neither a service's nor forwarded. */
export interface AnswerSource {
  /** `stored` is a stored record or zone, and `reverse` the PTR record that follows a host. */
  readonly kind: 'file' | 'service_zone' | 'stored' | 'reverse'
  /** Absent for a stored record outside the stored zones. */
  readonly zone?: string | undefined
  /** True if the name has a stored record that the zone file or the service zone hides. */
  readonly hidesRecord: boolean
}
