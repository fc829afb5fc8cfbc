import { describe, expect, test } from 'vitest'
import { computeTrafficShares } from '../../../../src/core/dns/compile/traffic-shares.ts'
import { reconstructAnswers } from '../../../../src/core/history/past-answers.ts'
import { readRecords } from '../../../../src/core/history/record-reader.ts'
import { RecordWriter } from '../../../../src/core/history/record-writer.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { findService } from '../../../../src/core/registry/state.ts'
import { OLD } from '../../bridge/build.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const ORDERS = ref('orders')
const ONE = at('10.1.0.1')
const TWO = at('10.1.0.2')
const FAR = at('10.2.0.1', { far: true, copiedFrom: OLD })
const UNHEALTHY = { healthy: false }

function answersOf(instances: readonly Instance[], name: string, type: 'A' | 'SRV' = 'A'): string {
  const dns = new DnsFixture()
  dns.put(ORDERS, instances)
  const { answers } = dns.query(name, type)
  return answers
    .map(({ data }) => data)
    .toSorted()
    .join(', ')
}

describe('instances of another data centre', () => {
  test.each([
    ['one local instance is healthy', [ONE, { ...TWO, ...UNHEALTHY }, FAR], '10.1.0.1'],
    [
      'no local one is healthy',
      [{ ...ONE, ...UNHEALTHY }, { ...TWO, ...UNHEALTHY }, FAR],
      '10.2.0.1',
    ],
    ['there is no local instance', [FAR], '10.2.0.1'],
    [
      'no instance is healthy anywhere',
      [
        { ...ONE, ...UNHEALTHY },
        { ...FAR, ...UNHEALTHY },
      ],
      '10.1.0.1',
    ],
  ])('%s', (_, instances, expected) => {
    expect(answersOf(instances, 'orders.nacos')).toBe(expected)
  })

  test('SRV omits them because many clients ignore priorities; `_all` includes them', () => {
    expect(answersOf([ONE, FAR], 'orders.nacos', 'SRV')).toBe('0 1 8080 10-1-0-1.nacos.')
    expect(answersOf([ONE, FAR], '_all.orders.nacos')).toBe('10.1.0.1, 10.2.0.1')
    expect(answersOf([ONE, FAR], '_all.orders.nacos', 'SRV')).toBe(
      '0 1 8080 10-1-0-1.nacos., 10 1 8080 10-2-0-1.nacos.',
    )
  })

  test('get no share of the answers, with a reason, both live and in the history', () => {
    const dns = new DnsFixture()
    dns.put(ORDERS, [ONE, FAR])
    const service = findService(dns.snapshot, ORDERS)
    const shares = service && computeTrafficShares(service, true)
    expect([ONE, FAR].map((instance) => shares?.shareOf(instance))).toEqual([1, 0])
    const writer = new RecordWriter()
    for (const instance of [ONE, FAR]) {
      writer.instance({ at: 1, kind: 'base', what: 'joined', ...ORDERS }, instance)
    }
    const then = reconstructAnswers('fail_open', readRecords(writer.flush()))?.answers ?? []
    expect(then.map(({ reason, isReturned }) => [reason, isReturned])).toEqual([
      ['healthy', true],
      ['far', false],
    ])
  })
})
