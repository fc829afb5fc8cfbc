/** Matches `X_SERVICE_HOST`, `X_SERVICE_PORT_HTTP`, `X_PORT_8848_TCP_ADDR` and the like. */
const LINK_NAME =
  /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_(?:ADDR|PORT|PROTO))?)$/

/**
 * Returns true for a variable that Kubernetes injects into a pod for a Service in its namespace. A
 * Service named `cairn-dns` yields `CAIRN_DNS_PORT=udp://10.0.0.1:53`, for example, which only its
 * value distinguishes from the setting `dns.port`.
 */
export function isServiceLink(name: string, value: string): boolean {
  return LINK_NAME.test(name) || (name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(value))
}
