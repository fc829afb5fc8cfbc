import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import type { Finding } from '../../../src/app/cli/doctor/finding.ts'
import { makeCertificate } from '../../support/certificate.ts'
import { ADDRESS, ADDRESS_2, CAN_CREATE_MACHINE, Machine } from '../../support/machine.ts'
import { hasServer } from '../../support/recipe.ts'
import { eventually, MAIN, makeDirectory } from '../../support/server.ts'
import { SELF_TEST_SOURCE } from '../../../src/kernel/self-test-source.ts'

const CAN_RUN =
  CAN_CREATE_MACHINE &&
  hasServer('dnsmasq', '--version') &&
  spawnSync('nft', ['--version']).error === undefined
if (!CAN_RUN) console.warn('no root, dnsmasq or nft: cairn doctor is not tested')

const UPSTREAM = '127.0.0.9'
const PORTS = ['--http.port=8848', '--grpc.port=9848']
const FORWARD_ZONE = `--server=/nacos/${ADDRESS}`

let machine: Machine

interface Options {
  args?: string[]
  env?: string[]
  on?: Machine
  /** With '', the command runs as on a host that has no server. */
  url?: string
}

/** Runs `cairn doctor` in a machine, and returns its exit code, its findings and its problems. */
function doctor({ args = [], env = [], on = machine, url = on.server.url }: Options = {}) {
  const server = url.replace('127.0.0.1', ADDRESS)
  const flags = url === '' ? ['--http.port=1'] : ['--server', server]
  const command = [process.execPath, MAIN, 'doctor', ...args, ...flags, '-o', 'json']
  // The machine has its own /etc, and a settings file would mark it as a server's host.
  const variables = ['CAIRN_CONFIG=', ...env]
  const output = on.inside(
    'env',
    ...variables,
    'sh',
    '-c',
    'timeout 60 "$@"; echo $?',
    'sh',
    ...command,
  )
  const [, json = '', code] = /^([^]*\])\n(\d+)\n$/.exec(output) ?? [undefined, output]
  // The upstream starts after the server, and tests block it. The next probe can take 30 s.
  const findings = (JSON.parse(json) as Finding[]).filter(
    ({ message }) => !message.startsWith(`The upstream DNS server ${UPSTREAM}`),
  )
  const problems = findings
    .filter(({ status }) => status === 'fail' || status === 'warn')
    .filter(({ message }) => !message.startsWith('authentication is disabled'))
    .map(({ status, check, message, advice }) => `${status} ${check}: ${message}. ${advice}`)
  return { code: Number(code), findings, problems }
}

function checkName(name: string) {
  return doctor({ args: [name] }).findings.find(({ check }) => check === 'name')
}

/** Asserts that the command exits with code 1 and reports exactly these problems. */
function expectFailure(options: Options, ...patterns: RegExp[]) {
  const { code, problems } = doctor(options)
  expect(problems).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)))
  expect(code).toBe(1)
}

async function startDnsmasq(on: Machine, address: string, ...flags: string[]) {
  const common = ['-k', '-C', '/dev/null', '--pid-file=', '--no-resolv', '--bind-interfaces']
  const outside = '--host-record=example.com,192.0.2.1'
  const child = on.run('/usr/sbin/dnsmasq', ...common, '-a', address, outside, '-uroot', ...flags)
  await eventually(() => {
    expect(on.inside('dig', '+short', `@${address}`, 'example.com')).toBe('192.0.2.1\n')
  })
  return child
}

/** Starts a dnsmasq at an address of its own, and makes it the host's resolver. */
let resolvers = 10
async function useDnsmasq(...flags: string[]) {
  const address = `127.0.0.${resolvers++}`
  machine.write('/etc/resolv.conf', `nameserver ${address}\n`)
  return startDnsmasq(machine, address, ...flags)
}

function drop(match: string) {
  // If the server's self-test met the rule, later tests would get its warning.
  const rules = `ip saddr ${SELF_TEST_SOURCE} accept; ${match} drop`
  const chain = `chain input { type filter hook input priority 0; ${rules}; }`
  machine.succeeds('nft', `table inet test { ${chain}; }`)
}

function shiftClock(seconds: number) {
  const code = `const now = Date.now; Date.now = () => now() + ${seconds * 1000}`
  return `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(code)}`
}

function restore() {
  machine.succeeds('nft', 'flush ruleset')
  machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`)
  machine.succeeds('sh', '-c', 'chmod 644 /etc/resolv.conf; rm -f /etc/cairn/register.env')
  machine.write('/etc/hosts', '127.0.0.1 localhost\n')
  machine.write('/etc/nsswitch.conf', 'hosts: files dns\n')
}

describe.skipIf(!CAN_RUN)('cairn doctor', () => {
  let upstream: AsyncDisposable
  beforeAll(async () => {
    machine = await Machine.start(
      '--dns.port=53',
      '--dns.warm-up=0s',
      `--dns.forward=${UPSTREAM}`,
      '--health.checks=false',
      ...PORTS,
    )
    upstream = await startDnsmasq(
      machine,
      UPSTREAM,
      '--host-record=db.example.net,192.0.2.2',
      '--address=/wild.example.net/192.0.2.3',
    )
    for (const host of [1, 2, 3])
      machine.call('POST', `serviceName=orders&ip=10.20.0.${host}&port=80`)
    restore()
  })
  afterEach(restore)
  afterAll(async () => {
    await upstream[Symbol.asyncDispose]()
    await machine[Symbol.asyncDispose]()
  })

  test('passes if Cairn is the resolver', () => {
    const { code, findings, problems } = doctor({ args: ['orders.nacos'] })
    expect(problems).toEqual([])
    expect(findings.map(({ check }) => check).join(' ')).toBe(
      'http clock ready credentials members grpc dns-udp dns-tcp name status host resolver shares lookup failover outside',
    )
    expect(code).toBe(0)
  })

  test('passes behind a correctly configured dnsmasq', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE)
    const { code, findings, problems } = doctor()
    expect(problems).toEqual([])
    expect(findings.find(({ check }) => check === 'cache')?.message).toMatch(
      /respects the TTL of 0/,
    )
    expect(code).toBe(0)
  })

  test('warns of a search domain with a wildcard', () => {
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\nsearch wild.example.net\n`)
    expect(doctor({ args: ['orders.nacos'] }).problems).toEqual([
      expect.stringMatching(/^warn search: a wildcard in wild.example.net answers for services/),
    ])
  })

  test('reports a blocked gRPC port', () => {
    drop('tcp dport 9848')
    expectFailure({}, /^fail grpc: gRPC port 10.0.0.53:9848 does not respond.*Allow TCP port 9848/)
  })

  test('only warns if gRPC is disabled', async () => {
    await using on = await Machine.start('--dns.port=53', '--dns.warm-up=0s', '--grpc.port=off')
    on.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`)
    expect(doctor({ on, args: ['--outside=off'] })).toMatchObject({
      code: 0,
      problems: [expect.stringMatching(/^warn grpc: gRPC is disabled/)],
    })
  })

  test('reports a blocked HTTP port, and still checks DNS', () => {
    drop('tcp dport 8848')
    expectFailure({}, /^fail http: .*does not respond.*allow TCP port 8848/)
  })

  test('reports DNS that is blocked over TCP', () => {
    drop('tcp dport 53')
    expectFailure({}, /^fail dns-tcp: .*Allow TCP port 53/, /^fail resolver: .*but not over TCP/)
  })

  test('reports a minimum TTL', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE, '--min-cache-ttl=3')
    expectFailure({}, /^fail cache: .*raises the TTL of orders.nacos from 0 s.*min-cache-ttl/)
  })

  test('reports a resolver that repeats one address with TTL 0', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE, '--host-record=_one.orders.nacos,10.20.0.1')
    expectFailure({}, /^fail cache: .*always returns 10.20.0.\d.*defeats weights/)
  })

  test('reports stale answers', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE, '--use-stale-cache')
    expectFailure({}, /^fail cache: .*stale.*use-stale-cache/)
  })

  test('reports rebinding protection', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE, '--stop-dns-rebind')
    expectFailure({}, /^fail resolver: .*no records.*rebind-domain-ok=\/nacos\//)
  })

  test('reports a resolver that does not forward the zone', async () => {
    await using _ = await useDnsmasq('--local=/#/')
    expectFailure({}, /^fail resolver: .*NXDOMAIN.*forward the zone nacos to 10.0.0.53:53/)
  })

  test('does not advise another host to forward to a loopback address', async () => {
    machine.succeeds('ip', 'addr', 'add', '10.0.0.55/32', 'dev', 'cairn0')
    await using _ = await startDnsmasq(machine, '10.0.0.55', '--local=/#/')
    machine.write('/etc/resolv.conf', 'nameserver 10.0.0.55\n')
    expectFailure(
      { url: 'http://localhost:8848' },
      /^fail resolver: .*forward the zone nacos to port 53 of this host's network address/,
    )
  })

  test('does not compare the TTLs of a name that Cairn only forwards', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE, '--local-ttl=300')
    expect(doctor({ args: ['example.com'] })).toMatchObject({ code: 0, problems: [] })
  })

  test('advises forwarding for a name in another domain', async () => {
    await using _ = await useDnsmasq(FORWARD_ZONE, '--local=/#/')
    expectFailure(
      { args: ['db.example.net'] },
      /^fail resolver: .*NXDOMAIN for db.example.net.*forward that name's domain to 10.0.0.53:53/,
    )
  })

  test('reports a resolver that is not running', () => {
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS_2}\n`)
    expectFailure({}, /^fail resolver: resolver 10.0.0.54 is closed/)
  })

  test('only warns about a fallback resolver that does not know the zone', () => {
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\nnameserver ${UPSTREAM}\n`)
    const { code, problems } = doctor()
    expect(problems).toEqual([expect.stringMatching(/^warn resolver: .*fall back/)])
    expect(code).toBe(0)
  })

  test('reports files that bypass DNS', () => {
    machine.write('/etc/hosts', '10.20.0.9 orders.nacos\n')
    expectFailure({ args: ['orders.nacos'] }, /^fail host: \/etc\/hosts overrides DNS for orders/)
    machine.write('/etc/nsswitch.conf', 'hosts: files\n')
    expectFailure({}, /^fail host: .*nsswitch.conf does not list dns/)
  })

  test('finds the server through the resolver, and sends it no key', () => {
    const options = { url: '', args: ['orders.nacos'], env: ['CAIRN_KEY=for-another-server'] }
    const { code, findings, problems } = doctor(options)
    expect([code, problems]).toEqual([0, []])
    expect(findings.slice(0, 2).map(({ message }) => message)).toEqual([
      `checking http://${ADDRESS}:8848, from the resolver's answer`,
      'credentials are sent only to a server that you name',
    ])
  })

  test("finds the servers in the units' settings, and names the one that is down", () => {
    machine.write('/etc/cairn/register.env', `CAIRN_SERVER="${ADDRESS_2},${ADDRESS}"\n`)
    expect(doctor({ url: '' })).toMatchObject({
      code: 0,
      problems: [expect.stringMatching(/^warn server: http:..10.0.0.54:8848 failed.*register.env/)],
    })
  })

  test('reports a short name that the search list does not complete', () => {
    expectFailure({ args: ['orders'] }, /^fail lookup: .*resolve orders:.*add nacos to the search/)
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\nsearch nacos\noptions timeout:2\n`)
    const { findings, problems } = doctor({ args: ['orders'] })
    expect(problems).toEqual([])
    expect(findings.find(({ check }) => check === 'failover')).toMatchObject({
      status: 'ok',
      message: expect.stringMatching(/lookups fail$/),
    })
  })

  test('completes a name with the search list, as programs do', () => {
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\nsearch nacos example.net net\n`)
    for (const name of ['db', 'db.example']) {
      const { findings, problems } = doctor({ args: [name] })
      expect(problems).toEqual([])
      expect(findings.find(({ check }) => check === 'name')?.message).toContain('db.example.net')
    }
  })

  test('checks a service, even without instances, before a wildcard of the search list', () => {
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\nsearch wild.example.net\n`)
    const instance = 'serviceName=idle&ip=10.20.0.9&port=80'
    expect(checkName('idle')?.message).toContain('192.0.2.3 for idle.wild.example.net')
    machine.call('POST', instance)
    expect(checkName('idle')?.message).toContain('10.20.0.9 for idle.nacos')
    machine.call('DELETE', instance)
    expect(checkName('idle')?.status).toBe('fail')
    // Later tests expect no service to be down.
    machine.call('POST', instance)
  })

  test('reports an nsswitch.conf that ends lookups before DNS', () => {
    machine.write('/etc/nsswitch.conf', 'hosts: files [NOTFOUND=return] dns\n')
    expectFailure({ args: ['orders.nacos'] }, /^fail lookup: .*can end a lookup before DNS/)
  })

  test('reports a resolv.conf that only root can read', () => {
    machine.succeeds('chmod', '600', '/etc/resolv.conf')
    expectFailure({}, /^fail host: ordinary users cannot read.*chmod 644/)
  })

  test('reports an old resolver that is listed first, and the delay if it fails', async () => {
    await using _ = await startDnsmasq(machine, '127.0.0.8', '--local=/#/')
    machine.write('/etc/resolv.conf', `nameserver 127.0.0.8\nnameserver ${ADDRESS}\n`)
    expectFailure({ url: '' }, /^fail resolver: resolver 127.0.0.8 returns NXDOMAIN/)
    const reversed = `nameserver ${ADDRESS}\nnameserver 127.0.0.8\noptions timeout:2\n`
    machine.write('/etc/resolv.conf', reversed)
    expect(doctor().findings.find(({ check }) => check === 'failover')?.message).toBe(
      `if resolver ${ADDRESS} stops responding, every lookup takes 2 s longer`,
    )
  })

  test('warns about a resolver that does not resolve an outside name', async () => {
    await using _ = await startDnsmasq(machine, '127.0.0.7', FORWARD_ZONE)
    machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\nnameserver 127.0.0.7\n`)
    expect(doctor({ args: ['--outside=db.example.net'] }).problems).toEqual([
      expect.stringMatching(/^warn outside: resolver 127.0.0.7 .*depend on resolver 10.0.0.53/),
    ])
  })

  test('does not blame the upstream servers if UDP is blocked', () => {
    drop('udp dport 53')
    expectFailure(
      { url: '' },
      /^fail dns-udp: .*Allow UDP port 53/,
      /^fail resolver: .*not respond/,
    )
  })

  test('reports a service that has passed no check', async () => {
    await using on = await Machine.start('--dns.port=53', '--health.checks=true', ...PORTS)
    on.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`)
    const form = 'serviceName=fresh&ip=10.0.0.54&port=80&pending=true'
    on.succeeds('curl', '-sf', '-XPUT', '-d', form, `${on.server.url}/cairn/v1/instance`)
    const { code, problems } = doctor({ on, args: ['fresh.nacos', '--outside=off'] })
    expect([code, problems[0]]).toEqual([1, expect.stringMatching(/^fail name: .*cairn why fresh/)])
  })

  test('reports an unknown name', () => {
    expectFailure({ args: ['order'] }, /^fail name: .*NXDOMAIN for order.nacos.*cairn why/)
  })

  test('reports clock skew', () => {
    expectFailure({ env: [shiftClock(-300)] }, /^fail clock: this host is \d{3} s behind/)
  })

  test('reports an untrusted, an expiring and an expired certificate', async () => {
    const certificate = makeCertificate(makeDirectory())
    const tls = [`--http.tls-cert=${certificate.cert}`, `--http.tls-key=${certificate.key}`]
    const grpcTls = tls.map((flag) => flag.replace('http', 'grpc'))
    await using on = await Machine.start('--dns.port=53', ...PORTS, ...tls, ...grpcTls)
    on.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`)
    const url = 'https://localhost:8848'
    const trusted = `NODE_EXTRA_CA_CERTS=${certificate.cert}`
    const problemsOf = (...env: string[]) => doctor({ on, url, env }).problems.join('\n')
    expect(problemsOf()).toMatch(/^fail certificate: .*not trusted.*NODE_EXTRA_CA_CERTS/)
    expect(problemsOf(trusted)).toMatch(/warn certificate: the certificate .*expires on/)
    expect(problemsOf(trusted, shiftClock(3 * 86_400))).toMatch(
      /fail certificate: the certificate .*expired on/,
    )
  })

  test('reports a missing forwarder, a wrong key and a wrong password', async () => {
    await using on = await Machine.start('--dns.port=53', '--dns.warm-up=0s', ...PORTS)
    on.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`)
    expectFailure({ on }, /^fail outside: .*SERVFAIL for example.com.*Set dns.forward/)

    const key = readFileSync(`${on.server.folder}/data/operator-key`, 'utf8').trim()
    const cairn = (...args: string[]) =>
      on.succeeds('env', `CAIRN_KEY=${key}`, process.execPath, MAIN, ...args)
    cairn('user', 'add', 'ops', '--role', 'admin')
    cairn('auth', 'enable', '--yes')
    const args = ['--outside=off']
    expectFailure(
      { on, args, env: ['CAIRN_KEY=wrong'] },
      /^fail credentials: .*CAIRN_KEY is invalid/,
    )
    expectFailure(
      { on, args: [...args, '--username=ops'], env: ['NACOS_PASSWORD=wrong'] },
      /^fail credentials: ops cannot log in/,
    )
    expect(doctor({ on, args, env: [`CAIRN_KEY=${key}`] })).toMatchObject({ code: 0, problems: [] })
  })
})
