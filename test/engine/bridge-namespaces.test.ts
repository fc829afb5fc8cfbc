import { expect, test } from 'vitest'
import { CairnError } from '../../src/kernel/errors.ts'
import { millis } from '../../src/kernel/ids.ts'
import { listed } from '../core/bridge/build.ts'
import { ref } from '../core/registry/build.ts'
import { bridged, MINUTE, pass, SECOND } from './bridged.ts'
import type { Built } from './build.ts'

const BILLING = ref('billing', '', 'prod')

function after({ clock }: Built, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(millis(ms), resolve))
}

test('reading names takes a tenth of the time at most, also while a namespace has a fault', async () => {
  const built = await bridged({ take: ['billing'] })
  const { other } = built
  other.set(BILLING, listed(9))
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
