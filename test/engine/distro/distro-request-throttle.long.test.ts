import { expect, test } from 'vitest'
import { recordIdOf } from '../../../src/core/distro/ids.ts'
import type { DistroMessage } from '../../../src/core/distro/messages.ts'
import { BUCKETS } from '../../../src/core/distro/replicas.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, startClustered } from '../clustered.ts'
import { toWrite } from '../grants.ts'

const ORDERS = ref('orders')
const ONE = instance(1)
/** Simulated cost of sending one response. */
const ANSWER_MS = 10

const QUESTIONS = [
  [{ kind: 'load', id: 1, from: 0 }, 'page'],
  [{ kind: 'digest', digest: 1 }, 'buckets'],
  [{ kind: 'buckets', digests: new Uint32Array(2 * BUCKETS) }, 'versions'],
  [{ kind: 'versions', buckets: [recordIdOf(ORDERS, ONE.key) % BUCKETS], versions: [] }, 'records'],
  [{ kind: 'want', names: [recordIdOf(ORDERS, ONE.key)] }, 'records'],
] as const satisfies readonly (readonly [DistroMessage, DistroMessage['kind']])[]

test.each(QUESTIONS)(
  'a peer that floods $kind messages gets at most half of the time',
  async (question, kind) => {
    const { member, clock, sent, deliver } = await startClustered({ sendMs: ANSWER_MS })
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(100)
    sent.length = 0
    const end = clock.now() + 1_000
    while (clock.now() < end) {
      for (let i = 0; i < 3; i++) deliver(question)
      clock.pass(1)
    }
    const answers = ofKind(sent, kind).length
    expect(answers).toBeGreaterThan(40)
    expect(answers * ANSWER_MS).toBeLessThanOrEqual(520)
    member[Symbol.dispose]()
  },
)

test('a loading member receives each page immediately', async () => {
  const { member, clock, sent, deliver } = await startClustered({ sendMs: ANSWER_MS })
  for (let page = 0; page < 100; page++) {
    sent.length = 0
    deliver({ kind: 'load', id: 1, from: 0 })
    expect(ofKind(sent, 'page')).toHaveLength(1)
    // Applying a page costs as much as building it, even if it has nothing new.
    clock.pass(ANSWER_MS)
  }
  member[Symbol.dispose]()
})
