import { expect, test } from 'vitest'
import { decodePayload, encodePayloadFrame } from '../../../../src/core/nacos/grpc/payload.ts'

test('types and addresses decode correctly although they share slots of the cache', () => {
  const names = [...Array.from({ length: 3_000 }, (_, n) => `n${n}`), '', 'é😀', 'x'.repeat(99)]
  for (const name of [...names, ...names]) {
    const frame = encodePayloadFrame(Buffer, name, '{}', { clientIp: `${name}.` })
    const { type, clientIp } = decodePayload(frame.subarray(5))
    expect([type, clientIp]).toEqual([name, `${name}.`])
  }
})

test('only the requested headers are decoded, in any case', () => {
  const headers = { accessToken: 'secret', other: '1' }
  const bytes = encodePayloadFrame(Buffer, 'A', '{}', { headers }).subarray(5)
  expect([...decodePayload(bytes, new Set(['accesstoken'])).headers]).toEqual([
    ['accesstoken', 'secret'],
  ])
  expect(decodePayload(bytes).headers.size).toBe(2)
})
