import { connectionId, parseWeight } from '../../../src/core/registry/ids.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../../engine/build.ts'
import { toWrite } from '../../engine/grants.ts'
import { Violation } from '../invariants.ts'
import { SimRandom } from '../random.ts'
import { playAccess } from './access.ts'
import { SimSubscriber, type PushWorld } from './subscriber.ts'

const BUSY_MS = 10_000
/** Enough for the backoff after all the pushes that a subscriber can lose while it is busy. */
const QUIET_MS = 70_000
const ROUND_MS = 500

/** Runs both scenarios with one seed. */
export async function runSeed(seed: number): Promise<{ readonly violation: string | undefined }> {
  for (const play of [playOrder, playAccess]) {
    const fixture = await build()
    using _ = fixture.member
    try {
      await play(fixture, new SimRandom(seed))
    } catch (error) {
      if (!(error instanceof Violation)) throw error
      return { violation: `at ${fixture.clock.now()} ms: ${error.message}` }
    }
  }
  return { violation: undefined }
}

/** Keeps changing a service while its subscribers come, go and query. */
async function playOrder({ clock, member }: EngineFixture, random: SimRandom): Promise<void> {
  const counts = { version: 0, responses: 0, encodings: 0 }
  const state = { ref: ref('orders'), isFaulty: true, lastPushed: undefined }
  const world: PushWorld = { clock, member, ...counts, ...state }
  const change = (): void => {
    const changed = instance(1, { weight: parseWeight(++world.version) })
    void member.connections.register(toWrite(world.ref), connectionId('provider'), [changed])
  }
  change()
  repeat(world, random.fork('changes'), random.pick([10, 100, 2_000]), change)
  const requestGapMs = random.pick([300, 5_000, 100_000])
  const subscribers = Array.from({ length: random.between(1, 30) }, (_, n) => {
    const own = random.fork(`subscriber ${n}`)
    const subscriber = new SimSubscriber(world, own, `subscriber ${n}`)
    subscriber.subscribe()
    repeat(world, own, requestGapMs, () => {
      subscriber[own.pick(['query', 'subscribe', 'reconnect'] as const)]()
    })
    return subscriber
  })
  clock.pass(BUSY_MS)
  world.isFaulty = false
  clock.pass(QUIET_MS)
  for (const subscriber of subscribers) subscriber.checkCurrent()
  // The first subscriptions need one encoding together, and a last round follows the last change.
  const allowed = BUSY_MS / ROUND_MS + 3 + world.responses - subscribers.length
  if (world.encodings > allowed)
    throw new Violation(`the list was encoded ${world.encodings} times, instead of ${allowed}`)
}

/** Runs `act` at random intervals until the busy phase ends. */
function repeat(world: PushWorld, random: SimRandom, gapMaxMs: number, act: () => void): void {
  const at = world.clock.now() + random.between(1, gapMaxMs)
  if (at > BUSY_MS) return
  world.clock.at(at, () => {
    act()
    repeat(world, random, gapMaxMs, act)
  })
}
