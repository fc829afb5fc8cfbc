import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { EphemeralStore } from '../../src/engine/ports.ts'

export interface EphemeralStoreUnderTest extends AsyncDisposable {
  readonly copy: EphemeralStore
  /** Resolves when all earlier puts are written. */
  readonly written: () => Promise<void>
  /** Reopens the store as after a process restart. Call it after `written`. */
  readonly reopen: () => Promise<EphemeralStoreUnderTest>
}

/** Defines the tests that every `EphemeralStore` must pass. */
export function ephemeralStoreContract(
  name: string,
  make: () => Promise<EphemeralStoreUnderTest>,
): void {
  describe(`${name} satisfies the ephemeral store contract:`, () => {
    let subject: EphemeralStoreUnderTest
    beforeEach(async () => {
      subject = await make()
    })
    afterEach(() => subject[Symbol.asyncDispose]())

    const reloaded = async (): Promise<Record<string, string>> => {
      await subject.written()
      subject = await subject.reopen()
      const entries: [string, string][] = []
      await subject.copy.load((page) => entries.push(...page))
      return Object.fromEntries(entries)
    }

    test('a new store is empty', async () => {
      expect(await reloaded()).toEqual({})
    })

    test('entries survive a restart, and the last value of a key wins', async () => {
      const { copy } = subject
      copy.put('a', () => '1')
      copy.put('b', () => '1')
      copy.put('c', undefined)
      copy.put('a', () => 'é 🦊')
      expect(await reloaded()).toEqual({ a: 'é 🦊', b: '1' })
      subject.copy.put('a', undefined)
      subject.copy.put('c', () => '2')
      expect(await reloaded()).toEqual({ b: '1', c: '2' })
    })

    test('repeated changes to a key are encoded and written once', async () => {
      let encoded = 0
      const encode = (): string => `${++encoded}`
      for (let i = 0; i < 100; i++) subject.copy.put('a', encode)
      expect(encoded).toBe(0)
      expect(await reloaded()).toEqual({ a: '1' })
      expect(encoded).toBe(1)
    })

    test('two flushes at once both wait for the pending entries', async () => {
      const encoded: string[] = []
      for (let i = 0; i < 5000; i++) subject.copy.put(`k${i}`, () => `${encoded.push('')}`)
      await Promise.race([subject.copy.flush(), subject.copy.flush()])
      expect(encoded).toHaveLength(5000)
    })

    test('many entries are all written and read back', async () => {
      // More data than fits into one write.
      const more = 'x'.repeat(1_000)
      for (let i = 0; i < 5000; i++) subject.copy.put(`k${i}`, () => `v${i}${more}`)
      const entries = await reloaded()
      expect(Object.keys(entries)).toHaveLength(5000)
      expect(entries['k4999']).toBe(`v4999${more}`)
    })
  })
}
