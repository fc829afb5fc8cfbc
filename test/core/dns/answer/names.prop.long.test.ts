import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { serviceNames } from '../../../../src/core/dns/labels.ts'
import { concatNames, formatName, parseName, prefixName } from '../../../../src/core/dns/name.ts'
import type { ServiceRef } from '../../../../src/core/registry/state.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from './fixture.ts'

const APEX = parseName('nacos.')

/** Fragments that are valid in Nacos names but awkward in DNS. */
const hard = fc.constantFrom(
  ...'- -- _ . .. : @ / $ \\ " x x-- --41 h-- ns1 10-0-0-1 default A Z é 😀 % *'.split(' '),
  '\u0000',
  '\u007f',
  'a'.repeat(62),
)
const plain = fc.constantFrom(...'abcXYZ019'.split(''))
const text = (max: number): fc.Arbitrary<string> =>
  fc
    .array(fc.oneof(hard, plain, plain), { minLength: 1, maxLength: max })
    .map((all) => all.join(''))

const only = (pattern: RegExp, max: number, parts: number): fc.Arbitrary<string> =>
  text(parts).map((all) =>
    Array.from(all)
      .filter((char) => pattern.test(char))
      .join('')
      .slice(0, max),
  )

const service = text(7)
  .map((name) => name.replace(/^@+/, '').replaceAll('@@', '@').slice(0, 512))
  .filter((name) => name !== '' && !/[\s\u4E00-\u9FA5]/.test(name))
const aRef: fc.Arbitrary<ServiceRef> = fc
  .record({
    name: service,
    group: fc.oneof(fc.constantFrom('', 'g', 'default'), only(/[a-zA-Z0-9\-_:.]/, 128, 4)),
    namespace: fc.oneof(fc.constantFrom('', 'n', 'public'), only(/[\w-]/, 64, 3)),
  })
  .map(({ name, group, namespace }) => ref(name, group, namespace))

const idOf = (serviceRef: ServiceRef): string =>
  `${serviceRef.namespace}\n${serviceRef.group}\n${serviceRef.name}`
const fold = (id: string): string => id.replace(/[A-Z]/g, (letter) => letter.toLowerCase())

/**
 * Returns service references that are distinct even when case-folded, so their names do not
 * collide.
 */
async function sample(count: number, seed: number): Promise<readonly ServiceRef[]> {
  const found = new Map<string, ServiceRef>()
  for (let round = 0; found.size < count; round++) {
    for (const serviceRef of await fc.sample(aRef, { numRuns: count, seed: seed + round })) {
      const id = fold(idOf(serviceRef))
      if (found.size < count && !found.has(id)) found.set(id, serviceRef)
    }
  }
  return [...found.values()]
}

const addressOf = (i: number): string => `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}`

test('each of many valid names resolves to its own service only', async () => {
  const count = 10_000
  const refs = await sample(count, 20_261_101)
  const fixture = new DnsFixture({ bytes: 1 << 26 })
  const fresh = fixture.table.nameCount
  for (const [i, serviceRef] of refs.entries()) fixture.putState(serviceRef, [at(addressOf(i))], i)
  let forms = 0
  for (const [i, serviceRef] of refs.entries()) {
    const { full, group, short, hash } = serviceNames(serviceRef, APEX.length)
    for (const labels of [full, group, short, hash]) {
      if (labels === undefined) continue
      const name = formatName(prefixName(labels, APEX))
      expect([name, fixture.lookup(name)]).toEqual([name, addressOf(i)])
      forms++
    }
    const raw = full === undefined ? undefined : rawName(serviceRef)
    if (raw !== undefined) expect([raw, fixture.lookup(raw)]).toEqual([raw, addressOf(i)])
  }
  expect(forms).toBeGreaterThan(2 * count)
  for (const serviceRef of refs) fixture.remove(serviceRef)
  for (let i = 0; i < 200; i++) fixture.table.finishRound(i)
  expect(fixture.table.nameCount).toBe(fresh)
})

/**
 * Returns the full name without label escaping. Returns undefined if that form is invalid, such as
 * when a label is empty, too long, starts with `_` or contains an escape sequence.
 */
function rawName(serviceRef: ServiceRef): string | undefined {
  const { name, group, namespace } = serviceRef
  const labels = [...name.split('.'), group, namespace].map((label) =>
    Buffer.from(label).toString('latin1'),
  )
  const isAlias = group.toLowerCase() === 'default' || namespace.toLowerCase() === 'ns'
  if (!labels.every(isLiteral) || isAlias) return undefined
  const wire = prefixName(labels, new Uint8Array(1))
  if (wire.length + APEX.length > 192) return undefined
  return formatName(concatNames(wire, APEX))
}

function isLiteral(label: string): boolean {
  return label !== '' && label.length < 64 && !/^_|--[0-9a-fA-F]{2}/.test(label)
}

test('an unregistered name is NXDOMAIN, or NODATA if it is an ancestor of a service', async () => {
  const refs = await sample(400, 7)
  const fixture = new DnsFixture({ bytes: 1 << 25 })
  const registered = refs.slice(0, 200)
  for (const [i, serviceRef] of registered.entries())
    fixture.putState(serviceRef, [at(addressOf(i))], i)
  const names = registered.flatMap((serviceRef) => {
    const { full, group, short } = serviceNames(serviceRef, APEX.length)
    return [full, group, short].flatMap((labels) =>
      labels === undefined ? [] : [formatName(prefixName(labels, APEX)).toLowerCase()],
    )
  })
  let absent = 0
  for (const serviceRef of refs.slice(200)) {
    const { full, group, short, hash } = serviceNames(serviceRef, APEX.length)
    for (const labels of [full, group, short, hash]) {
      if (labels === undefined) continue
      const name = formatName(prefixName(labels, APEX)).toLowerCase()
      const isAncestor = names.some((other) => other.endsWith(`.${name}`))
      if (names.includes(name)) continue
      expect([name, fixture.query(name).rcode]).toEqual([name, isAncestor ? 0 : 3])
      expect(fixture.query(name).answers).toEqual([])
      absent++
    }
  }
  expect(absent).toBeGreaterThan(200)
})

test('the winner of a name collision does not depend on registration order', async () => {
  const spelled: fc.Arbitrary<string[]> = fc
    .array(fc.constantFrom('order', 'Order', 'ORDER', 'orDer', 'OrdeR'), { minLength: 2 })
    .map((names) => Array.from(new Set<string>(names)))
  await fc.assert(
    fc.property(spelled, fc.constantFrom('', 'g', 'G'), fc.nat(), (names, group, turn) => {
      const lookup = (order: readonly string[]): string => {
        const fixture = new DnsFixture({ bytes: 1 << 20 })
        for (const name of order) {
          fixture.put(ref(name, group), [at(addressOf(names.indexOf(name)))])
        }
        return `${fixture.lookup(`order.${group || 'default'}.public.nacos`)} ${fixture.table.collisions}`
      }
      const rotated = [...names.slice(turn % names.length), ...names.slice(0, turn % names.length)]
      expect(lookup(rotated)).toBe(lookup(names))
      expect(lookup(names.toReversed())).toBe(lookup(names))
    }),
    { numRuns: 60 },
  )
})
