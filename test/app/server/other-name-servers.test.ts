import { expect, test } from 'vitest'
import { listOtherNameServers } from '../../../src/app/server/dns/other-name-servers.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'

const HOSTS = {
  interfaces: [{ address: '10.0.0.1', cidr: '10.0.0.1/24', internal: false }],
  members: ['10.0.0.1', '10.0.0.2', 'c.example'],
}
const SERVERS = ['10.0.0.1', '10.0.0.2', '10.0.0.9'].map((address) => ({ address, port: 53 }))

function list(dns: object, servers: typeof SERVERS, floatingAddress = '') {
  const all = { port: 53, secondaries: [], ecsTrusted: [], ...dns }
  const settings = {
    dns: all,
    server: { listen: ['0.0.0.0'] },
    cluster: { floatingAddress },
  } as unknown as Settings
  return listOtherNameServers(settings, servers, HOSTS)
}

test('this server and the other members are no other name servers', () => {
  expect(list({}, SERVERS)).toEqual(['10.0.0.9'])
})

test('a name server on another port of their hosts is one', () => {
  expect(list({ port: 5300 }, SERVERS)).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.9'])
})

test("so is the floating address, from which its holder's programs ask", () => {
  expect(list({}, [], '10.0.0.53')).toEqual(['10.0.0.53'])
})

test('so are secondaries and trusted resolvers', () => {
  const dns = { secondaries: [{ address: '10.0.0.7' }], ecsTrusted: [{ text: '10.1.0.0/24' }] }
  expect(list(dns, [])).toEqual(['10.0.0.7', '10.1.0.0/24'])
})
