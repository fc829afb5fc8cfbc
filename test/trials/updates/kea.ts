import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { UpdateClient, UpdateSite } from './site.ts'

const SERVER = '10.0.7.1'
const RELAY = '10.0.7.2'
const MESSAGE_TYPE = { request: 3, release: 7 } as const
const NAME = 'laptop.dyn.corp.example.'
const CROWD_SIZE = 40
const DHCP4 = {
  'interfaces-config': { interfaces: [`lo/${SERVER}`], 'dhcp-socket-type': 'udp' },
  'lease-database': { type: 'memfile', persist: false },
  subnet4: [{ id: 1, subnet: '10.0.7.0/24', pools: [{ pool: '10.0.7.10 - 10.0.7.200' }] }],
}

export const KEA: UpdateClient = {
  name: 'Kea',
  async run(site) {
    await startKea(site)
    await using relay = createSocket('udp4').bind(67, RELAY)
    await once(relay, 'listening')
    const send = (type: keyof typeof MESSAGE_TYPE, host: number, name: string): void =>
      relay.send(encodeDhcp(type, host, name), 67, SERVER)
    const logged = (event: string, count = 1): Promise<void> =>
      site.waitForLog('ddns', new RegExp(`(DHCP_DDNS_${event}(?:(?!${event})[^])*){${count}}`))
    const lookUpAll = (): readonly (readonly string[])[] =>
      [NAME, '-x 10.0.7.10', '-x 10.0.7.11'].map((question) => site.lookUp(question))

    send('request', 10, 'laptop')
    await logged('ADD_SUCCEEDED')
    assert.deepEqual(lookUpAll(), [['10.0.7.10'], [NAME], []])

    send('request', 11, 'laptop')
    // 8 is NXRRSET: the name has another client's DHCID.
    await logged('FORWARD_REPLACE_REJECTED.*RCODE: 8')
    send('release', 11, 'laptop')
    await logged('REMOVE_(?:SUCCEEDED|FAILED)')
    assert.deepEqual(lookUpAll(), [['10.0.7.10'], [NAME], []])

    send('release', 10, 'laptop')
    await logged('REMOVE_(?:SUCCEEDED|FAILED)', 2)
    assert.deepEqual(lookUpAll(), [[], [], []])
    assert.doesNotMatch(site.run('cairn record export'), /DHCID|TYPE49/)

    // Kea sends the updates of simultaneous leases in parallel.
    const hosts = Array.from({ length: CROWD_SIZE }, (_, index) => 100 + index)
    for (const host of hosts) send('request', host, `pc${host}`)
    await logged('ADD_SUCCEEDED', 1 + CROWD_SIZE)
    const questions = hosts.map((host) => `pc${host}.dyn.corp.example -x 10.0.7.${host}`)
    assert.equal(site.lookUp(questions.join(' ')).length, 2 * CROWD_SIZE)
    return `Kea ${site.run('kea-dhcp-ddns -v')}`
  },
}

async function startKea(site: UpdateSite): Promise<void> {
  site.follow('kea-key')
  site.write('ddns.conf', site.recipe('kea-ddns', 'dhcp'))
  const settings = `${JSON.stringify(DHCP4).slice(1, -1)}, ${site.recipe('kea-dhcp4')}`
  site.write('dhcp4.conf', `{ "Dhcp4": { ${settings} } }`)
  site.run(`mkdir -p /run/kea /run/lock/kea
    for address in ${SERVER} ${RELAY}; do ip address add $address/32 dev lo; done`)
  await site.startDaemon('ddns', 'exec kea-dhcp-ddns -c ddns.conf', /DHCP_DDNS_STARTED/)
  await site.startDaemon('dhcp4', 'exec kea-dhcp4 -c dhcp4.conf', /DHCP4_STARTED/)
}

/** Encodes a relayed message (RFC 2131 §2) of the client that has or wants 10.0.7.`host`. */
function encodeDhcp(type: keyof typeof MESSAGE_TYPE, host: number, name: string): Buffer {
  const address = [10, 0, 7, host]
  const header = Buffer.alloc(240)
  header.set([1, 1, 6, 1, 0, 0, MESSAGE_TYPE[type], host])
  if (type === 'release') header.set(address, 12)
  header.set(octetsOf(RELAY), 24)
  header.set([2, 0, 0, 0, 0, host], 28)
  header.set([99, 130, 83, 99], 236)
  const options = [
    [53, 1, MESSAGE_TYPE[type]],
    [54, 4, ...octetsOf(SERVER)],
    type === 'request' ? [50, 4, ...address, 12, name.length, ...Buffer.from(name)] : [],
    [255],
  ]
  return Buffer.concat([header, Buffer.from(options.flat())])
}

function octetsOf(address: string): readonly number[] {
  return address.split('.').map(Number)
}
