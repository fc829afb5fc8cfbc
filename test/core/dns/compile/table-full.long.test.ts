import { expect, test } from 'vitest'
import { CairnError } from '../../../../src/kernel/errors.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../../src/core/registry/state.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const OPTIONS = { bytes: 1 << 20, table: { reverseZones: [parseName('10.in-addr.arpa.')] } }

/** Adds services until the table is full, and returns those that fit. */
function fill(fixture: DnsFixture): readonly ServiceRef[] {
  const added: ServiceRef[] = []
  for (let i = 0; ; i++) {
    const next = ref(`a-rather-long-part.of-a-name-${i}`, `group-${i % 50}`, `namespace-${i % 20}`)
    try {
      fixture.put(next, [at(`10.1.${i >> 8}.${i & 255}`)])
      added.push(next)
    } catch (error) {
      expect(error).toMatchObject({ code: 'too_large' })
      return added
    }
  }
}

function empty(fixture: DnsFixture): void {
  for (const service of fixture.services()) fixture.remove(service)
  for (let i = 0; i < 50; i++) fixture.table.finishRound(i)
}

test('a full table throws too_large and keeps answering for existing names', () => {
  const fixture = new DnsFixture(OPTIONS)
  const added = fill(fixture)
  expect(added.length).toBeGreaterThan(300)
  expect(fixture.table.isFull).toBe(true)
  for (const [i, { name, group, namespace }] of added.entries()) {
    expect(fixture.lookup(`${name}.${group}.${namespace}.nacos`)).toBe(`10.1.${i >> 8}.${i & 255}`)
  }
})

test('a full table can always be emptied completely', () => {
  const fixture = new DnsFixture(OPTIONS)
  const added = fill(fixture)
  const failed = ref('one-more', 'group-1', 'namespace-1')
  // A small service might still fit into a gap.
  const many = Array.from({ length: 250 }, (_, i) => at(`10.2.0.${i}`))
  expect(() => fixture.put(failed, many)).toThrow(CairnError)
  fixture.remove(failed)
  expect(added.every((service) => fixture.services().includes(service))).toBe(true)
  empty(fixture)
  expect(fixture.table.nameCount).toBe(new DnsFixture(OPTIONS).table.nameCount)
})

test('a service that fit into only one of two zones is removed completely', () => {
  const zones = [parseName('nacos.'), parseName('other.')]
  const fixture = new DnsFixture({ bytes: 1 << 20, table: { zones } })
  const failed: ServiceRef[] = []
  for (let i = 0; failed.length < 40; i++) {
    // A block that may fit once but probably not twice.
    const many = Array.from({ length: 1 + (i % 60) }, (_, k) => at(`10.1.0.${k}`))
    try {
      fixture.put(ref(`s${i}`), many)
    } catch {
      failed.push(ref(`s${i}`))
    }
  }
  for (const service of failed) {
    fixture.remove(service)
    for (const zone of ['nacos', 'other'])
      expect(fixture.lookup(`${service.name}.${zone}`)).toBe('NXDOMAIN')
  }
})

test.each([1, 2])('a full table stops returning removed instances (seed %s)', (seed) => {
  const fixture = new DnsFixture(OPTIONS)
  const rng = new SeededRng(seed)
  const services = new Map<ServiceRef, Instance[]>()
  /**
   * Returns 1 if the change did not fit, otherwise 0. A failed change may be partly in the table.
   */
  const put = (service: ServiceRef, list: readonly Instance[]): number => {
    try {
      fixture.put(service, list)
      return 0
    } catch (error) {
      expect(error).toMatchObject({ code: 'too_large' })
      return 1
    }
  }
  // Vary the sizes while filling, to fragment the free memory.
  for (let i = 0, failures = 0; failures < 50; i++) {
    const service = [...services.keys()][rng.u32() % 60] ?? ref(`s${i}`)
    const count = 1 + (rng.u32() % (i % 10 === 0 ? 250 : 20))
    services.set(
      service,
      Array.from({ length: count }, (_, k) => at(`10.${i & 255}.${k}.${i >> 8}`)),
    )
    failures += put(service, services.get(service) ?? [])
  }
  for (const [service, list] of services) {
    for (const gone of list.splice(-3)) {
      put(service, list)
      const reply = fixture.query(`_all.${service.name}.nacos`)
      expect(reply.answers.filter(({ data }) => data === gone.ip)).toEqual([])
      expect(fixture.lookup(`${gone.ip.replaceAll('.', '-')}.nacos`)).toBe('NXDOMAIN')
    }
    fixture.remove(service)
  }
  expect(fixture.table.isFull).toBe(false)
})

/** Returns one of many services that share ancestor names. */
const refOf = (n: number): ServiceRef =>
  ref(n % 2 ? `x${n >> 1}.tail-${n % 7}` : `X${n >> 1}`, `g-${n % 5}`, `n-${n % 3}`)

test('after failures in a full table, exactly the existing names keep their ancestors', () => {
  const fixture = new DnsFixture(OPTIONS)
  const rng = new SeededRng(3)
  const alive = new Map<string, ServiceRef>()
  let failures = 0
  for (let i = 0; i < 6_000; i++) {
    const n = rng.u32() % 1_200
    const service = refOf(n)
    const id = JSON.stringify(service)
    try {
      if (rng.u32() % 3 === 0) {
        alive.delete(id)
        fixture.remove(service)
      } else {
        const count = 1 + (rng.u32() % 12)
        const ips = Array.from({ length: count }, (_, k) => at(`10.${n % 200}.${k}.${n >> 3}`))
        fixture.put(service, ips)
        alive.set(id, service)
      }
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      failures++
    }
  }
  expect(failures).toBeGreaterThan(10)
  for (const service of alive.values()) {
    const name = `${service.name}.${service.group}.${service.namespace}.nacos`
    expect(fixture.query(name).rcode).toBe(0)
    const parts = name.split('.')
    for (let k = 1; k < parts.length; k++)
      expect(fixture.query(parts.slice(k).join('.')).rcode).toBe(0)
  }
  empty(fixture)
  expect(fixture.table.nameCount).toBe(new DnsFixture(OPTIONS).table.nameCount)
})

test('a zone file that does not fit leaves the old version unchanged', () => {
  const head = '$TTL 300\n@ SOA ns1 hostmaster 1 3600 600 86400 30\n@ NS ns1\nns1 A 192.0.2.1\n'
  const fixture = new DnsFixture(OPTIONS)
  fixture.loadZone('z.test.', `${head}old A 192.0.2.2\n`)
  const names = fixture.table.nameCount
  for (const pad of ['', 'x'.repeat(55)]) {
    const lines = Array.from({ length: 9_000 }, (_, i) => `n${i}${pad} A 192.0.2.3\n`).join('')
    expect(() => fixture.loadZone('z.test.', head + lines)).toThrow(/full/)
    expect(fixture.lookup('old.z.test')).toBe('192.0.2.2')
    expect(fixture.lookup('n1.z.test')).toBe('NXDOMAIN')
    expect(fixture.table.nameCount).toBe(names)
  }
  expect(() => fixture.loadZone('y.test.', `${head}a.b.c A 192.0.2.3\n${big()}`)).toThrow()
  expect(fixture.lookup('ns1.y.test')).toBe('REFUSED')
  expect(fixture.table.nameCount).toBe(names)
})

function big(): string {
  return Array.from({ length: 9_000 }, (_, i) => `m${i} TXT "${'t'.repeat(200)}"\n`).join('')
}
