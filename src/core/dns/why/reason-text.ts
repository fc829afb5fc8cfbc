import type { InstanceReason } from './reasons.ts'

/** Human-readable explanation of each reason why DNS includes or omits an instance. */
export const REASON_TEXT: Readonly<Record<InstanceReason, string>> = {
  healthy: 'healthy',
  leaving: 'draining: still answered for a moment, with a short TTL',
  protect_threshold: 'unhealthy, but answered: the service is below its protect threshold',
  fail_open: 'unhealthy, but answered: no instance is healthy (dns.fail_open)',
  silent: 'it sends no heartbeats',
  check_failed: 'its health checks fail; for the results: GET /cairn/v1/instance/checks',
  unhealthy: 'it was marked unhealthy by a request',
  disabled: 'disabled by an operator',
  weight_zero: 'its weight is 0',
  drained: 'drained: not answered until cairn drain --undo',
  no_address: 'it was registered with a host name, and this type needs an address',
  no_target: 'its host is neither an address nor a valid DNS name',
  wrong_family: 'its address is of the other family',
  other_cluster: 'it is not in the cluster in the name',
  other_protocol: 'it does not have the protocol or port in the name',
  not_local: "the client's own cluster answers",
  far: 'it is in another data centre, and some here are healthy',
  not_chosen: 'not chosen this time: an answer has fewer records than the service has instances',
  no_room: 'the answer was full',
}
