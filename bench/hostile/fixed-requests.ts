import { EXPENSIVE_QUERIES } from './dns-bursts.ts'
import { GRPC_BURSTS } from './grpc-bursts.ts'
import { pipelined, read, VALID_REQUESTS } from './http-requests.ts'
import { LARGE_READS } from './large-registry.ts'
import type { HostileRequest } from './send.ts'

/** The fixed requests tried before random ones: every route, and all large reads. */
export const FIXED_REQUESTS: readonly HostileRequest[] = [
  ...VALID_REQUESTS,
  ...LARGE_READS.map(read),
  ...['/livez', ...LARGE_READS].map(pipelined),
  ...EXPENSIVE_QUERIES,
  ...GRPC_BURSTS,
]
