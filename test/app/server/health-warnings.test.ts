import { expect, test } from 'vitest'
import { serverWarnings } from '../../../src/app/server/health-warnings.ts'
import type { ListedMember } from '../../../src/core/nacos/encode-members.ts'
import { millis } from '../../../src/kernel/brand.ts'

const GOOD = { canSave: true, members: [], zones: [], files: [], isOpenToNetwork: false }

function member(address: string, state: ListedMember['state']): ListedMember {
  return {
    name: address.slice(0, 1),
    address,
    state,
    peerPort: 7848,
    lastSeenAt: millis(17),
    version: '1',
  }
}

test('a healthy server has no warnings', () => {
  const zones = [{ zone: 'example.test.', records: 3, errors: 0 }]
  const members = [member('a:1', 'UP'), member('b:1', 'SUSPICIOUS')]
  expect(serverWarnings({ ...GOOD, zones, members, files: [['durable', false]] })).toEqual([])
})

test('each warning has a code and a subject', () => {
  const zones = [{ zone: 'example.test.', records: 3, errors: 2 }]
  const members = [member('a:1', 'UP'), member('b:1', 'DOWN'), member('c:1', 'DOWN')]
  const files = [['durable', true]] as const
  const bad = { canSave: false, zones, members, files, isOpenToNetwork: true }
  expect(serverWarnings(bad)).toEqual([
    { code: 'no_majority', count: 2, of: 3 },
    { code: 'disk_full', name: 'durable', count: 1, of: 1 },
    { code: 'member_silent', name: 'b:1', member: 'b', count: 1, of: 3, since: 17 },
    { code: 'member_silent', name: 'c:1', member: 'c', count: 1, of: 3, since: 17 },
    { code: 'broken_zone', name: 'example.test.', count: 2, of: 2 },
    { code: 'open', count: 1, of: 1 },
  ])
})
