import { expect, test } from 'vitest'
import { PasswordQueue } from '../../../src/engine/auth/password-queue.ts'
import type { LoginRank } from '../../../src/engine/auth/login-throttle.ts'

/** Password checks that finish on demand and record their start order. */
class Checks {
  readonly begun: string[] = []
  readonly #queue: PasswordQueue
  #end: (() => void) | undefined

  constructor(max: number) {
    this.#queue = new PasswordQueue(max)
  }

  add(client: string, name = client, rank: LoginRank = 1, account = name): Promise<string> {
    const result = this.#queue.run({ account, client, rank }, async () => {
      this.begun.push(name)
      await new Promise<void>((end) => (this.#end = end))
      return name
    })
    return result.catch((error: unknown) => String(error))
  }

  async endAll(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await expect.poll(() => this.#end).toBeDefined()
      const end = this.#end
      this.#end = undefined
      end?.()
    }
  }
}

test('clients are served round-robin, however many passwords one submits', async () => {
  const checks = new Checks(100)
  const all = ['a1', 'a2', 'a3', 'a4', 'b1', 'c1', 'b2'].map((name) => {
    return checks.add(name.slice(0, 1), name)
  })
  await checks.endAll(7)
  expect(await Promise.all(all)).toEqual(['a1', 'a2', 'a3', 'a4', 'b1', 'c1', 'b2'])
  expect(checks.begun).toEqual(['a1', 'a2', 'b1', 'c1', 'a3', 'b2', 'a4'])
})

test('a full queue rejects checks only from the client with the most', async () => {
  const checks = new Checks(3)
  const all = ['a1', 'a2', 'a3', 'a4', 'a5', 'b1', 'b2'].map((name) => {
    return checks.add(name.slice(0, 1), name)
  })
  const refused = expect.stringContaining('too many concurrent logins') as string
  await checks.endAll(4)
  expect(await Promise.all(all)).toEqual(['a1', 'a2', 'a3', refused, refused, 'b1', refused])
})

test('clients that logged in before go first and displace guessing clients', async () => {
  const checks = new Checks(3)
  const guesses = ['e1', 'e2', 'e3', 'e4'].map((name) => checks.add(name, name, 2))
  const others = [checks.add('new', 'new', 1), checks.add('ops', 'ops', 0)]
  const late = checks.add('e5', 'e5', 2)
  const refused = expect.stringContaining('too many concurrent logins') as string
  await checks.endAll(4)
  expect(await Promise.all(others)).toEqual(['new', 'ops'])
  expect(await Promise.all(guesses)).toEqual(['e1', refused, refused, 'e4'])
  expect(await late).toEqual(refused)
  expect(checks.begun).toEqual(['e1', 'ops', 'new', 'e4'])
})

test('the latest password for an account goes first, alternating with other accounts', async () => {
  const checks = new Checks(4)
  const guesses = ['e1', 'e2', 'e3', 'e4', 'e5'].map((name) => checks.add(name, name, 1, 'ops'))
  const owner = checks.add('owner', 'owner', 1, 'ops')
  const other = checks.add('b')
  await checks.endAll(5)
  expect(await Promise.all([owner, other])).toEqual(['owner', 'b'])
  const refused = expect.stringContaining('too many concurrent logins') as string
  expect(await Promise.all(guesses)).toEqual(['e1', 'e2', refused, refused, 'e5'])
  expect(checks.begun).toEqual(['e1', 'e2', 'owner', 'b', 'e5'])
})

test('a check that fails lets the next one begin', async () => {
  const queue = new PasswordQueue(2)
  const failed = queue.run({ account: 'a', client: 'a', rank: 1 }, () =>
    Promise.reject(new Error('no thread')),
  )
  const next = queue.run({ account: 'b', client: 'b', rank: 1 }, () => Promise.resolve('done'))
  await expect(failed).rejects.toThrow('no thread')
  expect(await next).toBe('done')
})
