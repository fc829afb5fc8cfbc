import { expect, test } from 'vitest'
import { CairnError, InvariantError } from '../../../src/kernel/errors.ts'
import { StatusFixture, withStore, type Facts } from './fixture.ts'

/** Makes requests fail for the `count`th time. */
type Failure = (server: StatusFixture, count: number) => void

const refuse: Failure = ({ status }) =>
  status.requestErrors.recordRefusal(new CairnError('unavailable', 'busy'), '/x')
const crash: Failure = ({ status }) => status.requestErrors.record(new Error('bug'), '/x')
const dropResponse: Failure = (server, count) =>
  server.set({ dns: { countUnsentResponses: () => count } })

function countRefusal(cause: string): Failure {
  return (server, count) =>
    server.set({ listeners: { refusals: () => ({ gRPC: [[cause, count]] }) } })
}

const FULL_DISK: Facts = { storage: { fullFiles: () => ['durable'] } }

async function findFailures(server: StatusFixture): Promise<readonly string[]> {
  return (await server.problems()).filter((problem) => problem.startsWith('requests_failing'))
}

async function keepFailing(fail: Failure, facts: Facts): Promise<StatusFixture> {
  const server = new StatusFixture(facts)
  for (const count of [1, 2, 3]) {
    server.clock.pass(5_000)
    fail(server, count)
    await server.problems()
  }
  return server
}

test.each<[string, Failure, Facts, string]>([
  ['unexplained refusals', refuse, {}, '/x: busy'],
  ['internal errors', crash, {}, '/x: bug'],
  ['internal errors beside a full disk', crash, FULL_DISK, '/x: bug'],
  ['refused connections', countRefusal('connections'), {}, 'gRPC: too many connections'],
  ['unsent responses', dropResponse, {}, 'DNS over UDP: cannot send'],
])('%s are reported until they stop', async (_, fail, facts, detail) => {
  const server = await keepFailing(fail, facts)
  expect(await findFailures(server)).toEqual([expect.stringContaining(detail)])
  server.clock.pass(60_000)
  expect(await findFailures(server)).toEqual([])
})

test.each<[string, Failure, Facts]>([
  ['refusals with a full disk', refuse, FULL_DISK],
  ['refusals without etcd', refuse, withStore({ isReachable: false })],
  ['refusals while loading', refuse, { engine: { naming: { isLoading: true } } }],
  ['refusals at another limit', countRefusal('streams'), {}],
  ['unsent responses while DNS fails', dropResponse, { dns: { isAlive: () => false } }],
])('%s are no problem of their own', async (_, fail, facts) => {
  expect(await findFailures(await keepFailing(fail, facts))).toEqual([])
})

test.each([
  [new Error('bug'), 0],
  [new InvariantError('bug'), 1],
])('%s is logged, and ends the process %i times', (error, times) => {
  const { status, ports } = new StatusFixture()
  status.requestErrors.record(error, '/x')
  const fields = { route: '/x', message: error.stack }
  expect(ports.log.event).toHaveBeenCalledWith('error', 'request_failed', fields)
  expect(ports.onFatalError).toHaveBeenCalledTimes(times)
})
