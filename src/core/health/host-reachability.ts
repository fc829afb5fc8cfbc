import { canonicalHost } from '../../kernel/address.ts'
import type { HealthCheck } from './check.ts'

/** A host that is silent for longer than this is down, even if this server seems to be cut off. */
export const ISOLATION_MAX_MS = 600_000
/** Fewer hosts are more likely to fail together than this server's network is. */
export const SILENT_HOSTS_MIN = 3
/** Maximum number of hosts that are checked out of turn to test this server's network. */
const SAMPLE_MAX = 32

interface Checked {
  readonly check: Pick<HealthCheck, 'ip'>
}

/** Returns one target of each host. */
export function onePerHost<Target extends Checked>(targets: Iterable<Target>): readonly Target[] {
  const byHost = new Map<string, Target>()
  for (const target of targets) byHost.set(canonicalHost(target.check.ip), target)
  return [...byHost.values()]
}

/** Returns targets on different hosts, evenly spread because neighbours tend to fail together. */
export function sampleHosts<Target extends Checked>(targets: Iterable<Target>): readonly Target[] {
  const all = onePerHost(targets)
  const step = Math.ceil(all.length / SAMPLE_MAX)
  return all.filter((_target, i) => i % step === 0)
}
