import { expect, test } from 'vitest'
import { DnsClient } from '../../../../src/core/dns/message/client.ts'
import { nameKey, parseName } from '../../../../src/core/dns/name.ts'
import {
  judgeSecondary,
  RejectedSecondaries,
} from '../../../../src/core/dns/transfer/secondary-requests.ts'
import { TSIG_ERROR } from '../../../../src/core/dns/transfer/tsig.ts'

const KEY = { name: parseName('xfr.'), secret: new Uint8Array(8) }
const OTHER = { ...KEY, name: parseName('other.') }
const ACCESS = {
  withheld: new Set([nameKey(parseName('nacos.'))]),
  rules: [{ octets: Uint8Array.of(10, 0, 0, 1), bits: 32, key: KEY.name, secondary: '10.0.0.1' }],
  keys: [KEY, OTHER],
}

test.each([
  [undefined, 'a.', TSIG_ERROR.NONE, KEY],
  ['no TSIG key', 'a.', TSIG_ERROR.NONE, undefined],
  ['another TSIG key than in dns.secondaries', 'a.', TSIG_ERROR.NONE, OTHER],
  ['wrong TSIG secret', 'a.', TSIG_ERROR.BADSIG, undefined],
  ['the clocks differ', 'a.', TSIG_ERROR.BADTIME, undefined],
  ['only zone files can be transferred', 'nacos.', TSIG_ERROR.NONE, KEY],
])('only a listed secondary is judged: %s', (rejection, zone, error, key) => {
  const client = new DnsClient()
  const judge = () => judgeSecondary(ACCESS, parseName(zone), client, { error, key })
  client.setV4(0x0a00_0001)
  expect(judge()).toEqual({ secondary: '10.0.0.1', zone, rejection })
  client.setV4(0x0a00_0002)
  expect(judge()).toBeUndefined()
})

test('hourly rejections are reported until a request for the same zone is accepted', () => {
  const rejected = new RejectedSecondaries()
  const ask = (hour: number, zone: string, rejection?: string): number => {
    rejected.record({ secondary: '10.0.0.1', zone, rejection }, hour * 3_600_000)
    return rejected.list(hour * 3_600_000).length
  }
  expect([0, 1, 2].map((hour) => ask(hour, 'a.', 'no TSIG key'))).toEqual([0, 0, 1])
  expect([ask(3, 'b.'), ask(3, 'a.')]).toEqual([1, 0])
})
