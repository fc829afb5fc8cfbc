import { expect, test } from 'vitest'
import { DeniedHeartbeats } from '../../../src/engine/auth/denied-heartbeats.ts'
import type { WriteService } from '../../../src/engine/auth/actions.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { A, B, C, InstantNetwork } from '../wire.ts'

function alive(service: string, ...instances: readonly Instance[]): WriteService {
  return { action: 'write', service: ref(service), alive: instances }
}

test('remembers a denied heartbeat for 30 s, under any notation of its address', () => {
  const clock = new SimClock()
  const signs = new DeniedHeartbeats(clock)
  const target = instance(1, { ip: parseHost('2001:db8::1'), port: parsePort('80') })
  signs.record(alive('orders', target), 'wrong_password')
  const find = (service: string, ip: string) => signs.find(ref(service), { ip, port: 80 })
  expect(find('orders', '2001:db8:0:0:0:0:0:1')).toBe('wrong_password')
  expect(find('orders', '2001:db8::2')).toBeUndefined()
  expect(find('billing', '2001:db8::1')).toBeUndefined()
  clock.pass(30_000)
  expect(find('orders', '2001:db8::1')).toBeUndefined()
})

test('other changes and persistent instances need no heartbeats', () => {
  const signs = new DeniedHeartbeats(new SimClock())
  const target = instance(1, { kind: 'persistent' })
  signs.record(alive('orders', target), 'none')
  signs.record({ action: 'write', service: ref('orders') }, 'none')
  expect(signs.find(ref('orders'), target)).toBeUndefined()
})

test('keeps the latest 10,000 entries', () => {
  const signs = new DeniedHeartbeats(new SimClock())
  const all = Array.from({ length: 10_001 }, (_, i) => instance(i))
  signs.record(alive('orders', ...all), 'none')
  expect(all.filter((target) => signs.find(ref('orders'), target) === undefined)).toEqual([all[0]])
})

test('queries all members, because a client may send heartbeats to any of them', async () => {
  const wire = new InstantNetwork()
  const clock = new SimClock()
  const a = new DeniedHeartbeats(clock, wire.join(A))
  const b = new DeniedHeartbeats(clock, wire.join(B))
  const c = new DeniedHeartbeats(clock, wire.join(C))
  const first = instance(1)
  const second = instance(2)
  const third = instance(3)
  b.record(alive('orders', first), 'none')
  b.record(alive('billing', second), 'none')
  c.record(alive('orders', second), 'expired')
  const refusalOf = await wire.live(a.queryCluster(ref('orders')))
  expect([first, second, third].map(refusalOf)).toEqual(['none', 'expired', undefined])
})
