import { assert, expect, test } from 'vitest'
import { describeDrains } from '../../../src/core/registry/rules/apply-rules.ts'
import { connectionId, parseWeight } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { keyOfSpec } from '../../../src/engine/naming/instance-builder.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { refOf, specOf } from '../../sim/cluster/simulation.ts'
import { sampleOf } from '../../support/long.ts'
import { drain, OWN, undrain } from './operator.ts'
import { toWrite } from '../grants.ts'
import { startCheckedCluster } from '../health/checked-cluster.ts'

const REF = refOf(1)
const SPEC = specOf(1)
const KEY = keyOfSpec(SPEC)
const GRANT = toWrite(REF)
const ADMIN = internalGrant({ action: 'drain_hosts' })
const HOST = { host: SPEC.ip, keeps: false, allowsEmpty: true }
const CONNECTION = connectionId('0_10.0.0.1_1')

const REQUESTS: Record<string, (member: Engine, host: SimHost) => unknown> = {
  register: ({ naming }) => naming.register(GRANT, SPEC),
  'register 5': ({ naming }) => naming.register(GRANT, { ...SPEC, weight: parseWeight(5) }),
  beat: ({ naming }) => naming.fullBeat(GRANT, SPEC),
  connect: ({ connections }, host) => {
    host.open(CONNECTION)
    return connections.register(GRANT, CONNECTION, [SPEC])
  },
  deregister: ({ naming }) => naming.deregister(GRANT, KEY),
  drain: (member) => drain(member, REF, KEY, { coversNacos: true }),
  undrain: (member) => undrain(member, REF, KEY),
  'script drain': (member) => drain(member, REF, KEY, { label: 'unit', coversNacos: true }),
  'script undrain': (member) => undrain(member, REF, KEY, 'unit'),
  'host drain': ({ hostDrains }) => hostDrains.begin(ADMIN, HOST),
  keep: ({ hostDrains }) => hostDrains.begin(ADMIN, { ...HOST, keeps: true }),
  'host undrain': ({ hostDrains }) => hostDrains.end(ADMIN, SPEC.ip, OWN),
  exempt: ({ hostDrains }) => hostDrains.endAt(GRANT, KEY, OWN),
  'set 7': ({ overrides }) =>
    overrides.set(GRANT, [KEY], { makePatch: () => ({ weight: parseWeight(7) }) }),
  kill: (_member, host) => host.kill(false),
  restart: (_member, host) => {
    host.kill(false)
    return host.start()
  },
}

/**
 * Plays steps such as `a drain` on three members. `cut` separates `c` from its peers until the last
 * step, `c minute` is a minute of heartbeats through `c`, and `silence` a minute without any.
 * Returns the distinct drains and weights that the members list afterwards.
 */
async function play(steps: string): Promise<readonly string[]> {
  const { sim } = await startCheckedCluster(3, '30s', 70_000)
  const beatFor = async (seconds: number, hosts: readonly SimHost[]): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      for (const host of hosts) if (host.isReady) host.member?.naming.lightBeat(GRANT, KEY)
      await sim.pass(1_000)
    }
  }
  for (const step of steps.split(', ')) {
    const host = sim.hosts.find(({ name }) => step.startsWith(`${name} `))
    const request = REQUESTS[step.slice(2)]
    if (step === 'cut') for (const other of ['a', 'b']) sim.cut('c', other, 900_000)
    else if (step === 'silence') await beatFor(60, [])
    else if (host && step.endsWith('minute')) await beatFor(60, [host])
    else {
      assert(host?.member && request, step)
      void request(host.member, host)
    }
    await sim.pass(2_000)
  }
  sim.network.heal()
  for (const host of sim.hosts) if (host.member === undefined) void host.start()
  await beatFor(15, sim.hosts)
  const copies = sim.hosts.map(({ member }) => member?.registry.find(REF, KEY))
  return [
    ...new Set(
      copies.map((copy) =>
        copy ? `${describeDrains(copy) || 'served'} ${copy.weight}` : 'absent',
      ),
    ),
  ]
}

const CASES = [
  // A rule holds whatever the client does, on either side of a cut.
  ['a register, cut, a host drain, c drain, c register 5', 'host and instance 5'],
  ['a register, cut, a drain, c connect', 'instance 1'],
  ['a register, cut, a drain, c set 7, b register 5', 'instance 7'],
  ['a register, cut, a register 5, c drain', 'instance 5'],
  ['a register, a drain, cut, a undrain, c register', 'served 1'],
  ['cut, a register, a drain, c beat', 'instance 1'],
  ['a register, cut, c drain, c kill, a register', 'instance 1'],
  ['a register, cut, a drain, c undrain', 'served 1'],
  ['a register, cut, a host drain, c host undrain', 'served 1'],
  ['a register, a drain, cut, a undrain, c drain', 'instance 1'],
  // A script does not end an operator's drain, nor the other way round.
  ['a register, cut, a drain, c script drain, c script undrain', 'instance 1'],
  ['a register, cut, a script drain, c undrain', 'instance 1'],
  // A drain outlasts its instance. An override and `--keep=false` do not.
  ['a register, a drain, cut, a undrain, a deregister, c register', 'served 1'],
  ['a register, a keep, cut, a host undrain, a deregister, a kill, c register', 'served 1'],
  ['a register, a keep, cut, a deregister, c register', 'host 1'],
  ['a register, cut, a deregister, c drain', 'absent'],
  ['a register, a drain, a set 7, cut, a deregister, a register', 'instance 1'],
  ['a register, a host drain, cut, a deregister, a register', 'served 1'],
  ['a register, cut, c drain, a deregister, a register', 'instance 1'],
  ['a register, a drain, c kill, silence, a register', 'instance 1'],
  // A copy that expires behind a cut ends nothing.
  ['a register, cut, a drain, a set 7, c minute', 'instance 7'],
  ['a register, cut, c host drain, a minute', 'host 1'],
  ['a register, a keep, c exempt, b register', 'served 1'],
] as const

test.each(sampleOf(CASES, 2))('after %s, every member has: %s', async (steps, expected) => {
  expect(await play(steps)).toEqual([expected])
})
