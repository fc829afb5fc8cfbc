import { expect, test } from 'vitest'
import { ResponseBatcher } from '../../../src/adapters/http/admission/response-batcher.ts'

const endOfTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('responses are flushed in order, at the end of the tick or when 32 are queued', async () => {
  const departures = new ResponseBatcher()
  const all = Array.from({ length: 40 }, (_, n) => n)
  const sent: number[] = []
  for (const n of all) departures.add(() => sent.push(n))
  expect(sent).toEqual(all.slice(0, 32))
  await endOfTurn()
  expect(sent).toEqual(all)
  departures.add(() => sent.push(40))
  await endOfTurn()
  expect(sent.at(-1)).toBe(40)
})
