import { expect, test } from 'vitest'
import { parseClusterName, parsePort } from '../../src/core/registry/ids.ts'
import type { Instance } from '../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../src/core/registry/state.ts'
import { pageOfNames } from '../../src/core/registry/select.ts'
import { parseName } from '../../src/core/dns/name.ts'
import { instance, ref } from '../../test/core/registry/build.ts'
import { DnsFixture } from '../../test/core/dns/answer/fixture.ts'

/** A way for clients to fill the registry, and one change to measure in it. */
interface Shape {
  readonly build: (fixture: DnsFixture, size: number) => void
  readonly change: (fixture: DnsFixture, i: number, size: number) => void
}

const put = (fixture: DnsFixture, to: ServiceRef, after: Instance): void =>
  fixture.change(to, [{ kind: 'instance_put', ref: to, after, reason: 'registered' }])

const drop = (fixture: DnsFixture, from: ServiceRef, before: Instance): void =>
  fixture.change(from, [
    { kind: 'instance_removed', ref: from, key: before.key, reason: 'deregistered' },
  ])

/** One of 65,536 spellings of one name. */
const spelling = (n: number): string =>
  Array.from({ length: 16 }, (_, bit) => ((n >> bit) & 1 ? 'A' : 'a')).join('')

const other = (i: number): Instance => instance(60_000 + i, { port: parsePort('1') })

function everyService(refOf: (n: number) => ServiceRef, at: (n: number) => Instance): Shape {
  return {
    build(fixture, size) {
      for (let n = 0; n < size; n++) put(fixture, refOf(n), at(n))
    },
    change(fixture, i, size) {
      const known = refOf((i * 7) % size)
      const fresh = refOf(size + i)
      // Empty and refill an existing service, add and remove a new one, and list one page.
      drop(fixture, known, at((i * 7) % size))
      put(fixture, known, at((i * 7) % size))
      put(fixture, fresh, at(size + i))
      const namespace = fixture.snapshot.namespaces.get(fresh.namespace)
      if (namespace !== undefined) pageOfNames(namespace, undefined, 10, 20)
      fixture.remove(fresh)
    },
  }
}

const SHAPES: Readonly<Record<string, Shape>> = {
  'services that differ only in case': everyService((n) => ref(spelling(n)), instance),
  'services that share an address': everyService(
    (n) => ref(`s${n}`),
    () => instance(1),
  ),
  'services of one group': everyService((n) => ref(`s${n}`), instance),
  'groups of one service': everyService((n) => ref('s', `g${n}`), instance),
  'namespaces of one service': everyService((n) => ref('s', 'g', `n${n}`), instance),
}

const OPS = 100

/** Returns the CPU time of a change in µs, as the minimum of several rounds to reduce noise. */
function costOf(shape: Shape, size: number): number {
  const fixture = new DnsFixture({
    bytes: 1 << 27,
    table: { reverseZones: [parseName('10.in-addr.arpa.')] },
  })
  shape.build(fixture, size)
  const rounds = Array.from({ length: 4 }, () => {
    const before = process.threadCpuUsage()
    for (let i = 0; i < OPS; i++) shape.change(fixture, i, size)
    const { user, system } = process.threadCpuUsage(before)
    return (user + system) / OPS
  })
  return Math.min(...rounds)
}

test.each(Object.entries(SHAPES))(
  'the cost of a change does not grow with the number of %s',
  (_name, shape) => {
    costOf(shape, 200)
    const few = costOf(shape, 200)
    // A cost linear in the number of services would be 16 times as high.
    const many = costOf(shape, 3_200)
    expect(many).toBeLessThan(4 * few + 100)
  },
)

/** Returns the CPU time of a registration in µs, divided by the number of clusters. */
function costOfClusters(size: number): number {
  const fixture = new DnsFixture({ bytes: 1 << 26 })
  const list = Array.from({ length: size }, (_, n) =>
    instance(n, { cluster: parseClusterName(`c${n}`) }),
  )
  fixture.put(ref('a'), list)
  return costOfOthers(fixture, 5) / size
}

test('the cost per cluster does not grow with the number of clusters', () => {
  costOfClusters(1_000)
  expect(costOfClusters(8_000)).toBeLessThan(4 * costOfClusters(1_000) + 5)
})

function costOfTokens(bytes: number): number {
  const fixture = new DnsFixture()
  const metadata = new Map([['protocol', 'X'.repeat(bytes)]])
  const list = Array.from({ length: 500 }, (_, n) => instance(n, { metadata }))
  fixture.put(ref('a'), list)
  return costOfOthers(fixture, 20)
}

test('metadata too long to be queried adds no cost', () => {
  costOfTokens(60)
  expect(costOfTokens(8_000)).toBeLessThan(3 * costOfTokens(60) + 200)
})

/** Registers more instances of service `a` one by one and returns the µs per registration. */
function costOfOthers(fixture: DnsFixture, count: number): number {
  const before = process.threadCpuUsage()
  for (let i = 0; i < count; i++) put(fixture, ref('a'), other(i))
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / count
}
