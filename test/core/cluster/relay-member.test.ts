import { expect, test } from 'vitest'
import { isRelayMember } from '../../../src/core/cluster/relay-member.ts'

const CUT_MS = 60_000

/**
 * Builds the view of a member. `member('a', 'b', 'c')` means that `a` receives from `b` but not
 * from `c`.
 */
function member(name: string, reachable: string, unreachable: string) {
  return { name, hears: [...lines(reachable, 300), ...lines(unreachable, CUT_MS)] }
}

function lines(names: string, silentMs: number) {
  return Array.from(names, (name) => ({ name, silentMs }))
}

function bridgesIn(members: readonly ReturnType<typeof member>[]): readonly string[] {
  return ['a', 'b', 'c'].filter((name) => isRelayMember(name, members))
}

test('the only member that reaches two others is their relay', () => {
  expect(bridgesIn([member('a', 'bc', ''), member('b', 'a', 'c'), member('c', 'a', 'b')])).toEqual([
    'a',
  ])
  // One direction is enough.
  expect(bridgesIn([member('a', 'bc', ''), member('b', 'ac', ''), member('c', 'a', 'b')])).toEqual([
    'a',
  ])
  // `c` does not reply to the querying member, but `b` receives from `c`.
  expect(bridgesIn([member('a', 'b', 'c'), member('b', 'ac', '')])).toEqual(['b'])
})

test('there is no relay in a full mesh, or for a member that none can reach', () => {
  expect(bridgesIn([member('a', 'bc', ''), member('b', 'ac', ''), member('c', 'ab', '')])).toEqual(
    [],
  )
  expect(bridgesIn([member('a', 'b', 'c'), member('b', 'a', 'c')])).toEqual([])
  expect(isRelayMember('a', [{ name: 'b', hears: null }])).toBe(false)
})
