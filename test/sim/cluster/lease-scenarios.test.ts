// Each scenario lists events by their second, and what the last member then says of one instance.
// It owns the instance's service. The client has registered through `a` at second 0.
import { assert, describe, expect, test } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { keyOfSpec } from '../../../src/engine/naming/instance-builder.ts'
import { toWrite } from '../../engine/grants.ts'
import { SimRandom } from '../random.ts'
import type { SimHost } from './host.ts'
import { ClusterSimulation, refOf, specOf, type ClusterSettings } from './simulation.ts'
import { instanceAt } from './view.ts'

const SPEC = specOf(0)
const KEY = keyOfSpec(SPEC)
const CONNECTION = connectionId('1_127.0.0.1_1')

/** `2 a stalls 8` pauses `a` for 8 s at second 2. `16 unhealthy` is an expectation. */
type Scenarios = Readonly<Record<string, readonly string[]>>

const THREE_MEMBERS: Scenarios = {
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
  'a long pause does not bring back a client that has died meanwhile': [
    '1 a accepts a connection',
    '2 a stalls 73',
    '70 absent',
    '75 a loses its connection',
    '77 absent',
    '90 absent',
    '125 absent',
  ],
  'a connection that is silent after a long pause returns only with its next message': [
    '1 a accepts a connection',
    '2 a stalls 73',
    '79 absent',
    '79 a hears its connection',
    '86 healthy',
  ],
  'a second paused member does not hand back a dead client of the first': [
    '1 a accepts a connection',
    '2 b stalls 80',
    '3 a stalls 100',
    '100 absent',
    '103 a loses its connection',
    '110 absent',
    '120 absent',
    '140 absent',
  ],
  'a second paused member passes on a live client of the first': [
    '1 a accepts a connection',
    '2 b stalls 80',
    '3 a stalls 100',
    '100 a is cut from the owner 100',
    '107 absent',
    '107 a hears its connection',
    '119 healthy',
  ],
  'a resumed member gives up a departed client that its peers have removed': [
    '1 c accepts a connection',
    '2 c stalls 73',
    '75 c loses its connection',
    '85 absent',
  ],
  'a client has 40 s to return after a pause that its instance has survived': [
    '1 a accepts a connection',
    '2 a stalls 50',
    '52 a loses its connection',
    '90 healthy',
    '96 unhealthy (connection_ended)',
  ],
  'a client has 40 s to return after a long pause of all members': [
    '1 a accepts a connection',
    '2 a stalls 90',
    '2 b stalls 90',
    '2 c stalls 90',
    '92 a loses its connection',
    '130 healthy',
  ],
}

const WITHOUT_EXPIRY: Scenarios = {
  'an overloaded member does not revive a connection that ended long ago': [
    '1 a accepts a connection',
    '2 a lags',
    '3 a sends its client away',
    '4 a is cut off 100',
    '70 unhealthy (expiry_disabled)',
    '130 unhealthy',
    '131 a changes the metadata',
    '133 unhealthy',
  ],
  "an operator's change of a lost connection does not keep its client unhealthy": [
    '1 a accepts a connection',
    '2 a stalls 80',
    '70 c changes the metadata',
    '82 a hears its connection',
    '95 healthy',
  ],
  'a restart of the owner revives no dead instance': [
    '40 unhealthy (expiry_disabled)',
    '40 c restarts',
    '45 unhealthy (expiry_disabled)',
    '120 unhealthy (expiry_disabled)',
  ],
  'a lost connection is unhealthy until its client is heard again': [
    '1 a accepts a connection',
    '2 a stalls 80',
    '70 unhealthy (expiry_disabled)',
    '86 unhealthy',
    '86 a hears its connection',
    '94 healthy',
  ],
}

const TWO_SERVERS: Scenarios = {
  "a cut keeps the other server's client": [
    '3 a is cut off 100',
    '100 healthy (servers_cut)',
    '115 healthy (count_restarted)',
    '160 absent',
  ],
  "a cut keeps the other server's connection": [
    '1 a accepts a connection',
    '3 a is cut off 100',
    '100 healthy (servers_cut)',
  ],
  "a cut does not keep a server's own client": [
    '1 b reads heartbeats for 100',
    '80 a is cut off 200',
    '120 healthy (waits_for_owner)',
    '130 unhealthy (waits_for_owner)',
  ],
  'a roaming client does not become bound during a cut': [
    '3 b reads heartbeats for 100',
    '10 a is cut off 300',
    '300 healthy (servers_cut)',
  ],
  'a client that skips a heartbeat during a cut may be roaming': [
    '1 b reads heartbeats for 100',
    '80 a is cut off 300',
    '111 b reads a heartbeat',
    '300 healthy (servers_cut)',
  ],
}

describe.each([
  ['three members', { size: 3 }, THREE_MEMBERS],
  ['without expiry', { size: 3, expiresInstances: false }, WITHOUT_EXPIRY],
  ['two servers and a witness', { size: 2 }, TWO_SERVERS],
])('%s', (_, settings, scenarios) => {
  test.each(Object.entries(scenarios))('%s', async (_title, lines) => {
    expect(await play({ ...settings, wallErrorMs: 0 }, lines)).toEqual(lines)
  })
})

/** Returns the lines with what was observed in place of each expectation. */
async function play(
  settings: ClusterSettings,
  lines: readonly string[],
): Promise<readonly string[]> {
  const sim = new ClusterSimulation(settings, new SimRandom(1))
  const [a, ...others] = sim.hosts.values()
  const owner = others.at(-1)
  assert(a && owner)
  for (const host of sim.hosts.values()) sim.start(host)
  await sim.runUntil(75_000)
  const ref = [0, 1, 2, 3, 4, 5]
    .map(refOf)
    .find((one) => owner.member?.cluster?.membership.isOwner(one))
  assert(ref)
  const events: Record<string, (host: SimHost, seconds: number) => unknown> = {
    'reads a heartbeat': ({ member }) => member?.naming.lightBeat(toWrite(ref), KEY),
    'reads heartbeats for': ({ member }, seconds) => {
      for (let ms = 0; ms < seconds * 1_000; ms += 5_000)
        sim.clock.at(sim.clock.now() + ms, () => void member?.naming.lightBeat(toWrite(ref), KEY))
    },
    'changes the metadata': ({ member }) =>
      member?.naming.patchMany(toWrite(ref), [KEY], () => ({ metadata: new Map([['k', 'v']]) })),
    'loses its connection': (host) => host.close(CONNECTION),
    stalls: (host, seconds) => host.pause(seconds * 1_000),
    lags: (host) => (host.lagMs = Infinity),
    'catches up': (host) => (host.lagMs = 0),
    dies: (host) => host.kill(false),
    restarts: (host) => (host.kill(false), sim.start(host)),
    'is cut off': ({ name }, seconds) => {
      for (const peer of sim.names) {
        sim.network.cut(name, peer, seconds * 1_000)
        sim.network.cut(peer, name, seconds * 1_000)
      }
    },
    'is cut from the owner': ({ name }, seconds) => {
      sim.network.cut(name, owner.name, seconds * 1_000)
      sim.network.cut(owner.name, name, seconds * 1_000)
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
    const instance = instanceAt(owner, ref, KEY)
    const rule = instance && owner.member?.health.leaseStatusOf(ref, instance)?.rule
    const health = instance ? (instance.healthy ? 'healthy' : 'unhealthy') : 'absent'
    played.push(act ? line : `${second} ${health}${rule ? ` (${rule})` : ''}`)
  }
  return played
}
