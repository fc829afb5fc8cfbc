import type { InstanceReason, NoCnameCause } from './reasons.ts'

/** Human-readable explanation of each cause of the reason `no_address`. */
export const NO_CNAME_TEXT: Readonly<Record<NoCnameCause, string>> = {
  mixed: 'host name, but other instances have IP addresses: set dns.cname=true to return it too',
  addresses_only: 'host name, but this query returns only the IP addresses of a mixed service',
  alias: 'host name, but an ALIAS returns only IP addresses',
  single_label: 'a single-label host name cannot be a CNAME target: register the full name',
  own_name: 'the host is a name of this service, so a CNAME would point to itself',
}

/** Explains an instance that `isLeftUnhealthy`, in place of the reason `check_failed`. */
export const LEFT_UNHEALTHY_TEXT: string =
  'failed its check before that was turned off, and stays unhealthy; ' +
  'to bring it back, set a check that it passes, or delete the instance and add it again'

/** Human-readable explanation of each reason why DNS includes or omits an instance. */
export const REASON_TEXT: Readonly<Record<InstanceReason, string>> = {
  healthy: 'healthy',
  leaving: 'draining: still returned briefly, with a short TTL',
  protect_threshold: 'unhealthy, but returned: the service is below its protect threshold',
  fail_open: 'unhealthy, but returned: no instance is healthy (dns.fail_open)',
  silent: 'heartbeats have stopped',
  check_failed: 'health checks are failing',
  unhealthy: 'marked unhealthy through the API',
  disabled: 'disabled by its application or by an operator',
  weight_zero: 'weight is 0',
  drained: 'drained by an operator',
  no_address: 'the host is not an IP address and cannot be returned as a CNAME',
  no_target: 'the host is neither an IP address nor a valid DNS name',
  wrong_family: 'the address family (IPv4 or IPv6) does not match the query type',
  other_cluster: 'not in the cluster that the query name selects',
  other_protocol: 'does not have the protocol or port that the query name selects',
  not_local: "instances in the client's own cluster are preferred",
  far: 'in a remote data centre, used only if no local instance is healthy',
  not_chosen: 'not selected for this answer, which holds only some of the instances',
  no_room: 'did not fit in the response',
  pending: 'pending: no health check has passed yet',
  not_selected: "does not match the name's route",
  later_step: 'fallback: an earlier step of the route has a healthy instance',
  standby: 'standby: used only if no other instance is healthy',
  zero_share: 'its part of the split has 0% of the traffic',
  no_role:
    'no role is confirmed: no check has read one, or it is not stored yet; see cairn primary',
  superseded:
    'claims to be primary, but another instance has replaced it; see cairn primary and reinstate',
  contested: 'contests the primary role with another instance; decide with cairn primary',
  duplicate: 'both declared and self-registered: callers get the other entry of this address',
}
