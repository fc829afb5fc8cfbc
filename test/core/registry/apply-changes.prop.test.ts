import * as fc from 'fast-check'
import type { Instances } from '../../../src/core/registry/instances.ts'
import { expect, test } from 'vitest'
import type { RegistryChange } from '../../../src/core/registry/changes.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  DEFAULT_SETTINGS,
  EMPTY_SNAPSHOT,
  findService,
  groupedName,
  type ServiceRef,
  type Snapshot,
} from '../../../src/core/registry/state.ts'
import { instance, ref, next } from './build.ts'

interface NaiveService {
  readonly ref: ServiceRef
  declared: boolean
  readonly instances: Map<string, Instance>
}

/** Reference model of the registry, as nested mutable maps. */
type Naive = Map<string, NaiveService>

type Op =
  | {
      readonly kind: 'put'
      readonly service: number
      readonly n: number
      readonly healthy: boolean
    }
  | { readonly kind: 'remove'; readonly service: number; readonly n: number }
  | { readonly kind: 'declare'; readonly service: number }
  | { readonly kind: 'drop'; readonly service: number }

const SERVICES = ['', 'g', 'h'].flatMap((group) =>
  ['', 'ns'].flatMap((namespace) => ['a', 'b', 'c'].map((name) => ref(name, group, namespace))),
)

const service = fc.nat(SERVICES.length - 1)
const ops: fc.Arbitrary<Op[]> = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('put' as const), service, n: fc.nat(5), healthy: fc.boolean() }),
    fc.record({ kind: fc.constant('remove' as const), service, n: fc.nat(5) }),
    fc.record({ kind: fc.constant('declare' as const), service }),
    fc.record({ kind: fc.constant('drop' as const), service }),
  ),
  { maxLength: 60 },
)

test('the registry matches a model of plain maps, and shares untouched services', async () => {
  await fc.assert(
    fc.property(ops, (all) => {
      const naive: Naive = new Map()
      let snapshot = EMPTY_SNAPSHOT
      for (const op of all) {
        const change = changeOf(op, naive)
        if (change === undefined) continue
        const later = next(snapshot, [change])
        applyNaively(naive, change)
        for (const other of SERVICES) {
          if (other !== change.ref)
            expect(findService(later, other)).toBe(findService(snapshot, other))
        }
        snapshot = later
        expect(contentsOf(snapshot)).toEqual(naiveContents(naive))
      }
    }),
    { numRuns: 150 },
  )
})

test('one commit of many changes equals one commit per change', async () => {
  await fc.assert(
    fc.property(ops, (all) => {
      const naive: Naive = new Map()
      const changes: RegistryChange[] = []
      for (const op of all) {
        const change = changeOf(op, naive)
        if (change === undefined) continue
        changes.push(change)
        applyNaively(naive, change)
      }
      const together = next(EMPTY_SNAPSHOT, changes)
      const oneByOne = changes.reduce((s, change) => next(s, [change]), EMPTY_SNAPSHOT)
      expect(contentsOf(together)).toEqual(contentsOf(oneByOne))
      expect(oneByOne.revision).toBe(changes.length)
    }),
  )
})

/**
 * Returns the change for an operation in the given state, or undefined if the operation does not
 * apply.
 */
function changeOf(op: Op, naive: Naive): RegistryChange | undefined {
  const to = SERVICES[op.service] ?? ref('never')
  const existing = naive.get(idOf(to))
  if (op.kind === 'declare') {
    return { kind: 'service_put', ref: to, settings: DEFAULT_SETTINGS, declared: true }
  }
  if (op.kind === 'drop') return { kind: 'service_removed', ref: to }
  const { key } = instance(op.n)
  const before = existing?.instances.get(key)
  if (op.kind === 'put') {
    const after = instance(op.n, { healthy: op.healthy })
    return { kind: 'instance_put', ref: to, after, reason: 'registered' }
  }
  if (before === undefined) return undefined
  return { kind: 'instance_removed', ref: to, key, reason: 'expired' }
}

function applyNaively(naive: Naive, change: RegistryChange): void {
  const id = idOf(change.ref)
  if (change.kind === 'service_removed') {
    naive.delete(id)
    return
  }
  const existing = naive.get(id) ?? { ref: change.ref, declared: false, instances: new Map() }
  naive.set(id, existing)
  if (change.kind === 'service_put') existing.declared = change.declared
  else if (change.kind === 'instance_put') existing.instances.set(change.after.key, change.after)
  else existing.instances.delete(change.key)
}

function contentsOf(snapshot: Snapshot): unknown {
  const services: [string, unknown][] = []
  const counts: [string, number][] = []
  for (const [namespace, { groups, names }] of snapshot.namespaces) {
    const found: string[] = []
    for (const group of groups.values()) {
      for (const entry of group.services.values()) {
        services.push(rowOf(entry))
        found.push(groupedName(entry.ref))
      }
    }
    expect(names.slice(0, Number.POSITIVE_INFINITY)).toEqual(found.sort())
    counts.push([namespace, names.size])
  }
  return { services: new Map(services), counts: new Map(counts) }
}

function naiveContents(naive: Naive): unknown {
  const counts = new Map<string, number>()
  for (const { ref: of } of naive.values()) {
    counts.set(of.namespace, (counts.get(of.namespace) ?? 0) + 1)
  }
  return { services: new Map([...naive.values()].map(rowOf)), counts }
}

function rowOf(entry: {
  readonly ref: ServiceRef
  readonly declared: boolean
  readonly instances: ReadonlyMap<string, Instance> | Instances
}): [string, unknown] {
  return [idOf(entry.ref), { declared: entry.declared, instances: mapOf(entry.instances) }]
}

function mapOf(instances: ReadonlyMap<string, Instance> | Instances): Map<string, Instance> {
  if (!('list' in instances)) return new Map(instances)
  return new Map(instances.list.map((entry) => [entry.key, entry]))
}

function idOf(of: ServiceRef): string {
  return `${of.namespace} ${groupedName(of)}`
}
