import { expect, test } from 'vitest'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import { keyOfSpec } from '../../../src/engine/naming/instance-builder.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SimRandom } from '../random.ts'
import type { SimHost } from './host.ts'
import { instanceAt } from './view.ts'
import { ClusterSimulation, refOf, specOf } from './simulation.ts'

const REF = refOf(9)
const SPEC = { ...specOf(9), kind: 'persistent' } as const
const [FIRST, OLD, NEW, NEXT] = [1, 2, 3, 4] as const

/** Registers with the weight, over a connection opened after the given pause. */
async function register({ member }: SimHost, weight: number, madeAfter = 0): Promise<string> {
  if (member === undefined) return 'down'
  const { access, naming } = member
  const wanted = { action: 'write', service: REF } as const
  try {
    const grant = await access.authorize(wanted, '127.0.0.1', NO_CREDENTIALS, madeAfter)
    await naming.register(grant, { ...SPEC, weight: parseWeight(weight) })
    return 'made'
  } catch (error) {
    if (error instanceof CairnError) return error.code
    throw error
  }
}

test.each([
  { seed: 1, frozenMs: 4_000, newMs: 3_100, readMs: 0 },
  { seed: 2, frozenMs: 4_000, newMs: 3_100, readMs: 500 },
  { seed: 3, frozenMs: 12_000, newMs: 4_000, readMs: 0 },
  { seed: 4, frozenMs: 12_000, newMs: 11_000, readMs: 5 },
  { seed: 5, frozenMs: 300_000, newMs: 200_000, readMs: 0 },
  { seed: 6, frozenMs: 300_000, newMs: 200_000, readMs: 20_000 },
])(
  'a frozen host reverts no newer write (frozen $frozenMs ms, read $readMs ms later)',
  async ({ seed, frozenMs, newMs, readMs }) => {
    const sim = new ClusterSimulation({ size: 3, wallErrorMs: 50 }, new SimRandom(seed))
    const [a, b] = [...sim.hosts.values()]
    if (a === undefined || b === undefined) throw new Error('two members')
    const run = (ms: number): Promise<void> => sim.runUntil(sim.clock.now() + ms)
    const after = async (ask: Promise<string>): Promise<string> => {
      await run(1_000)
      return ask
    }
    for (const host of sim.hosts.values()) sim.start(host)
    await run(20_000 + 300 * seed)
    expect(await after(register(b, FIRST))).toBe('made')
    const madeAfter = a.member?.stalls.lastStall()

    const thawedAt = sim.clock.now() + frozenMs
    a.freeze(frozenMs)
    await run(newMs)
    const made = register(b, NEW)
    await sim.runUntil(thawedAt + readMs)
    expect(await made).toBe('made')
    expect(await after(register(a, OLD, madeAfter))).toBe('late')
    await run(5_000)
    const shown = [...sim.hosts.values()].map(
      (one) => instanceAt(one, REF, keyOfSpec(SPEC))?.weight,
    )
    expect(shown).toEqual([NEW, NEW, NEW])
    expect(await after(register(a, NEXT, a.member?.stalls.lastStall()))).toBe('made')
  },
)
