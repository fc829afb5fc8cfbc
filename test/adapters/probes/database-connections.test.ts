import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { DatabaseAttempt } from '../../../src/adapters/probes/connection.ts'
import { DatabaseConnections } from '../../../src/adapters/probes/database-connections.ts'
import type { Endpoint, ResultCallback } from '../../../src/adapters/probes/endpoint.ts'
import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { loopbackEndpoint } from './fixture.ts'

const SILENT: ProbeResult = { outcome: 'silent', error: 'timeout' }
const FROZEN: ProbeResult = { outcome: 'failed', error: 'no_answer' }
const IN_LOGIN: ProbeResult = { ...FROZEN, isLoginPending: true }
const REJECTED: ProbeResult = { outcome: 'failed', error: 'mysql_1045', denial: 'login' }

/** A connection that stays in one state until the test lets the server answer. */
class FakeAttempt implements DatabaseAttempt {
  readonly endpoint: Endpoint
  readonly #closing = Promise.withResolvers<void>()
  readonly closed = this.#closing.promise
  readonly #state: ProbeResult
  readonly #onResult: ResultCallback
  awaitsOptionalReply = false
  isOpen = true
  isWatched = false

  constructor(endpoint: Endpoint, state: ProbeResult, onResult: ResultCallback) {
    this.endpoint = endpoint
    this.#state = state
    this.#onResult = onResult
  }

  async answer(result: ProbeResult): Promise<void> {
    this.#onResult(result)
    this.abort()
    await this.closed
  }

  answerWithoutOptionalReply(): void {
    this.awaitsOptionalReply = true
    this.#onResult(PASSED)
  }

  abort(): ProbeResult {
    this.isOpen = this.awaitsOptionalReply = false
    this.#closing.resolve()
    return this.#state
  }

  resultSoFar(): ProbeResult {
    return this.#state
  }

  watchHost(): void {
    this.isWatched = true
  }
}

class FakeDatabase {
  readonly attempts: FakeAttempt[] = []
  /** How far the server takes each new connection. */
  state: ProbeResult
  readonly #connections = new DatabaseConnections()

  constructor(state: ProbeResult) {
    this.state = state
  }

  /** Starts a check. The returned function gives its result, and times it out if it has none. */
  start(settings = 'a password', address = '127.0.0.1'): () => ProbeResult {
    let result: ProbeResult | undefined
    const connect = (endpoint: Endpoint, onResult: ResultCallback): FakeAttempt => {
      this.attempts.push(new FakeAttempt(endpoint, this.state, onResult))
      return this.at(-1)
    }
    const endpoint = { ...loopbackEndpoint(1), addresses: [address] }
    const run = this.#connections.check({ endpoint, settings, connect }, (own) => (result = own))
    return () => result ?? run.abort()
  }

  /** Runs checks that time out, a second apart, and returns the last result. */
  async timeOut(count: number, settings?: string): Promise<ProbeResult | undefined> {
    let result: ProbeResult | undefined
    for (let i = 0; i < count; i++) {
      result = this.start(settings)()
      await vi.advanceTimersByTimeAsync(1_000)
    }
    return result
  }

  at(index: number): FakeAttempt {
    return this.attempts.at(index) as FakeAttempt
  }
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

test('a frozen server gets two connections in ten minutes, which stay open and watched', async () => {
  const database = new FakeDatabase(FROZEN)
  expect(await database.timeOut(600)).toEqual(FROZEN)
  const kept = { isOpen: true, isWatched: true }
  expect(database.attempts).toMatchObject([kept, kept])
})

test('a late success is no result, but lets the waiting check connect at once', async () => {
  const database = new FakeDatabase(FROZEN)
  await database.timeOut(2)
  const result = database.start()
  await database.at(0).answer({ ...PASSED, role: 'primary' })
  await database.at(2).answer({ ...PASSED, role: 'replica' })
  expect(result().role).toBe('replica')
})

test('a host that accepts no connection is tried by every check', async () => {
  const database = new FakeDatabase(FROZEN)
  await database.timeOut(1)
  database.state = SILENT
  expect(await database.timeOut(5)).toEqual(SILENT)
  expect(database.attempts.map(({ isOpen }) => isOpen)).toEqual([true, ...Array(5).fill(false)])
})

test.each([1, 2])('a late rejection is the result after %i overdue logins', async (count) => {
  const database = new FakeDatabase(IN_LOGIN)
  expect(await database.timeOut(count)).toEqual(IN_LOGIN)
  const result = database.start()
  await database.at(0).answer(REJECTED)
  expect(result()).toEqual(REJECTED)
})

test.each([
  ['delays the next logins', IN_LOGIN, REJECTED],
  ['freezes', FROZEN, FROZEN],
  ['loses power', SILENT, SILENT],
])('a server that rejects a login and then %s', async (_, state, expected) => {
  const database = new FakeDatabase(state)
  database.start()
  await database.at(0).answer(REJECTED)
  expect([await database.timeOut(1), await database.timeOut(9)]).toEqual([expected, expected])
})

test('a rejection counts for nothing once a later login has succeeded', async () => {
  const database = new FakeDatabase(IN_LOGIN)
  await database.timeOut(1)
  database.start()
  await database.at(1).answer(PASSED)
  await database.at(0).answer(REJECTED)
  expect(await database.timeOut(1)).toEqual(IN_LOGIN)
})

test('a corrected password gets a third connection, and inherits no rejection', async () => {
  const database = new FakeDatabase(IN_LOGIN)
  database.start()
  await database.at(0).answer(REJECTED)
  await database.timeOut(5)
  expect(await database.timeOut(5, 'the new password')).toEqual(IN_LOGIN)
  expect(database.attempts.filter(({ isOpen }) => isOpen)).toHaveLength(3)
})

test('ever new settings do not get ever more connections', async () => {
  const database = new FakeDatabase(FROZEN)
  for (let i = 0; i < 50; i++) expect(await database.timeOut(1, `password ${i}`)).toEqual(FROZEN)
  expect(database.attempts).toHaveLength(16)
})

test('a host name that has moved does not wait for its old address', async () => {
  const database = new FakeDatabase(FROZEN)
  await database.timeOut(2)
  database.start(undefined, '127.0.0.2')
  expect(database.at(-1).endpoint.addresses).toEqual(['127.0.0.2'])
})

test('equal checks of several services share a connection that opens after they began', async () => {
  const database = new FakeDatabase(FROZEN)
  const results = Array.from({ length: 5 }, () => database.start())
  for (const index of [0, 1, 2]) await database.at(index).answer(PASSED)
  expect(results.map((result) => result().outcome)).toEqual(Array(5).fill('passed'))
  expect(database.attempts).toHaveLength(3)
})

test('optional queries are skipped while one hangs, until the server has gone', async () => {
  const database = new FakeDatabase(SILENT)
  database.start()
  database.at(0).answerWithoutOptionalReply()
  await database.timeOut(2)
  const skips = database.attempts.map(({ endpoint }) => endpoint.skipsOptionalQueries)
  expect(skips).toEqual([false, true, false])
})

test('connections that are never answered are replaced ever more rarely', async () => {
  const database = new FakeDatabase(FROZEN)
  for (let minute = 0; minute < 24 * 60; minute++) {
    database.start()()
    await vi.advanceTimersByTimeAsync(60_000)
  }
  expect(database.attempts).toHaveLength(16)
  expect(database.attempts.filter(({ isOpen }) => isOpen)).toHaveLength(2)
})

test('two overlapping runs whose optional queries hang leave room for the next', async () => {
  const database = new FakeDatabase(FROZEN)
  database.start()
  database.start()
  for (const attempt of database.attempts) attempt.answerWithoutOptionalReply()
  await vi.advanceTimersByTimeAsync(0)
  const next = database.start()
  expect(database.at(2).endpoint.skipsOptionalQueries).toBe(true)
  await database.at(2).answer(PASSED)
  expect(next()).toEqual(PASSED)
})

test('the hanging optional queries of three checks of one server fail none of them', async () => {
  const database = new FakeDatabase(FROZEN)
  for (const settings of ['a', 'b', 'c']) {
    database.start(settings)
    database.at(-1).answerWithoutOptionalReply()
  }
  const next = database.start('a')
  await database.at(3).answer(PASSED)
  expect(next()).toEqual(PASSED)
})
