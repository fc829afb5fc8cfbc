// Each scenario lists events by their second, and what member `c` then says of one instance.
// `c` owns the instance's service. The client has registered through `a` at second 0.
import { assert, expect, test } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { keyOfSpec } from '../../../src/engine/naming/instance-builder.ts'
import { toWrite } from '../../engine/grants.ts'
import { SimRandom } from '../random.ts'
import type { SimHost } from './host.ts'
import { ClusterSimulation, refOf, specOf } from './simulation.ts'
import { instanceAt } from './view.ts'

const SPEC = specOf(0)
const KEY = keyOfSpec(SPEC)
const CONNECTION = connectionId('1_127.0.0.1_1')

/** `2 a stalls 8` pauses `a` for 8 s at second 2. `16 unhealthy` is an expectation. */
const SCENARIOS: Readonly<Record<string, readonly string[]>> = {
  'a silent client is unhealthy after 15 s and removed after 30 s': [
    '14 healthy',
    '16 unhealthy (no_heartbeat)',
    '31 absent',
  ],
  'a heartbeat to any member renews the lease': [
    '10 b reads a heartbeat',
    '24 healthy',
    '26 unhealthy (no_heartbeat)',
    '27 a reads a heartbeat',
    '30 healthy',
  ],
  "a stall of the client's member does not count": [
    '2 a stalls 8',
    '20 healthy (overloaded)',
    '24 unhealthy (overloaded)',
    '39 absent',
  ],
  'a stall of another member counts': ['2 b stalls 8', '16 unhealthy (no_heartbeat)'],
  'a member that is gone for 10 s has lost its clients': [
    '2 a stalls 60',
    '19 healthy (overloaded)',
    '21 unhealthy (overloaded)',
    '36 absent',
    '70 absent',
  ],
  "the timeouts of an overloaded member's client begin when it has caught up": [
    '1 a lags',
    '200 healthy (overloaded)',
    '200 a catches up',
    '214 healthy (overloaded)',
    '218 unhealthy (overloaded)',
  ],
  'a client that changes members may wait 55 s for a hung one': [
    '5 c reads a heartbeat',
    '6 b stalls 300',
    '74 healthy (overloaded)',
    '76 unhealthy (overloaded)',
    '91 absent',
  ],
  'an excuse does not undo a verdict': [
    '16 unhealthy (no_heartbeat)',
    '17 a lags',
    '40 c stalls 4',
    '60 unhealthy (overloaded)',
  ],
  'the timeouts begin anew when all members have restarted': [
    '10 a restarts',
    '10 b restarts',
    '10 c restarts',
    '24 healthy (count_restarted)',
    '28 unhealthy (count_restarted)',
  ],
  'a restarted member does not revive its client that the peers have marked': [
    '1 c reads a heartbeat',
    '5 c dies',
    '26 c restarts',
    '28 unhealthy (waits_for_owner)',
  ],
  'a gRPC client has 60 s to leave a member that has died': [
    '1 a accepts a connection',
    '10 a dies',
    '67 healthy (client_moving)',
    '72 absent',
  ],
  'an overloaded member does not hand back a connection that ended long ago': [
    '1 a accepts a connection',
    '2 a lags',
    '3 a sends its client away',
    '4 a is cut off 100',
    '70 absent',
    '130 absent',
  ],
  'without expiry, a restart of the owner revives no dead instance': [
    '40 unhealthy (expiry_disabled)',
    '40 c restarts',
    '45 unhealthy (expiry_disabled)',
    '120 unhealthy (expiry_disabled)',
  ],
  'without expiry, a lost connection is unhealthy until its member is back': [
    '1 a accepts a connection',
    '2 a stalls 80',
    '70 unhealthy (expiry_disabled)',
    '82 a hears its connection',
    '90 healthy',
  ],
}

test.each(Object.entries(SCENARIOS))('%s', async (title, lines) => {
  const settings = { size: 3, wallErrorMs: 0, expiresInstances: !title.startsWith('without') }
  const sim = new ClusterSimulation(settings, new SimRandom(1))
  const [a, , c] = sim.hosts.values()
  assert(a && c)
  for (const host of sim.hosts.values()) sim.start(host)
  await sim.runUntil(75_000)
  const ref = [0, 1, 2, 3, 4, 5]
    .map(refOf)
    .find((one) => c.member?.cluster?.membership.isOwner(one))
  assert(ref)
  const events: Record<string, (host: SimHost, seconds: number) => unknown> = {
    'reads a heartbeat': ({ member }) => member?.naming.lightBeat(toWrite(ref), KEY),
    stalls: (host, seconds) => host.pause(seconds * 1_000),
    lags: (host) => (host.lagMs = Infinity),
    'catches up': (host) => (host.lagMs = 0),
    dies: (host) => host.kill(false),
    restarts: (host) => (host.kill(false), sim.start(host)),
    'is cut off': ({ name }, seconds) => {
      for (const peer of sim.names) sim.network.cut(name, peer, seconds * 1_000)
    },
    'sends its client away': (host) => host.close(CONNECTION, 'moved'),
    'hears its connection': (host) => host.isActive(CONNECTION),
    'accepts a connection': async (host) => {
      await host.member?.naming.deregister(toWrite(ref), KEY)
      host.open(CONNECTION)
      await host.member?.connections.register(toWrite(ref), CONNECTION, [SPEC])
    },
  }
  await a.member?.naming.register(toWrite(ref), SPEC)
  const played: string[] = []
  for (const line of lines) {
    const [, second, name, event = '', seconds] =
      /^(\d+) (?:([abc]) (\D+?)(?: (\d+))?$)?/.exec(line) ?? []
    await sim.runUntil(75_000 + Number(second) * 1_000)
    const host = sim.hosts.values().find((one) => one.name === name)
    const act = events[event]
    if (host && act) await act(host, Number(seconds))
    const instance = instanceAt(c, ref, KEY)
    const rule = instance && c.member?.health.leaseStatusOf(ref, instance)?.rule
    const health = instance ? (instance.healthy ? 'healthy' : 'unhealthy') : 'absent'
    played.push(act ? line : `${second} ${health}${rule ? ` (${rule})` : ''}`)
  }
  expect(played).toEqual(lines)
})
