import { expect, test } from 'vitest'
import { findDifferences, type MemberDigests } from '../../../src/core/cluster/differences.ts'

function member(name: string, digests: Record<string, string>, ...mayDiffer: string[]) {
  return { name, digests, mayDiffer } satisfies MemberDigests
}

test('equal members have no difference', () => {
  const digests = { 'dns.ttl': '1' }
  expect(findDifferences([member('a', digests), member('b', digests)])).toEqual([])
})

test('the majority is the reference, in any order of the members', () => {
  const members = [member('a', { x: '1' }), member('b', { x: '2' }), member('c', { x: '2' })]
  const expected = [{ subjects: ['x'], reference: ['b', 'c'], others: ['a'] }]
  expect(findDifferences(members)).toEqual(expected)
  expect(findDifferences(members.toReversed())).toEqual(expected)
})

test('one member with a forwarder is the reference for two members without', () => {
  const members = [member('a', {}), member('b', {}), member('c', { 'dns.forward': '1', y: '1' })]
  expect(findDifferences(members)).toEqual([
    { subjects: ['dns.forward', 'y'], reference: ['c'], others: ['a', 'b'] },
  ])
})

test('a member that may differ is left out, and the others are still compared', () => {
  const own = { 'dns.forward': '9', 'notify.team.url': '9', 'a.test.': '9', 'dns.ttl': '9' }
  const a = member('a', own, 'dns.forward', 'notify.team', 'a.test')
  expect(findDifferences([a, member('b', { 'dns.forward': '1' }), member('c', {})])).toEqual([
    { subjects: ['dns.forward'], reference: ['b'], others: ['c'] },
    { subjects: ['dns.ttl'], reference: ['a'], others: ['b', 'c'] },
  ])
})
