import { expect, test } from 'vitest'
import { DuplicateMembers } from '../../../src/adapters/peers/duplicates.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'

// Each digit is the process that sends data in one second.
test.each([
  ['a restart', '1111222222222222', false],
  ['a crash loop', '1122334455667788', false],
  ['late data of an ended process', '1112122222222222', false],
  ['two processes that take turns', '1112121212121212', true],
  ['a duplicate that ended five minutes ago', '121212121212'.padEnd(320, '1'), false],
])('%s', (_, senders, isReported) => {
  const duplicates = new DuplicateMembers({ event: () => undefined })
  const member = parseMemberName('c')
  for (const digit of senders) {
    duplicates.onData(member, { process: Number(digit), address: `10.0.0.${digit}` })
    duplicates.tick()
  }
  expect(duplicates.list()).toEqual(
    isReported ? [{ member, addresses: '10.0.0.1 and 10.0.0.2' }] : [],
  )
})
