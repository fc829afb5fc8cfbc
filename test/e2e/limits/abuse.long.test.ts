import { expect, test } from 'vitest'
import { startLarge } from '../../../bench/hostile/large-registry.ts'
import { measureUnderAbuse } from '../../../bench/hostile/abuse.ts'

test('abusive connections cause no lost heartbeats or responses', async () => {
  await using server = await startLarge(500)
  const { lost, unanswered } = await measureUnderAbuse(server, {
    connections: 500,
    beating: 50,
    seconds: 10,
  })
  expect([lost, unanswered]).toEqual([0, 0])
})
