/**
 * What a client with a public address learns from a server that is set up by the manual. The server
 * has a network namespace of its own, in which local routes supply the clients' addresses. Such
 * routes are no attached networks.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { makeCertificate, tlsFlags } from '../../support/certificate.ts'
import { dataOf, hasCommand, parseDigOutput, type DigResult } from '../../support/dig.ts'
import { portIn } from '../../support/dot-doh-client.ts'
import { canIsolateNetwork } from '../../support/isolated-network.ts'
import { UNPACKED } from '../../support/recipe.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const SERVER = '203.0.113.1'
const OUTSIDER = '198.51.100.7'
const SET_UP = `
  ip link set lo up
  for net in 203.0.113.0/24 198.51.100.0/24 10.7.0.0/24 100.64.0.0/24; do
    ip route add local $net dev lo
  done
  ip addr add ${SERVER}/32 dev lo
  ip addr add 10.7.0.1/32 dev lo
  ip link add near type veth peer name far
  ip addr add 192.0.2.1/24 dev near
  ip link set near up
  ip link set far up
`
const SETTINGS = `
[dns]
reverse_zones = ["10.in-addr.arpa."]
forward = ["127.0.0.1:1"]
rrl_exempt = ["0.0.0.0/0"]
`
const INTERNAL_NAMES = [
  'nacos',
  'pay.nacos',
  'missing.nacos',
  '_why.pay.nacos',
  '_all.pay.nacos',
  '_http._tcp.pay.nacos',
  'shop.nacos',
  '10-0-0-11.nacos',
  '_members.nacos',
  'ns0.nacos',
  'ns1.nacos',
  'nas.corp.example',
  '_why.nas.corp.example',
  'missing.corp.example',
  'x.apps.corp.example',
  '11.0.0.10.in-addr.arpa',
  '20.0.0.10.in-addr.arpa',
  '21.0.168.192.in-addr.arpa',
  '10.in-addr.arpa',
]
const TYPES = 'A AAAA SRV TXT PTR NS SOA MX CNAME DNAME DS DNSKEY NSEC RRSIG HTTPS ANY TYPE65401'

describe.skipIf(!canIsolateNetwork('dig', 'openssl'))('with a public address', () => {
  const folder = makeDirectory()
  const flags = ['--config=cairn.toml', '--http.port=8848', '--server.listen=0.0.0.0']
  let server: TestServer

  const enter = (): readonly string[] => ['-t', String(server.pid), '-n']
  const run = (...command: readonly string[]): string =>
    spawnSync('nsenter', [...enter(), ...command], { encoding: 'utf8' }).stdout
  const digText = (from: string, args: string, to = SERVER): string =>
    run('dig', '-b', from, `@${to}`, '+tries=1', '+time=20', '+nocookie', ...args.split(' '))
  const dig = (from: string, args: string, to = SERVER): DigResult =>
    parseDigOutput(digText(from, args, to))

  /** Runs a command. `~` stands for a space within an argument. */
  async function cairn(line: string): Promise<string> {
    const words = line.split(' ').map((word) => word.replace('~', ' '))
    const wrapper = ['nsenter', ...enter()]
    const { stdout, stderr } = await runCairn([...words, ...flags], { folder, wrapper })
    return stdout + stderr
  }

  /** Asks the API, without credentials and from outside, for the answer of a nearby client. */
  function explain(name: string): string {
    const url = `http://${SERVER}:8848/cairn/v1/dns/explain?typed=true&client=10.7.0.9&name=${name}`
    const script = `require('http').get('${url}', { localAddress: '${OUTSIDER}' }, (r) => r.pipe(process.stdout))`
    return run(process.execPath, '-e', script).replaceAll(name, 'NAME')
  }

  function askUnbound(name: string): DigResult {
    return dig('127.0.0.2', `-p 5335 ${name}`, '127.0.0.1')
  }

  function askForwarder(name: string): DigResult {
    return dig('10.7.0.9', `-p 5353 ${name}`, '10.7.0.1')
  }

  function reload(more: string): void {
    writeFileSync(join(folder, 'cairn.toml'), SETTINGS + more)
    server.signal('SIGHUP')
  }

  /** Runs a resolver in the server's network until the test ends. */
  function startResolver(config: string, ...command: readonly string[]): void {
    writeFileSync(join(folder, 'resolver.conf'), config)
    const child = spawn('nsenter', [...enter(), ...command], { cwd: folder, stdio: 'ignore' })
    const exit = once(child, 'exit')
    onTestFinished(async () => {
      child.kill('SIGKILL')
      await exit
    })
  }

  beforeAll(async () => {
    writeFileSync(join(folder, 'cairn.toml'), SETTINGS)
    const wrapper = ['unshare', '-n', 'sh', '-ec', `${SET_UP} exec "$@"`, 'sh']
    const all = [...flags, '--dns.port=53', ...tlsFlags(makeCertificate(folder))]
    server = await TestServer.start({ wrapper, flags: all }, folder)
    for (const line of [
      'instance add pay 10.0.0.11:80 --check none',
      'instance add shop 203.0.113.80:80 --check none',
      'auth enable --yes',
      'namespace add web',
      'instance add blog 203.0.113.81:80 --check none -n web',
      'record add nas.corp.example 10.0.0.20 --reverse --accept-all',
      'record add printer.corp.example 192.168.0.21 --reverse --accept-all',
      'record add *.apps.corp.example 10.0.0.22 --accept-all',
      'zone add example.com --accept-all',
      'record add example.com ALIAS shop.nacos',
      'record add example.com MX 10~nas.corp.example.',
      'record add files.example.com CNAME nas.corp.example.',
    ])
      expect(await cairn(line)).not.toMatch(/^cairn: /m)
  })

  afterAll(() => server[Symbol.asyncDispose]())

  test.each(['+notcp', '+tcp', '+tls', '+https'])('every query is refused: %s', (way) => {
    const port = /tls|https/.test(way) ? portIn(server.banner, way.slice(1)) : 53
    const types = TYPES.split(' ')
    for (const name of INTERNAL_NAMES) {
      const questions = types.map((type) => `${name} ${type}`).join(' ')
      const text = digText(OUTSIDER, `${way} -p ${port} +dnssec ${questions}`)
      expect(
        text.match(/status: REFUSED.*\n.*ANSWER: 0, AUTHORITY: 0, ADDITIONAL: 1\n/g),
        text,
      ).toHaveLength(types.length)
      expect(new Set(text.match(/EDE: \d+/g))).toEqual(new Set(['EDE: 18']))
    }
    const near = dig('10.7.0.9', `${way} -p ${port} pay.nacos`)
    expect(dataOf(near.answers)).toEqual(['A 10.0.0.11'])
  })

  test('no transfer and no record of a zone reveals an internal address', () => {
    for (const zone of ['nacos', '10.in-addr.arpa', 'corp.example', 'example.com']) {
      for (const type of ['AXFR', 'IXFR=1', 'IXFR=1 +notcp'])
        expect(digText(OUTSIDER, `${zone} ${type}`)).not.toMatch(/^[^;].*\sIN\s/m)
    }
    for (const name of [
      'example.com',
      '_why.example.com',
      '_all.example.com',
      'files.example.com',
    ]) {
      const questions = TYPES.split(' ').map((type) => `${name} ${type}`)
      expect(digText(OUTSIDER, `+tcp ${questions.join(' ')}`)).not.toMatch(
        /\s10\.\d+\.|shop|73686F70/i,
      )
    }
    expect(dataOf(dig('10.7.0.9', 'example.com MX').additional)).toEqual(['A 10.0.0.20'])
  })

  test('the API explains no more to an outsider who claims a nearby address', () => {
    expect(explain('pay.nacos')).toContain('REFUSED')
    expect(explain('pay.nacos')).toBe(explain('missing.nacos'))
    expect(explain('nas.corp.example')).toBe(explain('missing.corp.example'))
  })

  test.each(['10.7.0.9', '100.64.0.9', '192.0.2.1', '127.0.0.2'])('%s is nearby', (client) => {
    expect(dataOf(dig(client, 'pay.nacos').answers)).toEqual(['A 10.0.0.11'])
    expect(dataOf(dig(client, '-x 10.0.0.20').answers)).toEqual(['PTR nas.corp.example.'])
  })

  test('status, why and doctor explain a refusal, and a reload admits the network', async () => {
    dig(OUTSIDER, 'pay.nacos')
    await eventually(async () => expect(await cairn('status')).toContain('198.51.100.0/24'))
    expect(await cairn(`why pay --client ${OUTSIDER}`)).toMatch(/REFUSED: .* is not nearby/)
    expect(await cairn(`why nas.corp.example --client ${OUTSIDER}`)).toContain('is not nearby')
    // A query to this address also comes from it.
    expect(await cairn(`doctor --dns-server ${SERVER}:53`)).toContain('only to nearby')
    reload('recursion_allow = ["198.51.100.0/24"]')
    await eventually(() => expect(dig(OUTSIDER, 'pay.nacos').status).toBe('NOERROR'))
    await eventually(async () => expect(await cairn('status')).not.toContain('198.51.100.0/24'))
    reload('')
    await eventually(() => expect(dig(OUTSIDER, 'pay.nacos').status).toBe('REFUSED'))
  })

  test.skipIf(!hasCommand('unbound'))(
    'Unbound resolves an ALIAS and a published namespace',
    async () => {
      const stubs = ['example.com', 'nacos'].map(
        (zone) => `stub-zone:\nname: ${zone}\nstub-addr: ${SERVER}`,
      )
      const config = `server:
      interface: 127.0.0.1@5335
      outgoing-interface: ${OUTSIDER}
      do-ip6: no
      username: ""
      chroot: ""
      pidfile: ""
      use-syslog: no
      module-config: "iterator"
      qname-minimisation-strict: yes
      ${stubs.join('\n')}\n`
      reload('[dns.namespace_networks]\nweb = ["0.0.0.0/0", "::/0"]')
      await eventually(() => expect(dig(OUTSIDER, 'nacos SOA').status).toBe('NOERROR'))
      startResolver(config, 'unbound', '-d', '-c', join(folder, 'resolver.conf'))
      await eventually(() =>
        expect(dataOf(askUnbound('example.com').answers)).toEqual(['A 203.0.113.80']),
      )
      expect(dataOf(askUnbound('blog.default.web.nacos').answers)).toEqual(['A 203.0.113.81'])
      expect(askUnbound('missing.default.web.nacos').status).toBe('NXDOMAIN')
      expect(askUnbound('pay.nacos').status).toBe('SERVFAIL')
      // The view opens neither forwarding nor records.
      for (const name of ['www.example.org', 'nas.corp.example', 'pay.nacos'])
        expect(dig(OUTSIDER, name).status).toBe('REFUSED')
    },
  )

  for (const { title, config, command } of [
    {
      title: 'dnsmasq',
      config: 'port=5353\nno-resolv\nno-hosts\nserver=/nacos/10.7.0.1\n',
      command: ['dnsmasq', '--no-daemon', '--conf-file=resolver.conf'],
    },
    {
      title: 'CoreDNS',
      config: 'nacos:5353 {\n  forward . 10.7.0.1\n}\n',
      command: [
        hasCommand('coredns') ? 'coredns' : join(UNPACKED, 'usr/bin/coredns'),
        '-conf',
        'resolver.conf',
      ],
    },
  ]) {
    const [program = ''] = command
    test.skipIf(!hasCommand(program))(`services resolve behind ${title}`, async () => {
      startResolver(config, ...command)
      await eventually(() =>
        expect(dataOf(askForwarder('pay.nacos').answers)).toEqual(['A 10.0.0.11']),
      )
      expect(askForwarder('missing.nacos').status).toBe('NXDOMAIN')
    })
  }
})
