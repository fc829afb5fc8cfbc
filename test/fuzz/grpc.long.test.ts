import { expect, test } from 'vitest'
import { fuzz } from './grpc-fuzz.ts'

test('any gRPC message gets a response or a well-defined error', async () => {
  const { answers, faults } = await fuzz(10_000, 7)
  expect(faults).toEqual([])
  expect(answers).toBeGreaterThan(5_000)
})
