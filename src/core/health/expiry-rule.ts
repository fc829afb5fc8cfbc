/** The rule that sets the time at which an ephemeral instance is removed, or that suspends it. */
export type ExpiryRule =
  | 'no_heartbeat'
  | 'connection_ended'
  | 'report_delay'
  | 'waits_for_owner'
  | 'count_restarted'
  | 'client_moving'
  | 'reconnect_wave'
  | 'loading'
  | 'isolated'
  | 'expiry_disabled'
