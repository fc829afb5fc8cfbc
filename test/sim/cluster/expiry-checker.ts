import type { AppliedChange } from '../../../src/core/registry/changes.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import type { ClusterSimulation } from './simulation.ts'

/** A client whose heartbeat was acknowledged within this many ms must not time out. */
const HEARD_MS = 10_000

/** Reports each expiry or timeout of a live client, which the once-a-second check could miss. */
export function watchExpiries(
  sim: ClusterSimulation,
  dropped: (host: SimHost, client: ClusterClient) => void,
  silenced: (host: SimHost, client: ClusterClient) => void,
): void {
  const startedAt = new Map<SimHost, number>()
  const look = (host: SimHost, change: AppliedChange): void => {
    if (!('reason' in change)) return
    const key = change.kind === 'instance_put' ? change.after.key : change.key
    const client = sim.clients.find((one) => one.key === key)
    if (client?.wants !== true || client.registeredAt === undefined) return
    if (change.reason === 'expired') dropped(host, client)
    const { by, at = 0 } = client.heard ?? {}
    const since = Math.max(startedAt.get(host) ?? 0, sim.clock.now() - HEARD_MS)
    const isHeard = by === host.name && at > since
    if (change.reason === 'silent' && isHeard) silenced(host, client)
  }
  sim.onStart.push((host, member) => {
    startedAt.set(host, sim.clock.now())
    member.registry.onCommit((changes) => {
      for (const change of changes) look(host, change)
    })
  })
}
