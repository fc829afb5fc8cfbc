import { expect, test, vi } from 'vitest'
import { createMetrics } from '../../../src/adapters/telemetry/metrics.ts'
import type { RegistryChange } from '../../../src/core/registry/changes.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { DEFAULT_POLICY } from '../../../src/core/routing/answer-policy.ts'
import { ServiceHealthQueries } from '../../../src/engine/queries/service-health.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { StatusFixture } from '../../engine/name-status/status-fixture.ts'
import { IS_LONG } from '../../support/long.ts'
import { aMember, someSources } from './sources.ts'

const UNHEALTHY = { healthy: false }
const DISABLED = { enabled: false }

function put(name: string, number: number, fields: Partial<Instance> = {}): RegistryChange {
  const after = instance(number, fields)
  return { kind: 'instance_put', ref: ref(name), after, reason: 'registered' }
}

function remove(name: string, number: number): RegistryChange {
  const { key } = instance(number)
  return { kind: 'instance_removed', ref: ref(name), key, reason: 'expired' }
}

function isPublic({ name }: ServiceRef): boolean {
  return name !== 'down'
}

function createIndex() {
  const { registry, clock, statuses } = new StatusFixture()
  const index = new ServiceHealthQueries({
    registry,
    nameStatuses: statuses,
    answers: DEFAULT_POLICY,
  })
  const names = (max: number, isVisible: (service: ServiceRef) => boolean = () => true) =>
    index
      .select(max, isVisible)
      .services.map((row) => `${row.ref.name}${row.statuses[0].status === 'down' ? '!' : ''}`)
  return { registry, clock, index, names }
}

test('services with problems are exported first, and the rest are counted', () => {
  const { registry, index, names } = createIndex()
  registry.commit([
    put('fine', 1),
    put('degraded', 1),
    put('degraded', 2, UNHEALTHY),
    put('drained', 1, DISABLED),
    put('down', 1, UNHEALTHY),
  ])
  expect(names(9)).toEqual(['down!', 'drained', 'degraded', 'fine'])
  expect(names(2)).toEqual(['down!', 'drained'])
  expect(index.select(2, () => true).omitted).toEqual({ down: 0, drained: 0, degraded: 1, ok: 1 })
  expect(names(9, isPublic)).toEqual(['drained', 'degraded', 'fine'])
  expect(index.select(9, isPublic).omitted).toEqual({ down: 1, drained: 0, degraded: 0, ok: 0 })
})

test('a service that vanishes stays down for an hour, unless it returns or was drained', () => {
  const { registry, clock, index, names } = createIndex()
  const all = ['lost', 'back', 'retired']
  registry.commit([put('lost', 1), put('back', 1), put('retired', 1, DISABLED)])
  registry.commit(all.map((name) => remove(name, 1)))
  expect(names(9)).toEqual(['lost!', 'back!', 'retired'])
  registry.commit(all.map((name) => ({ kind: 'service_removed', ref: ref(name), isIdle: true })))
  registry.commit([put('back', 1)])
  clock.pass(3_599_000)
  expect(names(9)).toEqual(['lost!', 'back'])
  expect(index.select(0, () => true).omitted).toEqual({ down: 1, drained: 0, degraded: 0, ok: 1 })
  clock.pass(1_000)
  expect(names(9)).toEqual(['back'])
})

test('the index agrees with a full count after any sequence of commits', () => {
  const { registry, index } = createIndex()
  const rng = new SeededRng(1)
  const pick = (count: number): number => Math.floor(rng.f64() * count)
  const change = (): RegistryChange => {
    const name = `s${pick(3)}`
    const number = pick(3)
    const fields = [{}, UNHEALTHY, DISABLED][pick(4)]
    return fields === undefined ? remove(name, number) : put(name, number, fields)
  }
  for (let step = 0; step < 1_000; step++) {
    registry.commit(Array.from({ length: 1 + pick(3) }, change))
    const expected = { down: 0, drained: 0, degraded: 0, ok: 0 }
    for (const { counts, statuses } of index.select(9, () => true).services) {
      if (counts.well > 0) expected[counts.unhealthy > 0 ? 'degraded' : 'ok']++
      else if (counts.unhealthy > 0) expected.down++
      else if (statuses[0].reasons[0] === 'expired') expected.down++
      else expected[counts.off > 0 ? 'drained' : 'ok']++
    }
    expect(index.select(0, () => true).omitted).toEqual(expected)
  }
})

const SERVICES = IS_LONG ? 50_000 : 5_000

test(`a scrape of ${SERVICES} services is bounded and names the one that is down`, async () => {
  const { registry, index } = createIndex()
  const after = instance(1)
  registry.commit(
    Array.from({ length: SERVICES }, (_, i): RegistryChange => {
      return { kind: 'instance_put', ref: ref(`service-${i}`), after, reason: 'registered' }
    }),
  )
  registry.commit([put('service-4321', 1, UNHEALTHY)])
  const engine = { ...(await aMember([])), serviceHealth: index }
  using mayName = vi.spyOn(engine.access, 'mayNameInMetrics')
  const metrics = createMetrics(await someSources({ engine: () => engine }))
  const { body } = await metrics.render()
  const labels = 'namespace="public",group="DEFAULT_GROUP",service="service-4321"'
  expect(body).toContain(`cairn_service_down{${labels}} 1\n`)
  expect(body).toContain(`cairn_service_instances{${labels},state="healthy"} 0\n`)
  expect(body).toContain(`cairn_service_instances{${labels},state="unhealthy"} 1\n`)
  expect(body).toContain(`cairn_services_omitted{health="ok"} ${SERVICES - 500}\n`)
  expect(body.match(/^cairn_service_/gm)).toHaveLength(1_001)
  expect(body.match(/^cairn_name_status/gm)).toHaveLength(500)
  expect(body.length).toBeLessThan(250_000)
  expect(mayName.mock.calls.length).toBeLessThan(510)

  mayName.mockClear().mockReturnValue(false)
  const hidden = (await metrics.render()).body
  expect(hidden).not.toContain('service-')
  expect(hidden).toContain('cairn_services_omitted{health="down"} 1\n')
  expect(mayName.mock.calls.length).toBeLessThan(2_010)
})
