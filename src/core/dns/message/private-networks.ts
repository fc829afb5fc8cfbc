/**
 * The networks that are not reached over the Internet: loopback, private and link-local ones, and
 * the shared address space (RFC 6598), which clouds, VPNs and container platforms use.
 */
export const INTERNAL_NETWORKS: readonly string[] = [
  '127.0.0.0/8',
  '::1/128',
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '169.254.0.0/16',
  'fe80::/10',
  'fc00::/7',
]
