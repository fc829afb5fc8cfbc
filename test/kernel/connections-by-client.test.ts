import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ConnectionsByClient } from '../../src/kernel/connections-by-client.ts'

interface TestConnection {
  readonly client: string
  usedAt: number
}

test('picks the longest idle connection of the largest client, or of a given client', () => {
  const connections = new ConnectionsByClient<TestConnection>()
  const b1 = { client: 'b', usedAt: 1 }
  const a1 = { client: 'a', usedAt: 2 }
  const a2 = { client: 'a', usedAt: 3 }
  for (const connection of [b1, a1, a2]) connections.add(connection)
  expect(connections.longestIdle()).toBe(a1)
  a1.usedAt = 4
  expect(connections.longestIdle()).toBe(a2)
  expect(connections.longestIdle('b')).toBe(b1)
  expect(connections.longestIdle('c')).toBeUndefined()
})

test('matches a full scan after any sequence of add, use and delete', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'use', 'delete'), fc.nat(4), fc.nat(9))
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const connections = new ConnectionsByClient<TestConnection>()
      // In the order of their last use.
      const all: TestConnection[] = []
      for (const [usedAt, [what, client, at]] of steps.entries()) {
        const existing = all[at % Math.max(1, all.length)]
        if (what === 'add') {
          const connection = { client: String(client), usedAt }
          all.push(connection)
          connections.add(connection)
        } else if (existing !== undefined) {
          all.splice(all.indexOf(existing), 1)
          if (what === 'use') {
            existing.usedAt = usedAt
            all.push(existing)
          } else
            expect([connections.delete(existing), connections.delete(existing)]).toEqual([
              true,
              false,
            ])
        }
        const countOf = ({ client }: TestConnection): number =>
          all.filter((connection) => connection.client === client).length
        const most = Math.max(0, ...all.map(countOf))
        const found = connections.longestIdle()
        expect(connections.size).toBe(all.length)
        expect(found === undefined ? 0 : countOf(found)).toBe(most)
        expect(found).toBe(all.find((connection) => connection.client === found?.client))
      }
    }),
  )
})
