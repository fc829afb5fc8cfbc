import { expect, test } from 'vitest'
import { UpstreamList } from '../../../../src/adapters/dns/forward/upstream-list.ts'

const server = (address: string) => ({
  address,
  port: 53,
  tier: 0,
  isTrusted: false,
  isPrivate: true,
  isSecondOpinion: false,
})

test('an own address in any notation is skipped, or is a loop if the route has no other', () => {
  const list = new UpstreamList()
  const own = server('2001:db8::1')
  const other = server('2001:db8::2')
  const routes = [
    { suffix: '.', servers: [own, other] },
    { suffix: 'corp.', servers: [own] },
  ]
  expect(list.buildRules(routes, { addresses: ['::', '2001:0db8:0::1'], port: 53 })).toMatchObject([
    { upstreams: [{ ...other, failure: undefined }] },
    { upstreams: [{ ...own, failure: 'looping' }] },
  ])
  expect([...list.own]).toEqual(['[2001:db8::1]:53'])
})
