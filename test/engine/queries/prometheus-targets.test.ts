import { expect, test } from 'vitest'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { Registry } from '../../../src/engine/registry/registry.ts'
import {
  PrometheusTargets,
  type ScrapeTargetsQuery,
} from '../../../src/engine/queries/prometheus-targets.ts'
import { instance, ref } from '../../core/registry/build.ts'

const ANY: ScrapeTargetsQuery = { namespace: undefined, group: undefined, name: undefined }

/** Enough services for a full scan to take several event-loop iterations. */
const MANY = 10_000

class TargetsFixture {
  /** How many times queries have yielded to the event loop. */
  turns = 0
  readonly #targets: PrometheusTargets

  constructor() {
    const registry = new Registry({ isFull: false, hasNames: () => true, publish: () => undefined })
    const put = { kind: 'instance_put', reason: 'registered', after: instance(1) } as const
    registry.commit([
      ...Array.from({ length: MANY }, (_, n) => {
        const settings = DEFAULT_SETTINGS
        return { kind: 'service_put', ref: ref(`s${n}`, 'm'), settings, declared: true } as const
      }),
      { ...put, ref: ref('orders', 'a') },
      { ...put, ref: ref('orders', 'a-b') },
      { ...put, ref: ref('orders', 'a.b') },
      { ...put, ref: ref('orders', 'z') },
      { ...put, ref: ref('billing', 'a') },
      { ...put, ref: ref('orders', 'a', 'dev') },
    ])
    const after = (_: number, run: () => void): Disposable => {
      this.turns++
      run()
      return { [Symbol.dispose]: () => undefined }
    }
    this.#targets = new PrometheusTargets({
      registry,
      clock: { after },
      namespaces: { has: () => false, aliases: { holderOf: () => undefined } },
      nameUses: { recordUse: () => undefined },
    })
  }

  async list(query: Partial<ScrapeTargetsQuery>): Promise<readonly string[]> {
    const grant = internalGrant({ action: 'list_namespaces' })
    const found = await this.#targets.list(grant, { ...ANY, ...query })
    return found.map(({ ref: { namespace, group, name } }) => `${namespace} ${group} ${name}`)
  }
}

test.each<[string, Partial<ScrapeTargetsQuery>, readonly string[]]>([
  ['a service', { group: 'a', name: 'orders' }, ['dev a orders', 'public a orders']],
  ['a service with its group', { name: 'a@@billing' }, ['public a billing']],
  ['a group', { group: 'a' }, ['dev a orders', 'public a billing', 'public a orders']],
  [
    'a name in all groups',
    { name: 'orders' },
    [
      'dev a orders',
      'public a-b orders',
      'public a.b orders',
      'public a orders',
      'public z orders',
    ],
  ],
  ['nothing that exists', { name: 'none' }, []],
])('a query for %s needs no full scan', async (_, query, expected) => {
  const fixture = new TargetsFixture()
  expect(await fixture.list(query)).toEqual(expected)
  expect(fixture.turns).toBe(0)
})

test('a query for everything yields to other work', async () => {
  const fixture = new TargetsFixture()
  expect(await fixture.list({})).toHaveLength(6)
  expect(fixture.turns).toBeGreaterThan(0)
})
