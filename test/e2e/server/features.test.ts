/**
 * One short case for each feature whose wiring only a real server shows. The cases share a server,
 * so each uses its own service names. The long suite has the details.
 */
import { decode } from 'dns-packet'
import { spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:http2'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import type { Finding } from '../../../src/app/cli/doctor/finding.ts'
import { hasOpenssl, makeCertificate, tlsFlags } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { framed, handshake, portIn, question, send } from '../../support/dot-doh-client.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { Nacos } from '../../../src/client/index.ts'

const CAN_MOUNT = process.getuid?.() === 0 && spawnSync('unshare', ['-m', 'true']).status === 0

const server = sharedServer(() => {
  const folder = makeDirectory()
  const tls = hasOpenssl ? tlsFlags(makeCertificate(folder)) : []
  const flags = ['--health.checks=true', '--dns.ttl=3s', '--access.token-ttl=20s', ...tls]
  return TestServer.start({ flags }, folder)
})
const api = (): NacosApi => new NacosApi(server().url)

/** Waits until DNS answers a name with exactly these addresses. */
async function expectAnswer(name: string, ...addresses: readonly string[]): Promise<void> {
  using dns = new DnsClient(server().dns)
  await eventually(async () => expect((await dns.addresses(name)).toSorted()).toEqual(addresses))
}

async function define(service: string, definition: object): Promise<void> {
  const query = new URLSearchParams({
    serviceName: service,
    definition: JSON.stringify(definition),
  })
  await api().call('PUT', `/cairn/v1/service/definition?${query.toString()}`)
}

/** Starts a mock of Redis for the rest of the test, and returns its address. */
async function startRedis(host: string, isPrimary: () => boolean): Promise<string> {
  const primary = '*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n'
  const replica = '*5\r\n$5\r\nslave\r\n$9\r\n127.0.0.1\r\n:1\r\n$9\r\nconnected\r\n:0\r\n'
  const redis = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (data) => {
      if (/PING/i.test(String(data))) socket.write('+PONG\r\n')
      if (/ROLE/i.test(String(data))) socket.write(isPrimary() ? primary : replica)
    })
  })
  onTestFinished(() => void redis.close())
  await once(redis.listen(0, host), 'listening')
  return `${host}:${(redis.address() as AddressInfo).port}`
}

test('a real server checks a real instance and reports the result', async () => {
  await api().register('checked', '127.0.0.1', server().http)
  const path = `/cairn/v1/instance/checks?serviceName=checked&ip=127.0.0.1&port=${server().http}`
  await eventually(async () => {
    expect(JSON.parse(await api().call('GET', path))).toMatchObject({
      healthy: true,
      checker: 'TCP',
      results: [{ result: 'passed' }],
    })
  })
})

test('a lookup of an alias lists its client for the service', async () => {
  await api().register('called', '127.0.0.7', 80, EPHEMERAL)
  await api().call('POST', '/cairn/v1/record?name=called.lan&values=called.nacos')
  await expectAnswer('called.lan', '127.0.0.7')
  const { stdout } = await runCairn(['callers', 'called', '--server', server().url])
  expect(stdout).toMatch(/^127\.0\.0\.1 .* called\.nacos /m)
})

// Exact cache timing is tested in `test/engine/drains/drain-caches.prop.test.ts`.
test('a drained instance leaves DNS answers and lists, and can return', async () => {
  const path = '/cairn/v1/instance/drain?serviceName=orders&ip=127.0.0.1&port=80'
  const both = ['127.0.0.1', '127.0.0.2']
  for (const ip of both) await api().register('orders', ip, 80, EPHEMERAL)
  await expectAnswer('_all.orders.nacos', ...both)
  const drain = JSON.parse(await api().call('POST', path)) as Record<string, string>
  const outAt = drain['outOfAnswersAt']
  const clearAt = drain['clearOfCachesAt']
  expect(Date.parse(clearAt ?? '') - Date.parse(outAt ?? '')).toBe(3_000)
  await expectAnswer('_all.orders.nacos', '127.0.0.2')
  expect(await api().listed('orders')).toEqual(['127.0.0.2'])
  using dns = new DnsClient(server().dns)
  const readAnswers = async (): Promise<unknown> => (await dns.query('orders.nacos', 'A')).answers
  await expect.poll(readAnswers).toMatchObject([{ ttl: 3 }])
  await api().call('DELETE', path)
  await expectAnswer('_all.orders.nacos', ...both)
})

test('a route, an extra name and a split each select their instances', async () => {
  for (const n of [1, 2]) {
    await api().register('web', `127.0.0.${n}`, 80, `${EPHEMERAL},version=v${n}`)
  }
  await define('web', { route: ['version=v1', '*'], names: { 'web-next': 'version=v2' } })
  await expectAnswer('web.nacos', '127.0.0.1')
  await expectAnswer('web-next.nacos', '127.0.0.2')
  await api().call('POST', '/cairn/v1/instance/drain?serviceName=web&ip=127.0.0.1&port=80')
  await expectAnswer('web.nacos', '127.0.0.2')
  await api().call('DELETE', '/cairn/v1/instance/drain?serviceName=web&ip=127.0.0.1&port=80')
  await expectAnswer('web.nacos', '127.0.0.1')
  await define('web', { route: '*', split: { 'version=v1': 0, 'version=v2': 100 } })
  await expectAnswer('web.nacos', '127.0.0.2')
})

test('a role route follows the primary through a switchover', async () => {
  let primary = '127.0.0.1'
  const instances = await Promise.all(
    ['127.0.0.1', '127.0.0.2'].map((host) => startRedis(host, () => host === primary)),
  )
  const check = { type: 'redis', interval: '1s' }
  await define('db', {
    check,
    instances,
    route: 'role=primary',
    names: { 'db-read': 'role=replica' },
  })
  await expectAnswer('db.nacos', '127.0.0.1')
  await expectAnswer('db-read.nacos', '127.0.0.2')
  primary = '127.0.0.2'
  await expectAnswer('db.nacos', '127.0.0.2')
})

/** Runs a command, and returns its standard error. */
async function cairn(line: string): Promise<string> {
  const { code, stderr } = await runCairn([...line.split(' '), '--server', server().url])
  expect(code, stderr).toBe(0)
  return stderr
}

test('a Nacos subscriber follows a canary and a drain, unless its service opts out', async () => {
  for (const n of [1, 2, 3]) {
    await api().register('pay', `127.0.0.${n}`, 80, `${EPHEMERAL},version=v${n}`)
  }
  await using nacos = new Nacos(server().url)
  const lists = nacos.watch('pay')[Symbol.asyncIterator]()
  const expectPush = async (...weights: readonly number[]): Promise<void> => {
    expect((await lists.next()).value).toMatchObject(weights.map((weight) => ({ weight })))
  }
  await expectPush(1, 1, 1)
  await cairn('service set pay ttl=0s split=version=v3:20')
  await expectPush(9_973, 9_973, 4_987)
  await cairn('instance drain pay 127.0.0.1:80')
  await expectPush(9_973, 2_493)
  await define('pay', { split: { 'version=v3': 0 } })
  await expectPush(9_973)
  expect(await api().listed('pay')).toEqual(['127.0.0.2'])
  await define('pay', { nacos_routing: false })
  await expectPush(1, 1)
  await cairn('service set pay nacos_routing=')
  await expectPush(9_973)
})

test('commands add instances to a new namespace, and drain and undrain a host', async () => {
  const name = '_all.fleet.default.lab.nacos'
  await cairn('namespace add lab')
  await cairn('instance add fleet 127.0.9.1:80 -n lab --check none')
  await cairn('instance add fleet 127.0.9.2:80 -n lab')
  await cairn('host drain 127.0.9.1')
  await expectAnswer(name, '127.0.9.2')
  await cairn('host undrain 127.0.9.1')
  await expectAnswer(name, '127.0.9.1', '127.0.9.2')
})

test('cairn apply brings a file into DNS, and prunes what the file no longer lists', async () => {
  const { folder, url } = server()
  const apply = async (...instances: readonly string[]): Promise<unknown> => {
    const table = `check = { type = "none" }\ninstances = ${JSON.stringify(instances)}`
    writeFileSync(join(folder, 'shop.toml'), `[service.cart]\n${table}\n`)
    const args = ['apply', 'shop.toml', '--owner=shop', '--prune', '-o', 'json', '--server', url]
    const { code, stdout, stderr } = await runCairn(args, { folder })
    expect(code, stderr).toBe(0)
    return JSON.parse(stdout)
  }
  expect(await apply('127.0.0.1:80', '127.0.0.2:80')).toMatchObject({ changed: true })
  await expectAnswer('_all.cart.nacos', '127.0.0.1', '127.0.0.2')
  expect(await apply('127.0.0.2:80')).toMatchObject({ changed: true, count: 1 })
  await expectAnswer('_all.cart.nacos', '127.0.0.2')
})

test.skipIf(!CAN_MOUNT)(
  'cairn doctor finds a resolver that does not forward the zone',
  async () => {
    const { folder, url, dns } = server()
    await api().register('billing', '127.0.0.1', 80, EPHEMERAL)
    await expectAnswer('billing.nacos', '127.0.0.1')
    // The command queries the resolvers in /etc/resolv.conf, so it gets its own file and resolver.
    const address = `127.53.${dns >> 8}.${dns & 255}`
    await using resolver = createSocket({ type: 'udp4', reuseAddr: true }, (query, from) => {
      const refused = 0x8185
      query.writeUInt16BE(refused, 2)
      resolver.send(query, from.port, from.address)
    })
    await once(resolver.bind(53, address), 'listening')
    writeFileSync(join(folder, 'resolv.conf'), `nameserver ${address}\n`)
    const script = 'mount --bind resolv.conf /etc/resolv.conf && exec "$@"'
    const wrapper = ['unshare', '-m', 'sh', '-c', script, 'sh']
    const args = ['doctor', 'billing', '--outside=off', '-o', 'json', '--server', url]
    // On a busy host, the command finds the server's answers slow.
    await eventually(async () => {
      const { code, stdout } = await runCairn(args, { folder, wrapper })
      const findings = JSON.parse(stdout) as readonly Finding[]
      const passed = findings.filter(({ status }) => status === 'ok').map(({ check }) => check)
      expect(passed).toEqual(expect.arrayContaining(['grpc', 'dns-udp', 'dns-tcp', 'name']))
      expect(findings.filter(({ status }) => status === 'fail')).toMatchObject([
        { check: 'resolver', advice: expect.stringContaining(`nacos to 127.0.0.1:${dns}`) },
      ])
      expect(code).toBe(1)
    })
  },
)

test.skipIf(!hasOpenssl)('a service resolves over TLS and over HTTPS', async () => {
  const { banner, folder } = server()
  await api().register('secure', '127.0.0.7', 80, EPHEMERAL)
  await expectAnswer('secure.nacos', '127.0.0.7')
  const trust = { ca: readFileSync(join(folder, 'cert.pem')), rejectUnauthorized: true }
  const query = question('secure.nacos')
  const answer = { answers: [{ data: '127.0.0.7' }] }

  await using socket = await handshake(portIn(banner, 'tls'), trust)
  socket.on('error', () => {}).write(framed(query))
  const [frame] = (await once(socket, 'data')) as [Buffer]
  expect(decode(frame.subarray(2))).toMatchObject(answer)

  const session = connect(`https://127.0.0.1:${portIn(banner, 'https')}`, trust)
  onTestFinished(() => session.destroy())
  const headers = {
    ':method': 'POST',
    ':path': '/dns-query',
    'content-type': 'application/dns-message',
  }
  const { status, body } = await send(session, headers, query)
  expect(status).toBe(200)
  expect(decode(body)).toMatchObject(answer)
})

test('invalid content is published and logged, unless its namespace is strict', async () => {
  const publish = (content: string): Promise<string> => {
    const query = new URLSearchParams({ dataId: 'a', group: 'G', type: 'yaml', content })
    return api().call('POST', `/nacos/v1/cs/configs?${query.toString()}`)
  }
  expect(await publish('a: b: c')).toBe('true')
  await server().logged('config_content_faulty')
  await api().call('PUT', '/cairn/v1/namespace/strict')
  await expect(publish('a: b: c')).rejects.toThrow(
    / 400 caused: the content is not valid yaml: .*line 1, /,
  )
  expect(await publish('a: {b: c}')).toBe('true')
})

test('the API lists a setting with its value and source', async () => {
  const { settings } = JSON.parse(await api().call('GET', '/cairn/v1/settings')) as {
    settings: unknown
  }
  expect(settings).toContainEqual({
    name: 'access.token_ttl',
    value: '"20s"',
    from: '--access.token-ttl',
  })
})

test('a stored record is served, and why names it', async () => {
  await api().call('POST', '/cairn/v1/record?name=printer&values=10.9.0.5&reverse=true')
  await expectAnswer('printer', '10.9.0.5')
  const { stdout } = await runCairn(['why', 'printer', `--server=${server().url}`])
  expect(stdout).toContain('Source: the stored record printer.')
  const { stderr } = await runCairn(['history', 'printer', `--server=${server().url}`])
  expect(stderr).toContain('run cairn record history printer')
  const backup = `${server().folder}/records.backup`
  await runCairn(['backup', backup, `--server=${server().url}`])
  const saved = await runCairn(['record', 'export', '--from-backup', backup])
  expect(saved.stdout).toContain('10.9.0.5 ; cairn: reverse')
})

async function outputOf(line: string): Promise<string> {
  return (await runCairn([...line.split(' '), `--server=${server().url}`])).stdout
}

test('a service shows its aliases, and a host is known by its record', async () => {
  await outputOf('record add wiki.example pages.nacos')
  expect(
    await runCairn(['record', 'show', 'wiki.example', `--server=${server().url}`]),
  ).toMatchObject({
    stdout: expect.stringMatching(/ pages\.nacos\. +target missing\n$/),
  })
  await define('pages', { instances: ['10.9.7.1:80'], check: { type: 'none' } })
  expect(await outputOf('service show pages')).toMatch(/aliases:? +wiki\.example/i)
  expect(await outputOf('why pages')).toContain('Aliases: wiki.example')
  await outputOf('record add vm7.example 10.9.7.1')
  expect(await outputOf('host show vm7.example')).toContain('pages')
  const hosts = await sendRequest(`${server().url}/cairn/v1/hosts?search=10.9.7.1`)
  expect(await hosts.json()).toMatchObject({ hosts: [{ hostName: 'vm7.example' }] })
})

test('why lists all aliases of a service, but only its own of an extra name', async () => {
  await outputOf('service add pg names.pg-master=kind=a names.pg-replica=kind=b check=none')
  await outputOf('instance add pg 10.9.7.2:80 --metadata kind=a')
  await outputOf('instance add pg 10.9.7.3:80 --metadata kind=b')
  await outputOf('record add pg.example pg.nacos')
  for (const label of ['master', 'replica'])
    await outputOf(`record add ${label}.pg.example pg-${label}.nacos`)
  expect(await outputOf('why replica.pg.example')).toContain('Aliases: replica.pg.example\n')
  expect(await outputOf('why pg')).toContain(
    'Aliases: master.pg.example, pg.example, replica.pg.example\n',
  )
  expect(await outputOf('service show pg')).toMatch(/master\.pg\.example[^]*replica\.pg\.example/)
})

test('a service notes unequal shares of two ports on one address', async () => {
  const instances = [{ address: '10.9.8.1:81', weight: 9 }, '10.9.8.1:82']
  await define('twins', { instances, check: { type: 'none' } })
  const { stderr } = await runCairn(['service', 'show', 'twins', `--server=${server().url}`])
  expect(stderr).toContain('only SRV answers')
})

test('an ALIAS follows its service, and commands take its name', async () => {
  await outputOf('record add store.example ALIAS store.nacos')
  expect(await outputOf('why store.example')).toContain('has no answer: no service store')
  await define('store', { instances: ['10.9.1.1:80'], check: { type: 'none' } })
  await expectAnswer('store.example', '10.9.1.1')
  expect(await outputOf('why store.example')).toMatch(/ALIAS of: store\.nacos\.[^]*10\.9\.1\.1:80/)
  expect(await outputOf('instance list store.example')).toContain('10.9.1.1:80')
})
