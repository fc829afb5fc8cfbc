import { availableParallelism, hostname, totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { CAN_SHARE_PORTS } from '../adapters/dns/listen.ts'
import type { HostFacts } from './settings/define-setting.ts'

/** Reads the properties of this host on which default settings depend. */
export function readHostFacts(): HostFacts {
  // The limit of the process's cgroup. Without one, the value is 0 or exceeds the host's memory.
  const constrained = process.constrainedMemory() || Infinity
  return {
    name: hostname(),
    cores: availableParallelism(),
    canSharePorts: CAN_SHARE_PORTS,
    memoryBytes: Math.min(totalmem(), constrained),
    heapBytes: getHeapStatistics().heap_size_limit,
  }
}
