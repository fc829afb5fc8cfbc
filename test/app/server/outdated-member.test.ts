import { expect, test, vi } from 'vitest'
import { moveClientsWhileOutdated } from '../../../src/app/server/outdated-member.ts'

test.each([
  ['UP', false, [[['10.0.0.2']]]],
  ['UP', true, []],
  ['DOWN', false, []],
])('clients move only to a better member: %s, outdated %s', (state, isOutdated, calls) => {
  const moveClients = vi.fn(() => Promise.resolve())
  const deps = {
    replica: { isBlocked: true },
    peers: { others: ['b'], announce: () => undefined, infoOf: () => ({ isOutdated }) },
    view: { members: () => [{ name: 'b', state, address: '10.0.0.2' }] },
    grpc: { moveClients },
    clock: { every: (_ms: number, poll: () => void) => poll() },
    telemetry: { event: () => undefined },
  }
  moveClientsWhileOutdated(deps as unknown as Parameters<typeof moveClientsWhileOutdated>[0])
  expect(moveClients.mock.calls).toEqual(calls)
})
