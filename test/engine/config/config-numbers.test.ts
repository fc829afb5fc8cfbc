import { expect, test } from 'vitest'
import { FORMAL } from '../../../src/core/config/state.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { DEFAULT_CONFIG_LIMITS } from '../build.ts'
import { AUTHOR, publicationOf, refOf, startOn, toRead, toWrite } from '../configs.ts'
import { MemoryStore } from '../memory-store.ts'

const APP = refOf('app')

async function numbersOf({ configs }: Engine): Promise<readonly number[]> {
  return (await configs.history(toRead(APP))).map(({ number }) => number)
}

test('version numbers continue after a deletion and across members', async () => {
  const store = new MemoryStore()
  const { member, clock } = startOn(store, DEFAULT_CONFIG_LIMITS)
  const other = startOn(store, DEFAULT_CONFIG_LIMITS, clock).member
  await member.configs.publish(toWrite(APP), publicationOf('1'), AUTHOR)
  await other.configs.publish(toWrite(APP), publicationOf('2'), AUTHOR)
  await member.configs.remove(toWrite(APP), FORMAL, AUTHOR)
  // Version IDs of two members can collide only within the same millisecond.
  clock.pass(1)
  await other.configs.publish(toWrite(APP), publicationOf('4'), AUTHOR)
  expect(await numbersOf(member)).toEqual([4, 3, 2, 1])
  expect(member.configs.find(toRead(APP))?.formal?.number).toBe(4)
})

test('versions stored without numbers are numbered anyway', async () => {
  const store = new MemoryStore()
  const { member: before, clock } = startOn(store, DEFAULT_CONFIG_LIMITS)
  for (const text of ['1', '2', '3']) {
    await before.configs.publish(toWrite(APP), publicationOf(text), AUTHOR)
  }
  for (const [key, entry] of store.entries) {
    if (!entry.value.startsWith('{')) continue
    const value = JSON.stringify(JSON.parse(entry.value), (name, member: unknown) => {
      return name === 'number' || name === 'by' || name === 'message' ? undefined : member
    })
    store.entries.set(key, { ...entry, value })
  }
  clock.pass(1)
  const { member } = startOn(store, DEFAULT_CONFIG_LIMITS, clock)
  expect(await numbersOf(member)).toEqual([3, 2, 1])
  await member.configs.publish(toWrite(APP), publicationOf('4'), AUTHOR)
  expect(await numbersOf(member)).toEqual([4, 3, 2, 1])
})
