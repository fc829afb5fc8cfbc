/** Draws services for a client at 10.0.0.21/24 and fd00::21/64, and computes their shares. */
import type { Rng } from '../../../src/kernel/rng.ts'

/** The cluster that `dns.localities` gives the client. */
export const LOCAL_CLUSTER = 'east'

interface LayoutInstance {
  readonly ip: string
  readonly weight: number
  readonly cluster: string
  readonly isCanary: boolean
}

export interface Layout {
  readonly name: string
  readonly isV6: boolean
  readonly instances: readonly LayoutInstance[]
  /** The canaries' percentage, or 0 if there is no split. */
  readonly percent: number
  readonly prefersLocal: boolean
}

/** The client's subnet, another one in its /16 or /48, and two that are further away. */
const V4_NETWORKS = ['10.0.0.', '10.0.7.', '10.1.0.', '192.168.3.']
const V6_NETWORKS = ['fd00::', 'fd00:0:0:7::', 'fd00:1::', 'fd77::']

export function drawLayout(rng: Rng, name: string): Layout {
  const pick = <T>(all: readonly T[]): T => all[rng.u32() % all.length] as T
  const isV6 = pick([false, false, true])
  const networks = pick([[0], [0], [0, 1], [0, 2, 3], [1, 2], [2, 3], [0, 1, 2, 3]])
  const weights = pick([[1], [1], [1, 1, 3], [1, 2, 5]])
  const percent = pick([0, 0, 10, 50])
  const hasAdjacentHosts = pick([true, false])
  const addresses = Array.from({ length: pick([2, 3, 3, 4, 6, 10]) }, (_, i) => {
    const host = hasAdjacentHosts ? 11 + i : 1 + (rng.u32() % 250)
    return `${(isV6 ? V6_NETWORKS : V4_NETWORKS)[pick(networks)]}${host}`
  })
  const instances = [...new Set(addresses)].map((ip, i) => ({
    ip,
    weight: pick(weights),
    cluster: pick([LOCAL_CLUSTER, LOCAL_CLUSTER, 'west']),
    isCanary: percent > 0 && i % 3 === 1,
  }))
  return { name, isV6, instances, percent, prefersLocal: pick([false, false, true]) }
}

/** Returns a layout's section of a service file. */
export function formatLayout({ name, isV6, instances, percent, prefersLocal }: Layout): string {
  const entries = instances.map(({ ip, weight, cluster, isCanary }) => {
    const address = isV6 ? `[${ip}]:80` : `${ip}:80`
    const metadata = `{ version = "${isCanary ? 'v2' : 'v1'}" }`
    return `{ address = "${address}", weight = ${weight}, cluster = "${cluster}", metadata = ${metadata} }`
  })
  return [
    `[service.${name}]`,
    'check = { type = "none" }',
    `instances = [${entries.join(', ')}]`,
    `locality = "${prefersLocal ? 'prefer' : 'off'}"`,
    percent > 0 ? `split = { "version=v2" = ${percent} }\n` : '',
  ].join('\n')
}

/** Returns the fraction of the lookups in which each address must come first. */
export function sharesOf({ instances, percent, prefersLocal }: Layout): Map<string, number> {
  const local = instances.filter(({ cluster }) => cluster === LOCAL_CLUSTER)
  const eligible = prefersLocal && local.length > 0 ? local : instances
  const parts = Map.groupBy(eligible, ({ isCanary }) => isCanary)
  const shares = new Map(instances.map(({ ip }) => [ip, 0]))
  for (const [isCanary, members] of parts) {
    const partShare = parts.size === 1 ? 1 : (isCanary ? percent : 100 - percent) / 100
    const total = members.reduce((sum, { weight }) => sum + weight, 0)
    for (const { ip, weight } of members) shares.set(ip, (partShare * weight) / total)
  }
  return shares
}
