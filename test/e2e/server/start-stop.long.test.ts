import { encode } from 'dns-packet'
import { spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, onTestFinished, test } from 'vitest'
import { readGitCommit } from '../../../src/app/build.ts'
import { freePort } from '../../support/free-port.ts'
import { queryOverTcp, DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { HAS_IPV6 } from '../../support/sockets.ts'

const ZONE = `$TTL 60
@ SOA ns1 host 1 1h 15m 1w 30
@ NS ns1
ns1 A 192.0.2.1
www A 192.0.2.80
`

function folder(files: Readonly<Record<string, string>> = {}): string {
  const made = makeDirectory()
  onTestFinished(() => rmSync(made, { recursive: true, force: true }))
  fill(made, files)
  return made
}

function fill(made: string, files: Readonly<Record<string, string>>): void {
  mkdirSync(join(made, 'zones'))
  for (const [path, text] of Object.entries(files)) writeFileSync(join(made, path), text)
}

/** Stops the server and expects a clean exit. Must be the last test that uses this server. */
async function expectEnd(server: TestServer, signal: NodeJS.Signals): Promise<void> {
  expect(await server.stop(signal)).toBe(0)
  expect(server.log.map(({ event }) => event).slice(-2)).toEqual(['stopping', 'stopped'])
}

describe('a server with default settings', () => {
  const running = sharedServer(async () => await TestServer.start())

  test('the banner lists the listeners, and they respond', async () => {
    const server = running()
    expect(server.banner).toMatch(/^cairn \d+\.\d+\.\d+ {2}standalone {2}ready in \d+\.\d s\n/)
    expect(server.banner).toContain(`spring.cloud.nacos.server-addr=127.0.0.1:${server.http}`)
    expect(server.banner).toContain(`127.0.0.1:${server.dns} udp+tcp`)
    expect(server.banner).toContain('(gRPC)')
    for (const path of ['livez', 'readyz']) {
      expect(await (await sendRequest(`${server.url}/${path}`)).text()).toBe('ok')
    }
    using dns = new DnsClient(server.dns)
    expect(rcodeOf(await dns.query('nacos', 'SOA'))).toBe('NOERROR')
    expect(rcodeOf(await queryOverTcp(server.dns, 'nobody.nacos', 'A'))).toBe('NXDOMAIN')
  })

  test('a port in use aborts startup and names its owner and setting', async () => {
    const first = running()
    const { http, dns } = first
    const owner = `cairn \\(pid ${first.pid}\\)`
    const cases = [
      [[`--http.port=${http}`, '--dns.port=0'], `:${http} \\(TCP\\)`, 'http.port'],
      [['--http.port=0', `--dns.port=${dns}`], `:${dns} \\(UDP\\)`, 'dns.port'],
    ] as const
    for (const [flags, where, setting] of cases) {
      const { code, stderr, stdout } = await runCairn(flags)
      expect(code).toBe(75)
      expect(stdout).toBe('')
      const complaints = stderr.split('\n').filter((line) => line.startsWith('cairn: '))
      expect(complaints).toHaveLength(1)
      expect(complaints[0]).toMatch(
        new RegExp(
          `^cairn: 127\\.0\\.0\\.1${where} is already in use by ${owner}; .* --${setting} \\(${setting}\\)$`,
        ),
      )
    }
    // The first server is unaffected.
    using client = new DnsClient(dns)
    expect(rcodeOf(await client.query('nacos', 'SOA'))).toBe('NOERROR')
    expect((await sendRequest(`${first.url}/readyz`)).status).toBe(200)
  })

  test.skipIf(!HAS_IPV6)('serves ::1 as well as 127.0.0.1 (skipped without IPv6)', async () => {
    const server = running()
    using dns = new DnsClient(server.dns, '::1')
    expect(rcodeOf(await dns.query('nacos', 'SOA'))).toBe('NOERROR')
    expect((await sendRequest(`http://[::1]:${server.http}/livez`)).status).toBe(200)
  })

  test('exits with 0 on SIGTERM', async () => await expectEnd(running(), 'SIGTERM'))
})

describe('a server with a list of addresses', () => {
  const flags = ['--listen=127.0.0.1,127.0.0.2']
  const running = sharedServer(async () => await TestServer.start({ flags }))

  test('listens on each address and responds from it', async () => {
    const server = running()
    for (const address of ['127.0.0.1', '127.0.0.2']) {
      using dns = new DnsClient(server.dns, address)
      expect(rcodeOf(await dns.query('nacos', 'SOA'))).toBe('NOERROR')
      expect((await sendRequest(`http://${address}:${server.http}/livez`)).status).toBe(200)
    }
  })

  test('exits with 0 on SIGINT', async () => await expectEnd(running(), 'SIGINT'))
})

test('reports a DNS port that is in use for TCP only', async () => {
  await using holder = createServer().listen(0, '127.0.0.1')
  await once(holder, 'listening')
  const address = holder.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const { code, stderr } = await runCairn(['--http.port=0', `--dns.port=${port}`])
  expect(code).toBe(75)
  expect(stderr).toContain(`127.0.0.1:${port} (TCP) is already in use by `)
  expect(stderr).toContain(`(pid ${process.pid}); choose another port with --dns.port`)
})

test('a non-local listen address is a temporary failure', async () => {
  const { code, stderr } = await runCairn(['--listen=192.0.2.1', '--http.port=0', '--dns.port=0'])
  expect(code).toBe(75)
  // On a busy host the server may also have logged a stall.
  expect(stderr.split('\n').filter((line) => line.startsWith('cairn: '))).toEqual([
    'cairn: 192.0.2.1 is not an address of this host; see --listen (server.listen)',
  ])
})

test('queries that were received before the stop are answered', async () => {
  await using server = await TestServer.start({ flags: ['--server.drain=0s'] })
  const socket = createSocket('udp4')
  socket.on('error', () => undefined)
  const answered = new Set<number>()
  socket.on('message', (message) => answered.add(message.readUInt16BE(0)))
  const tcp = connect(server.dns, '127.0.0.1')
  tcp.on('error', () => undefined)
  await once(tcp, 'connect')
  let overTcp = 0
  tcp.on('data', (chunk) => (overTcp += chunk.length))
  const question = { name: 'nacos', type: 'SOA' } as const
  const inFlight = 400
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  // The default buffer holds only about 270 of the responses that arrive during this loop.
  socket.setRecvBufferSize(2 ** 21)
  for (let id = 0; id < inFlight; id++) {
    socket.send(encode({ type: 'query', id, questions: [question] }), server.dns, '127.0.0.1')
  }
  const query = encode({ type: 'query', id: 1, questions: [question] })
  tcp.write(Buffer.concat([Buffer.from([0, query.length]), query]))
  await new Promise(setImmediate)
  expect(await server.stop()).toBe(0)
  await eventually(() => expect(answered.size).toBe(inFlight))
  await eventually(() => expect(overTcp).toBeGreaterThan(query.length))
  socket.close()
  tcp.destroy()
})

test('while draining, the server is not ready but still serves', async () => {
  await using server = await TestServer.start({ flags: ['--server.drain=2s'] })
  server.signal('SIGTERM')
  await server.logged('stopping')
  const readyz = await eventually(async () => {
    const response = await sendRequest(`${server.url}/readyz`)
    expect(response.status).toBe(503)
    return response
  })
  expect(await readyz.text()).toContain('starting or stopping')
  expect((await sendRequest(`${server.url}/livez`)).status).toBe(200)
  await new NacosApi(server.url).register('late', '10.0.0.1', 80)
  using dns = new DnsClient(server.dns)
  await eventually(async () => expect(await dns.addresses('late.nacos')).toEqual(['10.0.0.1']))
  expect(await server.ended()).toBe(0)
})

test('a second signal aborts a graceful shutdown', async () => {
  await using server = await TestServer.start({ flags: ['--server.drain=15s'] })
  server.signal('SIGINT')
  await server.logged('stopping')
  await server.stop('SIGINT')
  // A single signal would have completed the graceful shutdown.
  expect(server.log.map(({ event }) => event)).not.toContain('stopped')
})

test('all bad settings are reported at once, with 78', async () => {
  const cwd = folder({ 'cairn.toml': '[dns]\nprot = 53\nttl = "soon"\n\n[htp]\nport = 1\n' })
  const { code, stdout, stderr } = await runCairn(['--config=cairn.toml', '--http.port=99999'], {
    folder: cwd,
    env: { CAIRN_LOG_LEVEL: 'loud' },
  })
  expect({ code, stdout }).toEqual({ code: 78, stdout: '' })
  expect(stderr.trimEnd().split('\n')).toEqual([
    '--http.port http.port: must be 0…65535, got 99999',
    expect.stringMatching(/^CAIRN_LOG_LEVEL log\.level: expected debug or /) as unknown,
    'cairn.toml:2:1 dns.prot: unknown key, did you mean dns.port?',
    expect.stringMatching(/^cairn\.toml:3:7 dns\.ttl: expected a duration/) as unknown,
    'cairn.toml:5:2 htp: unknown section, did you mean http?',
  ])
})

test('under systemd bad settings are an error in the journal', () => {
  const log = join(folder(), 'log')
  const main = fileURLToPath(new URL('../../../src/main.ts', import.meta.url))
  // systemd names the stream by its device and inode.
  const script = 'exec 2>"$1"; JOURNAL_STREAM=$(stat -Lc %d:%i "$1") exec "$2" "$3" --dns.ttl=x'
  const { status } = spawnSync('sh', ['-c', script, 'sh', log, process.execPath, main])
  expect(status).toBe(78)
  expect(readFileSync(log, 'utf8')).toMatch(/^<3>--dns\.ttl .*\n$/)
})

test('an unknown flag is a usage error with exit code 2', async () => {
  const { code, stderr } = await runCairn(['--dns.prot=53'])
  expect(code).toBe(2)
  expect(stderr).toBe('cairn: unknown flag --dns.prot, did you mean --dns.port?\nTry cairn help.\n')
})

test('--version, --help and settings print and exit with 0', async () => {
  const version = await runCairn(['--version'])
  expect(version).toMatchObject({ code: 0, stderr: '' })
  const commit = readGitCommit(join(import.meta.dirname, '../../..'))
  expect(/\(commit (\w+), /.exec(version.stdout)?.[1]).toBe(commit)
  expect(version.stdout).toMatch(
    /^cairn \d+\.\d+\.\d+ \((commit \w+, )?node 26\.\d+\.\d+, linux-\w+\)\n$/,
  )
  const help = await runCairn(['--help'])
  expect(help).toMatchObject({ code: 0, stderr: '' })
  expect(help.stdout).toContain('cairn help COMMAND')
  const printed = await runCairn(['settings', '--dns.ttl=7s'])
  expect(printed).toMatchObject({ code: 0, stderr: '' })
  expect(printed.stdout).toMatch(/^dns\.ttl = "7s" +# --dns\.ttl$/m)
  // The output is a valid settings file.
  const again = folder({ 'again.toml': printed.stdout })
  const checked = await runCairn(['--check-config', '--config=again.toml'], { folder: again })
  expect(checked).toEqual({
    code: 0,
    stdout: 'settings ok (again.toml), no zone files in ./zones\n',
    stderr: '',
  })
})

test('--check-config reads the zone files and the aliases, too', async () => {
  const good = folder({ 'zones/a.test.zone': ZONE, 'zones/b.test.zone': ZONE })
  expect(await runCairn(['--check-config'], { folder: good })).toEqual({
    code: 0,
    stdout: `settings ok (${process.env['CAIRN_CONFIG']}), zones a.test. b.test. in ./zones\n`,
    stderr: '',
  })
  writeFileSync(join(good, 'zones/b.test.zone'), `${ZONE}bad A 1.2.3\n`)
  writeFileSync(join(good, 'zones/nacos.zone'), ZONE)
  const { code, stdout, stderr } = await runCairn(['--check-config'], { folder: good })
  expect({ code, stdout }).toEqual({ code: 78, stdout: '' })
  expect(stderr).toMatch(/^zones\/b\.test\.zone:6:\d+: /m)
  expect(stderr).toMatch(/^zones\/nacos\.zone: .*reserved for registered services/m)
  const flags = ['--check-config', '--dns.group-aliases', 'default=SHOP,_x=A']
  const aliases = await runCairn(flags)
  expect(aliases.code).toBe(78)
  expect(aliases.stderr).toBe(
    '--dns.group-aliases dns.group_aliases: "default" is reserved for DEFAULT_GROUP\n' +
      '--dns.group-aliases dns.group_aliases: "_x" must not begin with "_", which is reserved for selectors\n',
  )
})

test('--check-config names unreadable files and directories', async () => {
  const named = { 'dns.zones_dir': 'zonse', 'dns.tls_cert': 'a.pem', 'dns.tls_key': 'a.key' }
  const lines = Object.entries(named).map(([key, path]) => `${key} = "${path}"\n`)
  const cwd = folder({ 'cairn.toml': lines.join(''), 'a.pem': 'here' })
  const flags = ['--check-config', '--config=cairn.toml', '--dns.resolv-conf=/no/resolv.conf']
  const { code, stdout, stderr } = await runCairn(flags, { folder: cwd })
  expect({ code, stdout }).toEqual({ code: 78, stdout: '' })
  expect(stderr.split('\n')).toEqual([
    expect.stringMatching(
      /^--dns\.resolv-conf dns\.resolv_conf: cannot be read: ENOENT.*resolv\.conf/,
    ),
    expect.stringMatching(/^cairn\.toml:3:\d+ dns\.tls_key: cannot be read: ENOENT.*a\.key/),
    expect.stringMatching(/^cairn\.toml:1:\d+ dns\.zones_dir: cannot be read: ENOENT.*zonse/),
    '',
  ])
})

describe('SIGHUP', () => {
  const running = sharedServer(async () => {
    const made = makeDirectory()
    fill(made, { 'zones/a.test.zone': ZONE, 'zones/b.test.zone': ZONE, 'cairn.toml': '' })
    return await TestServer.start({ flags: ['--config=cairn.toml'] }, made)
  })

  test('reloads a changed zone and keeps the old version of a broken one', async () => {
    const server = running()
    const cwd = server.folder
    using dns = new DnsClient(server.dns)
    expect(await dns.addresses('www.a.test')).toEqual(['192.0.2.80'])
    writeFileSync(join(cwd, 'zones/a.test.zone'), ZONE.replaceAll('192.0.2.80', '192.0.2.81'))
    writeFileSync(join(cwd, 'zones/b.test.zone'), `${ZONE}www AAAA 1.2.3.4\n`)
    writeFileSync(join(cwd, 'zones/c.test.zone'), ZONE)
    server.signal('SIGHUP')
    await server.logged('reloaded')
    expect(await dns.addresses('www.a.test')).toEqual(['192.0.2.81'])
    expect(await dns.addresses('www.b.test')).toEqual(['192.0.2.80'])
    expect(await dns.addresses('www.c.test')).toEqual(['192.0.2.80'])
    const refused = server.log.find(({ event }) => event === 'zone_refused')
    expect(refused).toMatchObject({ level: 'error', zone: 'b.test.', file: 'b.test.zone' })
    expect(refused?.['message']).toMatch(/^b\.test\.zone:6:\d+: /)
    rmSync(join(cwd, 'zones/c.test.zone'))
    server.signal('SIGHUP')
    await eventually(async () => {
      expect(rcodeOf(await dns.query('www.c.test', 'A'))).toBe('SERVFAIL')
    })
  })

  test('turns the query log on and off', async () => {
    const server = running()
    using dns = new DnsClient(server.dns)
    const isLogged = (name: string): boolean => server.log.some((line) => line['name'] === name)
    const countReloads = (): number => server.log.filter(({ event }) => event === 'reloaded').length
    for (const [step, sample] of [1, 0, 1].entries()) {
      const reloads = countReloads()
      writeFileSync(join(server.folder, 'cairn.toml'), `log.dns_sample = ${sample}\n`)
      server.signal('SIGHUP')
      await eventually(() => expect(countReloads()).toBeGreaterThan(reloads))
      await eventually(async () => {
        await dns.query(`step${step}.nacos`, 'A')
        expect(isLogged(`step${step}.nacos.`)).toBe(sample === 1)
      })
    }
    expect(isLogged('step1.nacos.')).toBe(false)
  })

  test('applies reloadable settings and rejects an invalid file entirely', async () => {
    const server = running()
    const settings = (text: string): void => {
      writeFileSync(join(server.folder, 'cairn.toml'), text)
    }
    settings('log.level = "warn"\ndns.ttl = "9s"\n')
    server.signal('SIGHUP')
    expect(await server.logged('setting_needs_restart')).toMatchObject({
      level: 'warn',
      key: 'dns.ttl',
      running: '"0s"',
      wanted: '"9s"',
    })
    const api = new NacosApi(server.url)
    await api.register('quiet', '10.0.0.1', 80)
    settings('log.level = "info"\ndns.tttl = "9s"\n')
    server.signal('SIGHUP')
    const refused = await server.logged('reload_refused')
    expect(refused['message']).toBe('cairn.toml:2:1 dns.tttl: unknown key, did you mean dns.ttl?')
    await api.register('quiet', '10.0.0.2', 80)
    // A second error shows that all earlier events have been written.
    server.signal('SIGHUP')
    await eventually(() => {
      expect(server.log.filter(({ event }) => event === 'reload_refused')).toHaveLength(2)
    })
    expect(server.log.filter(({ event }) => event === 'instance_registered')).toEqual([])
  })
})

test('a reload reads a drop-in that was added after the start', async () => {
  const cwd = folder({ 'cairn.toml': 'log.level = "warn"\n' })
  await using server = await TestServer.start({ flags: ['--config=cairn.toml'] }, cwd)
  mkdirSync(join(cwd, 'conf.d'))
  writeFileSync(join(cwd, 'conf.d/log.toml'), 'log.level = "info"\n')
  server.signal('SIGHUP')
  await server.logged('reloaded')
})

test('0.0.0.0 listens on every IPv4 address, even if one is also listed', async () => {
  await using server = await TestServer.start({ flags: ['--listen=0.0.0.0,127.0.0.1'] })
  expect(server.banner).toContain('0.0.0.0:')
  using dns = new DnsClient(server.dns)
  expect(rcodeOf(await dns.query('nacos', 'SOA'))).toBe('NOERROR')
  expect((await sendRequest(`http://127.0.0.1:${server.http}/livez`)).status).toBe(200)
})

/** Wrapper command for a network namespace without ::1. */
const WITHOUT_V6 = [
  'unshare',
  '--net',
  'sh',
  '-ec',
  'ip link set lo up; echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6; exec "$@"',
  'sh',
]
const mayUnshare = spawnSync('unshare', [...WITHOUT_V6.slice(1), 'true']).status === 0

test.skipIf(!mayUnshare)(
  '::1 may be missing unless it is the only address (needs unshare --net, ip, root)',
  async () => {
    await using server = await TestServer.start({ wrapper: WITHOUT_V6 })
    expect(server.banner).toContain(`127.0.0.1:${server.dns} udp+tcp`)
    expect(await server.stop()).toBe(0)
    expect(server.log.filter(({ level }) => level === 'error')).toEqual([])
    const flags = ['--listen=::1', '--http.port=0', '--dns.port=0']
    const alone = await runCairn(flags, { wrapper: WITHOUT_V6 })
    expect(alone).toMatchObject({ code: 75, stdout: '' })
    expect(alone.stderr).toContain('::1 is not an address of this host')
  },
)

test('no status route reports UP before the gRPC port accepts connections', async () => {
  const http = await freePort()
  const grpc = await freePort()
  const starting = TestServer.start({ flags: [`--http.port=${http}`, `--grpc.port=${grpc}`] })
  onTestFinished(async () => await (await starting)[Symbol.asyncDispose]())
  const checks = [
    'v1/ns/operator/metrics',
    'v2/ns/operator/metrics',
    'v3/admin/ns/ops/metrics',
    'v1/core/cluster/health',
    'v2/core/cluster/node/self/health',
    'v1/cs/health',
    'actuator/health',
  ].map(async (path) => {
    await eventually(async () => {
      expect(await (await sendRequest(`http://127.0.0.1:${http}/nacos/${path}`)).text()).toContain(
        'UP',
      )
    })
    const socket = connect(grpc, '127.0.0.1')
    await once(socket, 'connect')
    socket.destroy()
  })
  await Promise.all(checks)
})
