import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import { lifeOf, type MemberCheckState } from './view.ts'
import type { ClusterSimulation } from './simulation.ts'

/** Seconds of partition after which a member may have dropped unreachable instances. */
const CUT = 20
/** The longer limit in seconds for a member without a majority, which expires only locally. */
const ALONE = 36
/** Seconds for a member to notice losing or regaining a majority. */
const NOTICED = 10
/** Seconds for a member's changes to reach its peers. */
export const PROPAGATION_SECONDS = 10
/** Seconds for a heartbeat to be reported to connected peers. */
const REPORTED = 3
/** Seconds without a heartbeat after which a member may soon drop a client. */
const UNHEARD = 25

/**
 * Records a member's connectivity. After `lag` seconds of good links it must be fully synchronized.
 */
export function recordLinks(
  sim: ClusterSimulation,
  host: SimHost,
  view: MemberCheckState,
  lag: number,
): void {
  const now = sim.clock.now() / 1_000
  const hosts = [...sim.hosts.values()]
  const near = hosts.filter((other) => {
    if (other === host) return true
    if (other.isAwake && host.isAwake) return sim.reaches(other, host)
    return !sim.isCut(other.name, host.name)
  })
  const isLinked = near.length === hosts.length
  if (!isLinked) view.bad++
  const heard = hosts.filter(({ name }) => !sim.network.isCut(name, host.name))
  const most = Math.max(near.length, heard.length)
  view.alone = 2 * most > hosts.length ? 0 : view.alone + 1
  if (view.alone > NOTICED) view.aloneAt = now
  const isAlone = now - view.aloneAt < NOTICED
  if (!isLinked && view.bad >= (isAlone ? ALONE : CUT)) view.mayMiss = true
  if (isLinked && host.isReady) {
    recordConnected(view, now, lag)
    const hasListener = near.some((other) => other !== host && other.isReady)
    if (hasListener && view.good >= PROPAGATION_SECONDS) view.knownUntil = now - PROPAGATION_SECONDS
  } else {
    view.good = 0
    view.goodSince = undefined
    if (!host.isReady) view.readySince = undefined
  }
  if (view.mayMiss) view.badAt = now
}

function recordConnected(view: MemberCheckState, now: number, lag: number): void {
  if (++view.good >= lag) {
    view.bad = 0
    view.mayMiss = false
  }
  view.goodSince ??= now
  view.readySince ??= now
}

/**
 * Excuses a member from listing a client whose heartbeats reach only members partitioned from it.
 */
export function recordHeartbeats(
  sim: ClusterSimulation,
  host: SimHost,
  view: MemberCheckState,
  client: ClusterClient,
): void {
  if (client.heard === undefined) return
  const now = sim.clock.now() / 1_000
  const at = client.heard.at / 1_000
  const by = sim.hosts.get(client.heard.by)
  const isKnown = by === host || (by && now - at > REPORTED && sim.reaches(by, host))
  if (isKnown) view.heard.set(client.id, at)
  const heardAt = Math.max(view.heard.get(client.id) ?? now, (client.registeredAt ?? 0) / 1_000)
  if (now - heardAt > UNHEARD && view.good === 0) view.shown.delete(lifeOf(client))
}
