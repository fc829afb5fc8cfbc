import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

/**
 * Simulates a multi-homed host with a network namespace that has several loopback addresses. dig
 * reports the responding address and rejects responses from any other. The server polls for new
 * addresses every 5 s.
 */
const SET_UP = `
  ip link set lo up
  ip addr add 10.99.0.1/32 dev lo && ip addr add 10.99.0.2/32 dev lo
  ip addr add fd99::1/128 dev lo && ip addr add fd99::2/128 dev lo
`
const canUnshare =
  process.getuid?.() === 0 &&
  spawnSync('unshare', ['-n', 'sh', '-ec', `${SET_UP} command -v dig && command -v nsenter`])
    .status === 0
if (!canUnshare) console.warn('no root, unshare, ip or dig: no host with several addresses')

const PORT = 5300

class Host {
  readonly server: TestServer

  constructor(server: TestServer) {
    this.server = server
  }

  /** Starts a server after running the shell script `before` on the host. */
  static async start(before: string, ...flags: readonly string[]): Promise<TestServer> {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    const wrapper = ['unshare', '-n', 'sh', '-ec', `${SET_UP} ${before} exec "$@"`, 'sh']
    const given = [`--dns.port=${PORT}`, '--dns.workers=2', ...flags]
    return await TestServer.start({ wrapper, flags: given }, folder)
  }

  inside(script: string): string {
    const args = ['-t', String(this.server.pid), '-n', 'sh', '-c', script]
    return spawnSync('nsenter', args, { encoding: 'utf8' }).stdout
  }

  /** Returns the source address of the response, as reported by dig. */
  answerer(address: string, ...more: readonly string[]): string | undefined {
    const command = `dig @${address} -p ${PORT} nacos SOA +tries=1 +time=60 ${more.join(' ')}`
    return /;; SERVER: (\S+)#/.exec(this.inside(command))?.[1]
  }
}

/**
 * Returns a server on all addresses, shared by the engine's tests. Each test adds its own
 * addresses.
 */
function listening(engine: string): () => TestServer {
  return sharedServer(() => Host.start('', '--server.listen=0.0.0.0,::', `--dns.engine=${engine}`))
}
const batch = listening('batch')
const dgram = listening('dgram')

test.skipIf(!canUnshare).each([
  ['batch', batch],
  ['dgram', dgram],
])('responds from the queried address, including one added later (%s)', async (_, server) => {
  const host = new Host(server())
  for (const address of ['127.0.0.1', '::1', '10.99.0.1', '10.99.0.2', 'fd99::1', 'fd99::2']) {
    for (const transport of ['+notcp', '+tcp']) {
      expect([address, transport, host.answerer(address, transport)]).toEqual([
        address,
        transport,
        address,
      ])
    }
  }
  expect(host.answerer('10.99.0.3')).toBeUndefined()
  host.inside('ip addr add 10.99.0.3/32 dev lo; ip addr add fd99::3/128 dev lo')
  host.inside('ip addr del 10.99.0.2/32 dev lo')
  await eventually(() => {
    expect(host.answerer('10.99.0.3')).toBe('10.99.0.3')
    expect(host.answerer('fd99::3', '+tcp')).toBe('fd99::3')
  })
  expect(host.answerer('10.99.0.2')).toBeUndefined()
  expect(host.answerer('10.99.0.1')).toBe('10.99.0.1')
  expect(host.server.log.filter(({ event }) => event === 'dns_address_not_bound')).toEqual([])
})

test.skipIf(!canUnshare)(
  'a single wildcard socket responds from any loopback or newly added address',
  async () => {
    const host = new Host(batch())
    expect(host.answerer('127.9.9.9')).toBe('127.9.9.9')
    expect(host.answerer('127.9.9.9', '+tcp')).toBe('127.9.9.9')
    host.inside('ip addr add 10.99.0.7/32 dev lo; ip addr add fd99::7/128 dev lo nodad')
    expect(host.answerer('10.99.0.7')).toBe('10.99.0.7')
    expect(host.answerer('fd99::7')).toBe('fd99::7')
    expect(host.answerer('fd99::7', '+tcp')).toBe('fd99::7')
    const sockets = host.inside(`ss -Hlun sport = :${PORT}`).trim().split('\n')
    // Two workers, two families.
    expect(sockets).toHaveLength(4)
  },
)

test.skipIf(!canUnshare)(
  'serves the other addresses when another process holds the port on one',
  async () => {
    const held = `require('node:dgram').createSocket('udp4').bind(${PORT}, '10.99.0.9')`
    const hold = `
      ip addr add 10.99.0.9/32 dev lo
      ${process.execPath} -e "${held}" & holder=$!
      until ss -Hlun | grep -q 10.99.0.9; do sleep 0.1; done
      ip addr del 10.99.0.9/32 dev lo
      (tail --pid=$$ -f /dev/null; kill $holder) &
    `
    await using server = await Host.start(hold, '--server.listen=0.0.0.0', '--dns.engine=batch')
    const host = new Host(server)
    expect(host.answerer('10.99.0.1')).toBe('10.99.0.1')
    expect(host.answerer('10.99.0.2')).toBe('10.99.0.2')
    // No wildcard could be bound at first.
    expect(host.inside(`ss -Hlun sport = :${PORT}`)).toContain(`127.0.0.1:${PORT}`)
  },
)

test.skipIf(!canUnshare)(
  'an address in use blocks no others, is logged once and is bound when free',
  async () => {
    const host = new Host(dgram())
    // Bind the address before it exists, so that the server cannot bind it first.
    const script = `
      const socket = require('node:dgram').createSocket('udp4')
      socket.bind({ port: ${PORT}, address: '10.99.0.5', exclusive: true }, () => console.log('held'))
    `
    const free = 'echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind; exec "$@"'
    const enter = ['-t', String(host.server.pid), '-n', 'sh', '-c', free, 'sh']
    const holder = spawn('nsenter', [...enter, process.execPath, '-e', script])
    try {
      await once(holder.stdout, 'data')
      host.inside('ip addr add 10.99.0.5/32 dev lo; ip addr add 10.99.0.6/32 dev lo')
      await eventually(() => expect(host.answerer('10.99.0.6')).toBe('10.99.0.6'))
      expect(await host.server.logged('dns_address_not_bound')).toMatchObject({
        level: 'warn',
        address: '10.99.0.5',
        port: PORT,
        code: 'EADDRINUSE',
      })
    } finally {
      const gone = once(holder, 'exit')
      holder.kill('SIGKILL')
      await gone
    }
    await eventually(() => expect(host.answerer('10.99.0.5')).toBe('10.99.0.5'))
    const warnings = host.server.log.filter(({ event }) => event === 'dns_address_not_bound')
    expect(warnings).toHaveLength(1)
  },
)

test.skipIf(!canUnshare)('on port 53, listeners, forwarding and ns1 follow the host', async () => {
  // Another name server has the address of an idle bridge, as with libvirt.
  const held = "require('node:net').createServer().listen(53, '10.98.0.1')"
  const setUp = `
    ip link add idle type veth peer name idle-peer; ip addr add 10.98.0.1/24 dev idle
    ip route add local 192.0.2.5 dev lo; ip route add local 198.51.100.128/25 dev lo
    setpriv --pdeathsig=KILL ${process.execPath} -e "${held}" &
    until ss -Hltn | grep -q 10.98.0.1; do sleep 0.1; done
  `
  const flags = ['--server.listen=0.0.0.0', '--dns.port=53', '--dns.forward=10.98.0.1']
  await using server = await Host.start(setUp, ...flags)
  const host = new Host(server)
  const ask = (client: string): string => host.inside(`dig -b ${client} @192.0.2.5 ns1.nacos`)
  const awaitAnswer = (pattern: RegExp): Promise<void> =>
    eventually(() => {
      server.signal('SIGHUP')
      expect(ask('198.51.100.200')).toMatch(pattern)
    })
  expect(await server.logged('dns_address_not_bound')).toMatchObject({ address: '10.98.0.1' })
  // That name server remains an upstream server.
  expect(server.log.filter(({ how }) => how === 'is_own')).toEqual([])
  // A local route is no attached network, so it neither opens forwarding nor makes a client nearby.
  expect(ask('198.51.100.200')).toMatch(/REFUSED[^]*rd;/)
  expect(ask('10.98.0.1')).toMatch(/ANSWER: 2/)

  host.inside(`ip link add vpn type veth peer name vpn-peer; ip addr add 198.51.100.1/24 dev vpn
    ip link set vpn up; ip link set vpn-peer up`)
  await awaitAnswer(/rd ra;.*ANSWER: 3[^]*A\s198\.51\.100\.1\n/)
  // The further address shows that the server has looked after the carrier was lost.
  host.inside(`ip link set vpn-peer down; until ip link show vpn | grep -q NO-CARRIER; do :; done
    ip addr add 10.99.0.8/32 dev lo`)
  await awaitAnswer(/rd ra;.*ANSWER: 4/)
  host.inside('ip link del vpn')
  await awaitAnswer(/REFUSED[^]*rd;/)
  expect(ask('10.98.0.1')).toMatch(/ANSWER: 3/)
})

test.skipIf(!canUnshare)('the port of a neighbour is neither shared nor taken later', async () => {
  // Like Unbound, the neighbour would share its port with any program of its user.
  const held = ['10.98.0.1', '10.99.0.5'].map(
    (ip) =>
      `require('node:dgram').createSocket({ type: 'udp4', reusePort: true }).bind(53, '${ip}')`,
  )
  const setUp = `
    ip link add idle type veth peer name idle-peer
    for i in 1 2 3; do ip addr add 10.98.0.$i/24 dev idle; done
    echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind
    setpriv --pdeathsig=KILL ${process.execPath} -e "${held.join(';')}" &
    until ss -Hlun | grep -q 10.99.0.5; do sleep 0.1; done
  `
  const flags = ['--server.listen=0.0.0.0', '--dns.port=53', '--dns.forward=10.98.0.2']
  await using server = await Host.start(setUp, ...flags)
  const host = new Host(server)
  const awaitServed = (expected: readonly string[]): Promise<void> =>
    eventually(() => {
      server.signal('SIGHUP')
      const served = host.inside('ss -Hltn sport = :53').match(/10\.9\d\.0\.\d/g)
      expect(new Set(served)).toEqual(new Set(['10.99.0.1', '10.99.0.2', '10.98.0.3', ...expected]))
    })
  host.inside('ip addr add 10.99.0.5/32 dev lo; ip addr add 10.99.0.6/32 dev lo')
  await awaitServed(['10.99.0.6'])
  process.kill(Number(/pid=(\d+)/.exec(host.inside('ss -Hlunp src 10.98.0.1'))?.[1]))
  await eventually(() => expect(host.inside('ss -Hlun src 10.98.0.1')).toBe(''))
  await awaitServed(['10.99.0.5', '10.99.0.6'])
})

test.skipIf(!canUnshare)('an unusable IPv6 address is neither bound nor published', async () => {
  const setUp = `
    ip link add lan type veth peer name lan-peer
    echo 3600 >/proc/sys/net/ipv6/conf/lan/dad_transmits
    ip link set lan up; ip link set lan-peer up; ip addr add fd98::1/64 dev lan
    until ip link show lan | grep -q 'state UP'; do :; done
  `
  await using server = await Host.start(setUp, '--server.listen=0.0.0.0,::', '--dns.port=53')
  const addresses = new Host(server).inside('dig +short @fd99::1 ns1.nacos AAAA')
  expect(addresses).toContain('fd99::')
  expect(addresses).not.toContain('fd98::1')
})

test.skipIf(!canUnshare)('the batch engine works without 127.0.0.1', async () => {
  const setUp = 'ip addr del 127.0.0.1/8 dev lo;'
  await using server = await Host.start(setUp, '--server.listen=::', '--dns.engine=batch')
  expect(new Host(server).answerer('::1')).toBe('::1')
})
