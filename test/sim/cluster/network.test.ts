import { expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { SimRandom } from '../random.ts'
import { SimClock } from '../clock.ts'
import { SimNetwork } from './network.ts'

const A = parseMemberName('a')
const B = parseMemberName('b')

test('a message arrives unless its direction is cut', () => {
  const clock = new SimClock()
  const network = new SimNetwork(clock, new SimRandom(1))
  const got: string[] = []
  const peers = [A, B].map((self) => network.peersOf(self, () => (self === A ? [B] : [A])))
  for (const one of peers) one.listen((from, [octet]) => got.push(`${from}>${one.self} ${octet}`))
  network.cut(A, B, 1_000)
  for (const one of peers) for (const to of one.others) one.send(to, Uint8Array.of(7))
  clock.pass(1_000)
  expect(got).toEqual(['b>a 7'])
  peers[0]?.send(B, Uint8Array.of(8))
  clock.pass(100)
  expect(got).toEqual(['b>a 7', 'a>b 8'])
  expect(network.sent.get(7)).toEqual({ messages: 2, bytes: 2 })
})
