import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseDefinition } from '../../../src/core/releases/parse-definition.ts'
import {
  planDefinition,
  type DefinitionRequest,
  type Plan,
} from '../../../src/core/releases/plan.ts'
import type { RegistryChange } from '../../../src/core/registry/changes.ts'
import { DRAIN_KEY, type Instance } from '../../../src/core/registry/instance.ts'
import { OWNER_KEY } from '../../../src/core/registry/owners.ts'
import {
  EMPTY_SNAPSHOT,
  findService,
  type RegistryService,
  type ServiceSettings,
} from '../../../src/core/registry/state.ts'
import { instance, next, ref } from '../registry/build.ts'

const REF = ref('orders')
const LIMITS = { keysMax: 64, bytesMax: 4_096 }
const ONE = '10.0.0.1:8080'
const TWO = '10.0.0.2:8080'
const DATABASE = { route: 'role=primary', check: { type: 'redis' } }

type Options = Partial<Pick<DefinitionRequest, 'owner' | 'isPrune' | 'isForce'>>

/** One service, on which plans are carried out. */
class Service {
  #snapshot = EMPTY_SNAPSHOT

  get state(): RegistryService | undefined {
    return findService(this.#snapshot, REF)
  }

  /** Plans a table of a service file, or undefined if the owner no longer lists the service. */
  plan(table: object | undefined, options: Options = {}): Plan {
    const { definition, errors = [] } = table === undefined ? {} : parseDefinition(table, LIMITS)
    expect(errors).toEqual([])
    const defaults = { owner: undefined, isPrune: false, isForce: false, limits: LIMITS }
    return planDefinition(this.state, { ...defaults, definition, ...options })
  }

  /** Carries out a plan, and returns its differences and notes as text. */
  apply(table: object | undefined, options: Options = {}): readonly string[] {
    const plan = this.plan(table, options)
    this.#store(plan.settingsWithPolicy)
    for (const { to } of plan.puts) this.register(to)
    for (const key of plan.removals) {
      this.#commit({ kind: 'instance_removed', ref: REF, key, reason: 'deregistered' })
    }
    this.#store(plan.settingsAfterPruning)
    return [...plan.differences.map(({ action, name }) => `${action} ${name}`), ...plan.notes]
  }

  register(fields: Partial<Instance>): void {
    const after = instance(1, { kind: 'persistent', ...fields })
    this.#commit({ kind: 'instance_put', ref: REF, after, reason: 'registered', origin: 'here' })
  }

  #store(settings: ServiceSettings | undefined): void {
    if (settings !== undefined)
      this.#commit({ kind: 'service_put', ref: REF, settings, declared: true })
  }

  #commit(change: RegistryChange): void {
    this.#snapshot = next(this.#snapshot, [change])
  }
}

describe('instances', () => {
  test('an update keeps the drain, and the enabled flag unless the definition sets it', () => {
    const service = new Service()
    service.register({
      enabled: false,
      metadata: new Map([
        [DRAIN_KEY, 'x'],
        ['old', '1'],
      ]),
    })
    const { puts } = service.plan({ instances: [{ address: ONE, weight: 2 }] })
    expect(puts).toMatchObject([{ to: { weight: 2, enabled: false } }])
    expect(puts[0]?.to.metadata).toEqual(new Map([[DRAIN_KEY, 'x']]))
    const enabled = service.plan({ instances: [{ address: ONE, enabled: true }] })
    expect(enabled.puts).toMatchObject([{ to: { enabled: true } }])
  })

  test('the order of metadata keys is no difference', () => {
    const service = new Service()
    service.apply({ instances: [{ address: ONE, metadata: { a: '1', b: '2' } }] })
    expect(service.apply({ instances: [{ address: ONE, metadata: { b: '2', a: '1' } }] })).toEqual(
      [],
    )
  })

  test('an owner adopts an instance that has none, and others then need force', () => {
    const service = new Service()
    service.register({})
    const table = { instances: [ONE] }
    expect(service.apply(table, { owner: 'a' })).toEqual([`change ${ONE}`])
    expect(service.apply(table)).toEqual([])
    expect(() => service.plan(table, { owner: 'b' })).toThrow(`${ONE} belongs to owner a`)
    service.apply(table, { owner: 'b', isForce: true })
    expect(service.state?.instances.list[0]?.metadata.get(OWNER_KEY)).toBe('b')
    expect(service.plan({}, { owner: 'a', isPrune: true }).removals).toEqual([])
  })

  test('an unlisted instance is only reported until it is pruned', () => {
    const service = new Service()
    service.apply({ instances: [ONE, { address: ONE, cluster: 'east' }] }, { owner: 'a' })
    const table = { instances: [ONE] }
    const name = `${ONE} in cluster east`
    expect(service.apply(table, { owner: 'a' })).toEqual([
      `${name} is no longer listed; --prune removes it`,
    ])
    expect(service.apply(table, { owner: 'a', isPrune: true })).toEqual([`remove ${name}`])
  })

  test('a conflict names ten instances and counts the rest', () => {
    const service = new Service()
    const instances = Array.from({ length: 12 }, (_, i) => `10.0.0.${i + 1}:80`)
    service.apply({ instances }, { owner: 'a' })
    expect(() => service.plan({ instances }, { owner: 'b' })).toThrow(
      '10.0.0.10:80 belongs to owner a; 2 more. Use --force',
    )
  })
})

describe('policy', () => {
  test('owners share an equal value, and a different value needs force', () => {
    const service = new Service()
    service.apply({ ttl: '5s' }, { owner: 'a' })
    expect(service.apply({ ttl: '5s' }, { owner: 'b' })).toEqual(['change b'])
    expect(() => service.plan({ ttl: '9s' }, { owner: 'c' })).toThrow(
      'ttl differs from that of owner a and 1 more',
    )
    expect(service.apply({ ttl: '9s' }, { owner: 'c', isForce: true })).toEqual(['change ttl'])
    service.apply({}, { owner: 'a', isPrune: true })
    expect(service.state?.settings.metadata.get('dns.ttl')).toBe('9s')
  })

  test('a new password is a difference that shows no password', () => {
    const service = new Service()
    service.apply({ check: { type: 'redis', password: 'first-secret' } })
    const { differences } = service.plan({ check: { type: 'redis', password: 'other-secret' } })
    expect(differences).toMatchObject([{ action: 'change', name: 'check', passwordChanged: true }])
    expect(JSON.stringify(differences)).not.toContain('secret')
  })

  test('a role route is stored before its instances and removed after them', () => {
    const service = new Service()
    const table = { ...DATABASE, instances: [ONE] }
    expect(service.plan(table, { owner: 'a' }).settingsWithPolicy?.metadata.has('dns.route')).toBe(
      true,
    )
    service.apply(table, { owner: 'a' })
    const { settingsWithPolicy, removals, settingsAfterPruning } = service.plan(undefined, {
      owner: 'a',
      isPrune: true,
    })
    expect([settingsWithPolicy, removals.length, settingsAfterPruning?.metadata.size]).toEqual([
      undefined,
      1,
      0,
    ])
  })

  test('the policy of an owner that has left stays until the last owner leaves', () => {
    const service = new Service()
    service.apply({ ...DATABASE, instances: [ONE] }, { owner: 'a' })
    service.apply({ instances: [TWO] }, { owner: 'b' })
    expect(service.apply(undefined, { owner: 'a', isPrune: true })).toEqual([
      `remove ${ONE}`,
      expect.stringMatching(/^did not prune .*route.*: the service has other owners$/),
    ])
    expect(service.apply(undefined, { owner: 'b', isPrune: true }).toSorted()).toEqual([
      `remove ${TWO}`,
      'remove check',
      'remove route',
    ])
    expect(service.state?.settings.owners).toBeUndefined()
  })

  test('the list of owners has a size limit', () => {
    const service = new Service()
    const metadata = Object.fromEntries(
      Array.from({ length: 30 }, (_, i) => [`${i}`.padEnd(100, 'k'), 'v']),
    )
    const addOwners = (): void => {
      for (let i = 0; i < 100; i++) service.apply({ metadata }, { owner: `owner-${i}` })
    }
    expect(addOwners).toThrow('use fewer --owner labels')
  })
})

test('a request that takes over the last instance of another owner prunes its role route', () => {
  const service = new Service()
  service.apply({ instances: [ONE] }, { owner: 'b' })
  service.apply({ route: 'role=primary' }, { owner: 'a' })
  const options = { owner: 'a', isPrune: true, isForce: true }
  expect(service.apply({ instances: [ONE] }, options)).toContain('remove route')
})

describe('in any sequence of requests', () => {
  const tables = fc.record(
    {
      ttl: fc.constantFrom('5s', '9s'),
      route: fc.constantFrom('role=primary', '*'),
      check: fc.constantFrom({ type: 'redis' }, { type: 'tcp' }),
      instances: fc.subarray([ONE, TWO, '10.0.0.3:8080']),
    },
    { requiredKeys: [], noNullPrototype: true },
  )
  const requests = fc.array(
    fc.record({
      table: fc.option(tables, { nil: undefined }),
      owner: fc.constantFrom('a', 'b', 'c'),
      isPrune: fc.boolean(),
    }),
    { maxLength: 8 },
  )

  test('a repeated request changes nothing, and an owner removes only its own instances', async () => {
    const property = fc.property(requests, (sequence) => {
      const service = new Service()
      for (const { table, owner, isPrune } of sequence) {
        // A request without a table always prunes.
        const options = { owner, isPrune: isPrune || table === undefined, isForce: true }
        for (const key of service.plan(table, options).removals) {
          expect(service.state?.instances.get(key)?.metadata.get(OWNER_KEY)).toBe(owner)
        }
        service.apply(table, options)
        const { settingsWithPolicy, puts, removals, settingsAfterPruning, differences } =
          service.plan(table, options)
        expect([
          settingsWithPolicy ?? settingsAfterPruning,
          ...puts,
          ...removals,
          ...differences,
        ]).toEqual([undefined])
      }
    })
    await fc.assert(property, { numRuns: 150 })
  })
})
