import { expect, test } from 'vitest'
import { clientIdOf } from '../../../src/core/registry/clients.ts'
import { connectionId } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Registry } from '../../../src/engine/registry/registry.ts'
import { Publishers } from '../../../src/engine/naming/publisher-index.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { instance, ref } from '../../core/registry/build.ts'

const SERVICES = ['a', 'b', 'c'].map((name) => ref(name))
const CONNECTIONS = [undefined, connectionId('1'), connectionId('2')]

test('the publisher index matches a full scan after any changes', () => {
  const rng = new SeededRng(5)
  const pick = (count: number): number => Math.floor(rng.f64() * count)
  const registry = new Registry({ isFull: false, publish: () => undefined, hasNames: () => true })
  const publishers = new Publishers(registry)
  const seen = new Map<string, Instance>()
  for (let round = 0; round < 2_000; round++) {
    const at = pick(SERVICES.length)
    const service = SERVICES[at] ?? ref('a')
    const connection = CONNECTIONS[pick(CONNECTIONS.length)]
    const after = { ...instance(pick(4)), ...(connection === undefined ? {} : { connection }) }
    if (rng.f64() < 0.6) {
      registry.commit([{ kind: 'instance_put', ref: service, after, reason: 'registered' }])
      seen.set(`${at} ${after.key}`, after)
    } else {
      const { key } = after
      registry.commit([{ kind: 'instance_removed', ref: service, key, reason: 'deregistered' }])
      seen.delete(`${at} ${key}`)
    }
    const ids = [...seen.values()].map(clientIdOf)
    expect(new Set(publishers.ids)).toEqual(new Set(ids))
    const id = ids[0] ?? 'none'
    expect(publishers.publicationsOf(id)).toHaveLength(ids.filter((other) => other === id).length)
  }
})
