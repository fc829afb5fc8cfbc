import { expect, test } from 'vitest'
import { WaitingRoom } from '../../../src/engine/releases/waiting-room.ts'

test('one client gets half of the places, and a place that is left is free again', () => {
  const room = new WaitingRoom(4)
  const [first] = [room.enter('a', 0), room.enter('a', 0)]
  expect(() => room.enter('a', 0)).toThrow('of this client')
  for (const client of ['b', 'c']) room.enter(client, 0)
  expect(() => room.enter('d', 0)).toThrow('4 releases are already waiting')
  first[Symbol.dispose]()
  room.enter('a', 0)
  expect(room.count).toBe(4)
})

test('the requests that wait are bounded in size', () => {
  const room = new WaitingRoom(100)
  const large = room.enter('a', 10_000_000)
  expect(() => room.enter('b', 10_000_000)).toThrow('large releases')
  large[Symbol.dispose]()
  expect(() => room.enter('b', 10_000_000)).not.toThrow()
})
