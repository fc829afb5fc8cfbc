import { describe, expect, test } from 'vitest'
import type { BridgeOptions } from '../../../src/engine/bridge/bridge.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { ref } from '../../core/registry/build.ts'
import { bridged, HOUR, MINUTE, ORDERS, pass, SECOND, instanceSummary } from '../bridged.ts'

const FIRST = ref('s0')
const FRESH = ref('fresh')

/** Returns an idle bridge that imports 300 services. */
async function idleBridge(options: Partial<BridgeOptions> = {}): ReturnType<typeof bridged> {
  const built = await bridged(options)
  for (let n = 0; n < 300; n++) built.other.set(ref(`s${n}`), remoteInstance(1))
  await pass(built, 90 * SECOND)
  return built
}

describe('an idle bridge', () => {
  test('lists all names once in five minutes and reads few instance lists', async () => {
    const built = await idleBridge()
    const { listings, asked } = built.other
    await pass(built, 5 * MINUTE)
    expect(built.other.listings - listings).toBe(1)
    expect(built.other.asked - asked).toBeLessThan(30)
  })

  test('finds a new service within 10 s, and the next one sooner', async () => {
    const built = await idleBridge()
    built.other.set(FRESH, remoteInstance(9))
    await pass(built, 9 * SECOND)
    expect(instanceSummary(built, FRESH)).toBe('9+')
    for (const name of ['second', 'third']) {
      built.other.set(ref(name), remoteInstance(9))
      await pass(built, 4 * SECOND)
      expect(instanceSummary(built, ref(name))).toBe('9+')
    }
  })

  test.for([['*'], ['fresh', 'orders']])(
    'finds a new service even if another was removed, when importing %s',
    async (take) => {
      const built = await idleBridge({ take })
      built.other.set(FIRST)
      built.other.set(FRESH, remoteInstance(9))
      await pass(built, 9 * SECOND)
      expect([instanceSummary(built, FIRST), instanceSummary(built, FRESH)]).toEqual(['', '9+'])
    },
  )

  test('finds a new service within 10 s after a request timed out', async () => {
    const built = await idleBridge()
    const { other } = built
    const late = Promise.withResolvers<number>()
    const count = other.countServices.bind(other)
    other.countServices = () => late.promise
    await pass(built, 20 * SECOND)
    other.countServices = count
    late.reject(new Error('no response was received'))
    other.set(FRESH, remoteInstance(9))
    await pass(built, 10 * SECOND)
    expect(instanceSummary(built, FRESH)).toBe('9+')
  })

  test('recovers from lost pushes within five minutes', async () => {
    const built = await idleBridge()
    built.other.losesPushes = true
    built.other.set(FIRST, remoteInstance(1), remoteInstance(2))
    built.other.set(ref('s1'), remoteInstance(1, { healthy: false }))
    built.other.set(ref('s2'))
    await pass(built, 5 * MINUTE)
    const all = [FIRST, ref('s1'), ref('s2'), ORDERS].map((service) =>
      instanceSummary(built, service),
    )
    expect(all).toEqual(['1+ 2+', '1-', '', '1+ 2+'])
  })

  test('recovers within an hour from lost pushes that leave the counts unchanged', async () => {
    const built = await idleBridge()
    const all = Array.from({ length: 300 }, (_, n) => ref(`s${n}`))
    built.other.losesPushes = true
    for (const service of all) built.other.set(service, remoteInstance(2))
    await pass(built, HOUR)
    expect(new Set(all.map((service) => instanceSummary(built, service)))).toEqual(new Set(['2+']))
  })
})
