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
  | 'overloaded'
  | 'isolated'
  | 'servers_cut'
  | 'expiry_disabled'

export const EXPIRY_RULE_TEXT: Readonly<Record<ExpiryRule, string>> = {
  no_heartbeat: 'its heartbeats have stopped',
  connection_ended: 'its connection has ended',
  report_delay: 'its heartbeats have stopped, and another member may still report one',
  waits_for_owner: "its heartbeats have stopped, and the service's owner may remove it 15 s sooner",
  count_restarted: 'its timeout began anew after a start, a cut, or a time in which expiry was off',
  client_moving: 'its client has lost a member, and may still register on another',
  reconnect_wave:
    'its client has lost a member, and other such clients are still registering again',
  loading: 'this member is loading data from the cluster',
  overloaded: 'a server is overloaded or hangs, and may not have read what its client sent',
  isolated: 'this server seems to have lost its network',
  servers_cut: 'the two servers are cut from each other, and its client may be using the other one',
  expiry_disabled: 'an operator has turned expiry off',
}
