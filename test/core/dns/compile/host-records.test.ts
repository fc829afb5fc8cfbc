import { expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

test('the TXT records of a shared address list its first eight instances after any change', () => {
  const dns = new DnsFixture({ bytes: 1 << 20 })
  const rng = new SeededRng(5)
  const weights = new Map<string, number>()
  for (let step = 0; step < 1_500; step++) {
    const name = `s${100 + (rng.u32() % 90)}`
    // The address gains about 60 instances, and then loses all.
    const weight = step < 700 ? rng.u32() % 3 : 0
    if (weight === 0) weights.delete(name)
    else weights.set(name, weight)
    dns.put(ref(name), weight === 0 ? [] : [at('10.0.0.1', { weight })])
    const { answers } = dns.query('10-0-0-1.nacos.', 'TXT', { edns: 1_232 })
    const listed = answers.map(({ data }) => /@@(s\d+).*weight=(\d)/.exec(data)?.slice(1).join())
    const first = [...weights].map((entry) => entry.join()).toSorted()
    expect(new Set(listed)).toEqual(new Set(first.slice(0, 8)))
  }
  expect(dns.lookup('10-0-0-1.nacos.')).toBe('NXDOMAIN')
})
