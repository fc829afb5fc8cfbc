import { describe, expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { listAnswer } from '../../../src/core/risks/service-view.ts'
import { disable } from '../../../src/core/routing/impact.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { ref } from '../../core/registry/build.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { toWrite } from '../grants.ts'
import { startCheckedCluster } from '../health/checked-cluster.ts'
import { follow, PLAIN, release } from './release.ts'

const WEB = ref('web')
const REFUSED = { outcome: 'failed', error: 'refused' } as const
const [A, B, C, D] = ['10.1.0.1:80', '10.1.0.2:80', '10.1.0.3:80', '10.1.0.4:80'] as const
/** The stored health stays as it is for the length of a test. */
const RARE_CHECK = { type: 'tcp', interval: '5m' }

/** Starts three members, and applies `table`. An address passes its check while it is in `up`. */
async function start(table: object, up: readonly string[]) {
  const { sim, force } = await startCheckedCluster(3)
  const [a, b, c] = sim.hosts as [SimHost, SimHost, SimHost]
  const undo = new Map<string, () => void>()
  const set = (address: string, isUp: boolean) => {
    undo.get(address)?.()
    undo.set(address, force(sim.hosts, isUp ? PASSED : REFUSED, address))
  }
  for (const address of [A, B, C, D]) set(address, up.includes(address))
  const settle = async (change: Promise<unknown>, ms = 500) => {
    const progress = follow(change)
    await sim.pass(ms)
    return progress.state
  }
  expect(await settle(release(a.member, WEB, table), 10_000)).toBe('done')
  const answer = () => {
    const service = findService((c.member as Engine).registry.snapshot, WEB)
    return (service ? listAnswer(service, undefined, true) : []).map(({ ip }) => `${ip}:80`)
  }
  const drain = (address: string, request = PLAIN) => {
    const member = b.member as Engine
    const target = findService(member.registry.snapshot, WEB)?.instances.list.find(
      ({ ip }) => `${ip}:80` === address,
    )
    if (target === undefined) throw new Error(`no instance ${address}`)
    return member.guardedChanges.editService(toWrite(WEB), request, {
      intend: () => ({ edit: (one) => (one.key === target.key ? disable(one) : one) }),
      write: (grant) =>
        member.instanceDrains.begin(
          grant,
          { ip: target.ip, port: target.port },
          { coversNacos: true },
        ),
    })
  }
  return { sim, a, b, set, settle, answer, drain }
}

describe('a drain checks who takes over', () => {
  test('and is refused if the only survivor has died since its last check', async () => {
    const { sim, set, drain, answer } = await start({ instances: [A, B], check: RARE_CHECK }, [
      A,
      B,
    ])
    set(B, false)
    const refusal = drain(A).catch((error) => error.report.risks)
    await sim.pass(500)
    expect(await refusal).toMatchObject([{ kind: 'no_healthy_instance', failedReceivers: [B] }])
    expect(answer()).toContain(A)
  })

  test.each([
    ['the next instance', C],
    ['a standby', { address: C, standby: true }],
  ])('and goes on to %s', async (_, third) => {
    const table = { instances: [A, B, third], check: RARE_CHECK }
    const { set, drain, settle } = await start(table, [A, B, C])
    set(B, false)
    expect(await settle(drain(A))).toBe('done')
  })

  test('and does not count a canary in place of the stable version', async () => {
    const canary = { address: C, metadata: { v: '2' } }
    const table = { instances: [A, B, canary], split: { 'v=2': 10 }, check: RARE_CHECK }
    const { set, drain, settle } = await start(table, [A, B, C])
    set(B, false)
    expect(await settle(drain(A, { ...PLAIN, kind: 'drain_instance' }))).toBe('at_risk')
  })

  test('unless no check runs', async () => {
    const { drain, settle } = await start({ instances: [A, B], check: { type: 'none' } }, [])
    expect(await settle(drain(A))).toBe('done')
  })
})

describe('a name that fails open keeps an address', () => {
  test.each([
    ['in one commit', [[B]]],
    ['in two commits', [[A, B], [B]]],
  ])('while its instance is replaced %s, without a wait', async (_, commits) => {
    const { sim, a, set, settle, answer } = await start({ instances: [A] }, [A])
    set(A, false)
    await sim.pass(15_000)
    for (const instances of commits)
      expect(await settle(release(a.member, WEB, { instances }))).toBe('done')
    expect(answer()).toEqual([B])
    await sim.pass(15_000)
    expect(answer()).toEqual([B])
  })

  test('but not a pending one, while an old one stays', async () => {
    const { sim, a, set, settle, answer } = await start({ instances: [A, B] }, [A, B])
    for (const address of [A, B]) set(address, false)
    await sim.pass(15_000)
    expect(await settle(release(a.member, WEB, { instances: [A, C] }))).toBe('done')
    expect(answer()).toEqual([A])
  })
})

test('an instance that has never passed holds up the commit that removes the old ones', async () => {
  const { a, set, settle, answer } = await start({ instances: [A] }, [A, B])
  expect(await settle(release(a.member, WEB, { instances: [A, B, C] }), 5_000)).toBe('done')
  const removal = release(a.member, WEB, { instances: [B, C] })
  expect(await settle(removal, 5_000)).toBe('waiting')
  set(C, true)
  expect([await settle(removal, 5_000), answer()]).toEqual(['done', [B, C]])
})

describe('a waiting release', () => {
  test.each([
    ['its revert', { instances: [A] }, undefined, 'superseded', [A]],
    ['the same files', { instances: [B] }, undefined, 'done', [B]],
    ["another host's instance", { instances: [C] }, false, 'superseded', [A, C]],
    ['a table that has no opinion', {}, false, 'done', [B]],
  ])('meets %s on another member', async (_, table, isPrune, state, served) => {
    const { sim, a, b, set, answer } = await start({ instances: [A] }, [A, C])
    const older = follow(release(a.member, WEB, { instances: [B] }))
    await sim.pass(1_500)
    const newer = follow(release(b.member, WEB, table, { isPrune }))
    await sim.pass(100)
    set(B, true)
    await sim.pass(5_000)
    expect([older.state, newer.state, answer()]).toEqual([state, 'done', served])
  })
})
