import { availableParallelism, hostname, totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { CAN_SHARE_PORTS } from '../adapters/dns/listen.ts'
import { readCgroupLimit } from './cgroup-limit.ts'
import type { HostFacts } from './settings/define-setting.ts'

/** Reads the properties of this host on which default settings depend. */
export function readHostFacts(): HostFacts {
  return {
    name: hostname(),
    cores: availableParallelism(),
    canSharePorts: CAN_SHARE_PORTS,
    memoryBytes: Math.min(totalmem(), readCgroupLimit()),
    heapBytes: getHeapStatistics().heap_size_limit,
  }
}
