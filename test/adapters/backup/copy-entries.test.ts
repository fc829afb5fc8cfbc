import { expect, test } from 'vitest'
import { copyEntries, type CopyOptions } from '../../../src/adapters/backup/copy-entries.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { MemoryStore } from '../../engine/memory-store.ts'

type Texts = Readonly<Record<string, string>>

async function storeOf(texts: Texts): Promise<MemoryStore> {
  const store = new MemoryStore()
  for (const [key, value] of Object.entries(texts)) await store.commit(writeOf({ [key]: value }))
  return store
}

function textsOf({ entries }: MemoryStore): Texts {
  return Object.fromEntries([...entries.values()].map(({ key, value }) => [key, value]))
}

function options(mode: CopyOptions['mode'], pause = (): void => undefined): CopyOptions {
  return { mode, rng: new SeededRng(1), pause: async () => pause() }
}

test('missing entries are added and existing entries are kept', async () => {
  const from = await storeOf({ a: '1', b: '1' })
  const to = await storeOf({ b: '2', c: '2' })
  expect(await copyEntries(from, to, options('add'))).toBe(1)
  expect(textsOf(to)).toEqual({ a: '1', b: '2', c: '2' })
})

test('a store is replaced by another one, and a second time nothing is written', async () => {
  const from = await storeOf({ a: '1', b: '1' })
  const to = await storeOf({ b: '2', z: '2' })
  expect(await copyEntries(from, to, options('replace'))).toBe(3)
  expect(textsOf(to)).toEqual({ a: '1', b: '1' })
  expect(await copyEntries(from, to, options('replace'))).toBe(0)
})

test('many entries and large entries are written in several batches', async () => {
  const texts: Record<string, string> = { long: 'x'.repeat(1_000_000), longer: 'é'.repeat(400_000) }
  for (let i = 0; i < 2_500; i++) texts[`key/${i}`] = String(i)
  const from = await storeOf(texts)
  const to = await storeOf({ 'key/7': 'mine', 'key/9999': 'x' })
  await copyEntries(from, to, options('replace'))
  expect(textsOf(to)).toEqual(texts)
})

test('copying retries while the store is unavailable', async () => {
  const from = await storeOf({ a: '1' })
  const to = new MemoryStore()
  to.fault = new CairnError('unavailable', 'no leader')
  let pauses = 0
  const heal = (): void => {
    if (++pauses === 3) to.fault = undefined
  }
  expect(await copyEntries(from, to, options('add', heal))).toBe(1)
  to.fault = new CairnError('internal', 'broken')
  await expect(copyEntries(from, to, options('add'))).rejects.toThrow('broken')
})

test('an entry that changes concurrently is checked again', async () => {
  const from = await storeOf({ a: '1' })
  const to = new MemoryStore()
  const read = to.read.bind(to)
  let isFirst = true
  to.read = async (range) => {
    const page = await read(range)
    if (isFirst) await to.commit(writeOf({ a: 'mine' }))
    isFirst = false
    return page
  }
  expect(await copyEntries(from, to, options('add'))).toBe(0)
  expect(textsOf(to)).toEqual({ a: 'mine' })
})
