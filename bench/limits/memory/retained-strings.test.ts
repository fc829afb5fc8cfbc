import { expect, test } from 'vitest'
import { JsonBody } from '../../../src/core/nacos/body.ts'
import { parseFuzzy } from '../../../src/core/nacos/grpc/fuzzy.ts'
import { parseListen, parseReader } from '../../../src/core/nacos/grpc/parse-config.ts'
import { parseSetup } from '../../../src/core/nacos/grpc/setup.ts'
import { intern } from '../../../src/kernel/intern.ts'
import { heapBytes } from '../../heap-bytes.ts'

const MIB = 2 ** 20

function parse(fields: object): JsonBody {
  const body = JsonBody.parse(JSON.stringify(fields))
  if (body === undefined) throw new Error('it is an object')
  return body
}

test('per-client memory does not grow with the size of its requests', () => {
  const text = 'x'.repeat(MIB)
  const before = heapBytes()
  const kept = Array.from({ length: 4 }, () => [
    parseSetup(parse({ clientVersion: text, labels: { AppName: text, module: text } }), ''),
    parseListen(parse({ configListenContexts: [{ dataId: 'a', group: 'G', md5: text }] })),
    parseReader(parse({ tag: text }), '10.0.0.1', ''),
    parseReader(parse({}), '10.0.0.1', text.slice(1)),
    parseFuzzy(parse({ groupKeyPattern: 'n>>G>>*', receivedGroupKeys: [text, 'a'] })),
  ])
  expect(heapBytes() - before).toBeLessThan(3 * MIB)
  expect(kept).toHaveLength(4)
})

test('an interned substring does not retain the request from which it was cut', () => {
  const before = heapBytes()
  const kept = Array.from({ length: 20 }, (_, i) => intern(`${i}`.padEnd(MIB, 'x').slice(0, 40)))
  expect(heapBytes() - before).toBeLessThan(3 * MIB)
  expect(kept).toHaveLength(20)
})

test('the table of interned strings is bounded', () => {
  const before = heapBytes()
  for (let i = 0; i < 200_000; i++) intern(`${i}`.padEnd(64, 'x'))
  expect(heapBytes() - before).toBeLessThan(2 * MIB)
})
