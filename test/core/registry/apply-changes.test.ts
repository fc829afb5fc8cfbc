import { describe, expect, test } from 'vitest'
import { applyChanges } from '../../../src/core/registry/apply-changes.ts'
import type { RegistryChange } from '../../../src/core/registry/changes.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  DEFAULT_SETTINGS,
  EMPTY_NAMESPACE,
  EMPTY_SNAPSHOT,
  findServiceGroup,
  findService,
  groupedName,
  type ServiceRef,
  type Snapshot,
} from '../../../src/core/registry/state.ts'
import { parseGroupName, PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import { pageOfNames } from '../../../src/core/registry/select.ts'
import { instance, ref, next } from './build.ts'
import { runCount } from '../../support/long.ts'

const ORDERS = ref('orders')

function put(to: ServiceRef, after: Instance): RegistryChange {
  return { kind: 'instance_put', ref: to, after, reason: 'registered' }
}

function remove(from: ServiceRef, before: Instance): RegistryChange {
  return {
    kind: 'instance_removed',
    ref: from,
    key: before.key,
    reason: 'deregistered',
  }
}

function declare(of: ServiceRef, protectThreshold = 0): RegistryChange {
  const settings = { ...DEFAULT_SETTINGS, protectThreshold }
  return { kind: 'service_put', ref: of, settings, declared: true }
}

function after(...changes: readonly RegistryChange[]): Snapshot {
  return next(EMPTY_SNAPSHOT, changes)
}

describe('the registry', () => {
  test('creates the service when an instance is put into it', () => {
    const service = findService(after(put(ORDERS, instance(1))), ORDERS)
    expect(service).toMatchObject({ ref: ORDERS, declared: false, settings: DEFAULT_SETTINGS })
    expect(service?.instances.list).toEqual([instance(1)])
  })

  test('replaces an instance of the same key', () => {
    const disabled = instance(1, { enabled: false })
    const service = findService(after(put(ORDERS, instance(1)), put(ORDERS, disabled)), ORDERS)
    expect(service?.instances.list).toEqual([disabled])
  })

  test('keeps a service whose last instance left', () => {
    const snapshot = after(put(ORDERS, instance(1)), remove(ORDERS, instance(1)))
    expect(findService(snapshot, ORDERS)?.instances.size).toBe(0)
    expect(snapshot.namespaces.get(ORDERS.namespace)?.names.size).toBe(1)
  })

  test('changes the settings of a service and leaves its instances alone', () => {
    const before = after(put(ORDERS, instance(1)))
    const service = findService(next(before, [declare(ORDERS, 0.5)]), ORDERS)
    expect(service).toMatchObject({ declared: true, settings: { protectThreshold: 0.5 } })
    expect(service?.instances).toBe(findService(before, ORDERS)?.instances)
  })

  test('keeps a service declared when an instance is put into it', () => {
    const snapshot = after(declare(ORDERS, 0.5), put(ORDERS, instance(1)))
    expect(findService(snapshot, ORDERS)).toMatchObject({
      declared: true,
      settings: { protectThreshold: 0.5 },
    })
  })

  test('removes a group and a namespace with their last service', () => {
    const alone = ref('a', 'g', 'ns')
    const snapshot = after(declare(alone), { kind: 'service_removed', ref: alone })
    expect(snapshot.namespaces.size).toBe(0)
  })

  test('keeps the group when another of its services is left', () => {
    const a = ref('a', 'g')
    const b = ref('b', 'g')
    const snapshot = after(declare(a), declare(b), { kind: 'service_removed', ref: a })
    expect([...(findServiceGroup(snapshot, b.namespace, b.group)?.services.keys() ?? [])]).toEqual([
      'b',
    ])
    expect(snapshot.namespaces.get(b.namespace)?.names.size).toBe(1)
  })

  test('ignores the removal of an unknown service', () => {
    const before = after(declare(ORDERS))
    const later = next(before, [{ kind: 'service_removed', ref: ref('ghost') }])
    expect(later.namespaces).toBe(before.namespaces)
  })

  test('counts services per namespace, whatever their group', () => {
    const snapshot = after(declare(ref('a')), declare(ref('a', 'g')), declare(ref('a', 'g', 'ns')))
    const counts = [...snapshot.namespaces].map(([id, { names }]) => [id, names.size])
    expect(Object.fromEntries(counts)).toEqual({ ns: 1, public: 2 })
  })

  test('increments its revision once per commit, regardless of the number of changes', () => {
    const first = after(put(ORDERS, instance(1)), put(ORDERS, instance(2)))
    expect(first.revision).toBe(1)
    expect(next(first, [declare(ORDERS)]).revision).toBe(2)
  })

  test('never mutates an existing snapshot', () => {
    const before = after(put(ORDERS, instance(1)))
    const all = [put(ORDERS, instance(2)), put(ORDERS, instance(3)), remove(ORDERS, instance(1))]
    const later = next(before, [...all, declare(ref('other'))])
    next(later, [remove(ORDERS, instance(2)), remove(ORDERS, instance(3))])
    expect(findService(before, ORDERS)?.instances.list).toEqual([instance(1)])
    expect(findService(later, ORDERS)?.instances.list).toEqual([instance(2), instance(3)])
    expect(findService(before, ref('other'))).toBeUndefined()
  })

  test('ignores the removal of a missing instance and does not report it as applied', () => {
    const initial = after(put(ORDERS, instance(1)))
    const { applied, snapshot } = applyChanges(initial, [
      remove(ref('ghost'), instance(1)),
      remove(ORDERS, instance(2)),
      remove(ORDERS, instance(1)),
    ])
    expect(applied).toEqual([{ ...remove(ORDERS, instance(1)), before: instance(1) }])
    expect(findService(snapshot, ref('ghost'))).toBeUndefined()
  })

  test('names a service on the wire as Nacos does', () => {
    expect(groupedName(ref('orders', 'billing'))).toBe('billing@@orders')
  })
})

describe('names of services', () => {
  const CODE_POINTS = ['B', 'a', 'a-1', 'a1', 'b', 'ä']
  const snapshot = after(
    ...['b', 'B', 'a-1', 'a', 'ä', 'a1'].map((name) => declare(ref(name, 'g'))),
    // Groups that sort next to `g`.
    ...['g-', 'g1', 'gg', 'G', 'f'].map((group) => declare(ref('x', group))),
  )
  const page = (group: string | undefined, from: number, to: number): unknown => {
    const namespace = snapshot.namespaces.get(PUBLIC_NAMESPACE) ?? EMPTY_NAMESPACE
    return pageOfNames(namespace, group === undefined ? group : parseGroupName(group), from, to)
  }

  test('come in code-point order, group by group', () => {
    expect(page('g', 0, 100)).toEqual({ names: CODE_POINTS, count: 6 })
    expect(page('g', 4, 6)).toEqual({ names: ['b', 'ä'], count: 6 })
    expect(page('g', 6, 9)).toEqual({ names: [], count: 6 })
    expect(page('nobody', 0, 9)).toEqual({ names: [], count: 0 })
  })

  test('of all groups are prefixed with their group', () => {
    const names = ['G@@x', 'f@@x', 'g-@@x', 'g1@@x', ...CODE_POINTS.map((name) => `g@@${name}`)]
    expect(page(undefined, 0, 100)).toEqual({ names: [...names, 'gg@@x'], count: 11 })
    expect(page(undefined, 3, 5)).toEqual({ names: ['g1@@x', 'g@@B'], count: 11 })
  })
})

describe('a change', () => {
  test('shares every service, group and namespace that it does not touch', () => {
    const others = [ref('a'), ref('b'), ref('a', 'g'), ref('a', 'g', 'ns')]
    const before = after(...others.map(declare1))
    const later = next(before, [put(ORDERS, instance(1))])
    for (const other of others) {
      expect(findService(later, other)).toBe(findService(before, other))
    }
    const [untouched] = others.slice(2)
    if (untouched !== undefined) {
      expect(findServiceGroup(later, untouched.namespace, untouched.group)).toBe(
        findServiceGroup(before, untouched.namespace, untouched.group),
      )
    }
    expect(later.namespaces.get(ref('a', 'g', 'ns').namespace)).toBe(
      before.namespaces.get(ref('a', 'g', 'ns').namespace),
    )
  })

  test('among many services allocates a few nodes, not a copy', () => {
    const count = runCount(100_000, 20_000)
    const changes = Array.from({ length: count }, (_, i) => declare(ref(`service-${i}`)))
    const before = after(...changes)
    const later = next(before, [put(ref('service-777'), instance(1))])
    const old = nodesOf(before)
    const fresh = [...nodesOf(later)].filter((node) => !old.has(node))
    // One path per map (32 wide, at most 4 deep) plus the records along it: about 16 nodes.
    expect(fresh.length).toBeLessThan(40)
    expect(old.size).toBeGreaterThan(count)
  })
})

function declare1(of: ServiceRef): RegistryChange {
  return declare(of)
}

/** Returns all reachable objects. The difference between two snapshots is the cost of a change. */
function nodesOf(root: unknown): ReadonlySet<object> {
  const seen = new Set<object>()
  const open: unknown[] = [root]
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    if (typeof node !== 'object' || node === null || seen.has(node)) continue
    seen.add(node)
    open.push(...Object.values(node).filter((value) => typeof value === 'object'))
  }
  return seen
}
