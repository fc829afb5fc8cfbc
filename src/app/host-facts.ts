import { existsSync, readFileSync } from 'node:fs'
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
    descriptorsMax: readDescriptorLimit(),
  }
}

/** Node raises the soft limit to the hard one when it starts. Only Linux has this file. */
function readDescriptorLimit(): number | undefined {
  const path = '/proc/self/limits'
  const text = existsSync(path) ? readFileSync(path, 'utf8') : ''
  return Number(/^Max open files +(\d+)/m.exec(text)?.[1]) || undefined
}
