import { expect, test } from 'vitest'
import { stress } from './stress.ts'

const ENOUGH = 200_000
const DEFAULTS = {
  isEnough: (checked: number) => checked > ENOUGH,
  readers: 2,
  isGuarded: true,
  killAfter: Infinity,
  seed: 1,
}

test('readers that verify every byte never see a torn block while a writer churns', async () => {
  const { torn, looks, found, writes, waitingBytes } = await stress(DEFAULTS)
  expect({ torn, waitingBytes }).toEqual({ torn: 0, waitingBytes: 0 })
  expect(found).toBeGreaterThan(ENOUGH)
  expect(looks).toBeGreaterThan(found)
  expect(writes).toBeGreaterThan(1_000)
})

test('that check finds torn blocks where readers hold no guard', async () => {
  const { torn } = await stress({ ...DEFAULTS, isEnough: () => false, isGuarded: false })
  expect(torn).toBeGreaterThan(0)
})

test('readers terminated mid-read neither delay reclamation nor corrupt data', async () => {
  const { torn, waitingBytes, kills } = await stress({ ...DEFAULTS, killAfter: ENOUGH / 6 })
  expect({ torn, waitingBytes }).toEqual({ torn: 0, waitingBytes: 0 })
  expect(kills).toBeGreaterThan(0)
})
