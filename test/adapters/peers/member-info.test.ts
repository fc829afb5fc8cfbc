import { expect, test } from 'vitest'
import { decodePeerInfo, encodePeerInfo } from '../../../src/adapters/peers/member-info.ts'

test('unknown fields from a later version are ignored', () => {
  expect(decodePeerInfo(encodePeerInfo({ version: '1.0', http: 1 }))).toEqual({
    version: '1.0',
    http: 1,
  })
  const more = Buffer.from('{"version":"2.0","http":8848,"zone":"x"}')
  expect(decodePeerInfo(more)).toEqual({ version: '2.0', http: 8848 })
})

test('the commit is optional, and a malformed one is dropped', () => {
  const info = { version: '1.0', http: 1 }
  const withCommit = { ...info, commit: '1a2b3c4d' }
  expect(decodePeerInfo(encodePeerInfo(withCommit))).toStrictEqual(withCommit)
  for (const commit of [undefined, 7, '\u001B[2J', 'a'.repeat(65)]) {
    expect(decodePeerInfo(Buffer.from(JSON.stringify({ ...info, commit })))).toStrictEqual(info)
  }
})

test.each([
  '',
  'x',
  'null',
  '[]',
  '{"version":"1"}',
  '{"version":1,"http":1}',
  '{"version":"1","http":65536}',
  '{"version":"1","http":1.5}',
  `{"version":"${'1'.repeat(51)}","http":1}`,
])('%s is rejected', (text) => {
  expect(decodePeerInfo(Buffer.from(text))).toBeUndefined()
})
