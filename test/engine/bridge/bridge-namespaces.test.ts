import { expect, test } from 'vitest'
import { CairnError } from '../../../src/kernel/errors.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { bridged, MINUTE, pass, bridgeStats, SECOND } from '../bridged.ts'
import type { EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const BILLING = ref('billing', '', 'prod')

function after({ clock }: EngineFixture, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(millis(ms), resolve))
}

test('listing names takes at most a tenth of the time, even if a namespace fails', async () => {
  const built = await bridged({ take: ['billing'] })
  const { other } = built
  other.set(BILLING, remoteInstance(9))
  const services = other.services.bind(other)
  other.services = async (namespace) => {
    if (namespace === BILLING.namespace) throw new CairnError('permission_denied', 'no right')
    await after(built, 5 * SECOND)
    return services(namespace)
  }
  const before = other.listings
  await pass(built, 10 * MINUTE)
  expect(other.listings - before).toBeGreaterThanOrEqual(10)
  expect(other.listings - before).toBeLessThanOrEqual(12)
})

test('exports proceed in one namespace while thousands of lists wait in another', async () => {
  const built = await bridged({ give: ['billing'], servicesMax: 5_000 })
  const { member, other } = built
  other.answers = () => after(built, 500)
  for (let n = 0; n < 2_000; n++) other.set(ref(`s${n}`), remoteInstance(1))
  await pass(built, 10 * SECOND)
  expect(bridgeStats(built)?.requests).toBe(8)
  void member.naming.register(toWrite(BILLING), instance(7, { kind: 'persistent' }))
  await pass(built, 3 * SECOND)
  expect([other.has(BILLING), other.most]).toEqual([true, 8])
})
