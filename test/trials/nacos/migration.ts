import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Nacos } from '../../../src/client/index.ts'
import { ignore } from '../../../src/kernel/errors.ts'
import { recordingUrl, type Recording } from '../../app/cli/import/replayed-nacos.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { logStep } from './log-step.ts'
import { NacosAdmin, recordHttp } from './nacos-admin.ts'

// `migration.ts PORT VERSION [record]` follows docs/nacos/migration.md against an empty Nacos on
// 127.0.0.1 that has authentication and an encryption plugin named `aes`. NACOS_PASSWORD is the
// password of its user `nacos`.
const [port = '', version = '', mode] = process.argv.slice(2)
const ADMIN = { username: 'nacos', password: process.env['NACOS_PASSWORD'] ?? '' }
const BRIDGE = { username: 'cairn', password: 'bridge-secret' }
const APP = { username: '张三', password: 'app-secret' }
const CIPHER = { tenant: 'prod', group: 'DEFAULT_GROUP', dataId: 'cipher-aes-db', module: 'config' }
const WAIT_MS = 90_000

const admin = await NacosAdmin.logIn(Number(port), version.startsWith('3'), ADMIN)
// Persistent instances at this port pass their health checks, except at 127.0.0.9.
const backend = createServer((socket) => socket.on('error', ignore).end())
await once(backend.listen(0, '127.0.0.1'), 'listening')
const livePort = (backend.address() as AddressInfo).port
const backends = [backend]
for (const n of [2, 3, 4, 5]) {
  backends.push(
    createServer((socket) => socket.on('error', ignore).end()).listen(livePort, `127.0.0.${n}`),
  )
}

function persistent(method: string, n: number, clusterName: string, more = {}): Promise<string> {
  const address = { ip: `127.0.0.${n}`, port: String(livePort), clusterName }
  const service = { namespaceId: 'prod', serviceName: 'db', ephemeral: 'false' }
  return admin.send(method, 'instance', { ...service, ...address, ...more })
}

function publish(tenant: string, dataId: string, content: string, desc = '说明'): Promise<string> {
  const group = 'DEFAULT_GROUP'
  const name = admin.isV3 ? { namespaceId: tenant, groupName: group } : { tenant, group }
  return admin.send('POST', 'config', { ...name, dataId, content, desc })
}

async function addUser(
  login: typeof APP,
  role: string,
  resources: readonly string[],
): Promise<void> {
  await admin.send('POST', 'user', login)
  await admin.send('POST', 'role', { role, username: login.username })
  for (const resource of resources) {
    await admin.send('POST', 'permission', { role, resource, action: 'rw' })
  }
}

logStep('fill Nacos')
const ids = { customNamespaceId: 'prod', namespaceId: 'prod' }
await admin.send('POST', 'namespace', { ...ids, namespaceName: '生产', namespaceDesc: 'live' })
await addUser(BRIDGE, 'bridge', [admin.isV3 ? 'public:*:*' : ':*:*', 'prod:*:*'])
await addUser(APP, '开发', ['prod:*:*', 'prod:*:ai/*'])
await addUser({ username: 'lead', password: 'lead-secret' }, 'admin', ['prod:*:*'])
await publish('', 'shared.yaml', 'a: 1')
await publish('prod', 'app.yaml', 'b: 1')
await publish('prod', CIPHER.dataId, 'password=hunter2')
const settings = { namespaceId: 'prod', serviceName: 'db', protectThreshold: '0.9' }
await admin.send('POST', 'service', { ...settings, ephemeral: 'false' })
for (const [n, cluster] of [
  [1, 'DEFAULT'],
  [2, 'east'],
  [3, 'east'],
  [4, 'west'],
  [9, 'west'],
] as const) {
  await persistent('POST', n, cluster)
}
const SUBSCRIBE_DB = {
  namespace: 'prod',
  groupName: 'DEFAULT_GROUP',
  serviceName: 'db',
  subscribe: true,
  clusters: '',
}
await eventually(async () => {
  const [, body] = await admin.grpc('SubscribeServiceRequest', SUBSCRIBE_DB)
  assert.match(body, /"reachProtectionThreshold":true/)
}, WAIT_MS)
const options = { ...APP, namespace: 'prod', timeout: 20_000 }
const oldApp = new Nacos(admin.url, options)
await oldApp.register('orders', { ip: '127.0.1.1', port: 80, cluster: 'east' })
await oldApp.register('orders', { ip: '127.0.1.2', port: 80, cluster: 'west' })

logStep('1. run Cairn next to Nacos')
const folder = makeDirectory()
const file = join(folder, 'cairn.toml')
const passwordFile = join(folder, 'old-nacos.password')
writeFileSync(file, '')
const flags = [
  `--http.port=${await freeHttpPort()}`,
  `--config=${file}`,
  '--access.allow-unauthenticated=false',
  '--health.checks=true',
]
await using cairn = await TestServer.start({ flags }, folder)
using dns = new DnsClient(cairn.dns)

async function run(line: string, code: number = 0, password: string = ''): Promise<string> {
  const env = { NACOS_PASSWORD: password, CAIRN_CONFIG: file, CAIRN_HTTP_PORT: String(cairn.http) }
  const result = await runCairn(line.split(' '), { env, folder })
  const output = result.stdout + result.stderr
  console.log(`$ cairn ${line}\n${output}`)
  assert.equal(result.code, code)
  return output
}

/**
 * Waits until Cairn lists exactly these instances: `2+` is healthy, `9-` unhealthy, `3x` disabled.
 */
function expectInstances(service: string, expected: string): Promise<void> {
  return eventually(async () => {
    await sleep(1_000)
    const env = { CAIRN_HTTP_PORT: String(cairn.http) }
    const { stdout } = await runCairn(['why', service, '--namespace', 'prod'], { env, folder })
    const rows = Array.from(
      stdout.matchAll(/^(?:yes|no) +127\.0\.\d\.(\d+):(.*)$/gm),
      ([, n, rest = '']) => {
        return `${n}${rest.includes('disabled') ? 'x' : / healthy/.test(rest) ? '+' : '-'}`
      },
    )
    assert.equal(rows.toSorted().join(' '), expected, stdout)
  }, WAIT_MS)
}

await run(`bridge check ${admin.url} --username cairn`, 1, 'wrong')
const checked = await run(
  `bridge check ${admin.url} --username cairn`,
  admin.isV3 ? 1 : 0,
  BRIDGE.password,
)
writeFileSync(passwordFile, `${BRIDGE.password}\n`, { mode: 0o600 })
const section = [
  '[bridge.old-nacos]',
  `url = "${admin.url}"`,
  'export = ["*"]',
  'configs = "follow"',
  'persistent = "follow"',
  'username = "cairn"',
  `password_file = "${passwordFile}"`,
  checked.includes('set namespaces =') ? 'namespaces = ["public", "prod"]' : '',
]
writeFileSync(file, section.join('\n'))
await run('bridge check')
cairn.signal('SIGHUP')
await expectInstances('orders', '1+ 2+')
await expectInstances('db', '1+ 2+ 3+ 4+ 9-')
assert.match(await run('why db --namespace prod'), /reported unhealthy by old-nacos/)
assert.equal((await dns.addresses('db.DEFAULT_GROUP.prod.nacos')).length, 4)
await eventually(() => run('config get app.yaml --namespace prod'), WAIT_MS)
await oldApp.pick('orders')
assert.match(await run('bridge status'), /^127\.0\.0\.1 +Nacos-Node-Client\S+ +prod +orders$/m)

logStep('2. import')
const IMPORT = `import nacos --url ${admin.url} --username nacos --users`
await run(IMPORT, 77, 'wrong')
await run(IMPORT, 0, ADMIN.password)
assert.doesNotMatch(
  await run(IMPORT, 0, ADMIN.password),
  /^\w+ +(?:[1-9]\d* +\d+|\d+ +[1-9]\d*) +\d+ +\d+\n(?=[^]*Compared)/m,
)
if (mode === 'record') await record()
await persistent('DELETE', 2, 'east')
await persistent('PUT', 3, 'east', { enabled: 'false' })
await persistent('PUT', 4, 'west', { weight: '7' })
await persistent('POST', 5, 'north')
await expectInstances('db', '1+ 3x 4+ 5+ 9-')
assert.match(await run('why db --namespace prod'), /127\.0\.0\.4:\d+ +west +7 /)

logStep('3. move the applications')
const newApp = new Nacos(cairn.url, options)
const expectInNacos = (expected: string): Promise<void> =>
  eventually(async () => {
    const [, body] = await admin.grpc('SubscribeServiceRequest', {
      ...SUBSCRIBE_DB,
      serviceName: 'orders',
    })
    const listed = Array.from(body.matchAll(/"ip":"127\.0\.1\.(\d+)"/g), ([, n = '']) => n)
    assert.equal(listed.toSorted().join(' '), expected)
  }, WAIT_MS)
const first = await newApp.register('orders', { ip: '127.0.1.3', port: 80, cluster: 'east' })
await expectInNacos('1 2 3')
const long = await newApp.register('orders', {
  ip: '127.0.1.4',
  port: 80,
  metadata: { a: 'x'.repeat(1_015) },
})
await newApp.register('orders', { ip: '127.0.1.5', port: 80, cluster: 'west' })
await first.remove()
await expectInNacos('1 2 5')
assert.match(await run('bridge status', 1), /export failed: 127\.0\.1\.4:80/)
await long.remove()
await publish('prod', 'app.yaml', 'b: 2')
await publish('prod', CIPHER.dataId, 'password=hunter3')
await eventually(async () => assert.equal(await newApp.config('app.yaml'), 'b: 2'), WAIT_MS)
await publish('', 'shared.yaml', 'a: 1', 'described later')
await oldApp.close()
await expectInstances('orders', '5+')

logStep('4. remove the bridge')
writeFileSync(file, section.filter((line) => !line.startsWith('configs')).join('\n'))
cairn.signal('SIGHUP')
await eventually(
  async () => assert.match(await run('bridge status'), /^old-nacos +connected .* 0$/m),
  WAIT_MS,
)
const last = await run(IMPORT, 0, ADMIN.password)
assert.match(last, /^configs +0 +1 +2 +0$/m)
assert.doesNotMatch(last, /Ephemeral|already exists/)
await eventually(
  async () => assert.match(await run('bridge status'), /^old-nacos +connected +0 +0 /m),
  WAIT_MS,
)
writeFileSync(file, '')
cairn.signal('SIGHUP')
await expectInNacos('')
await sleep(3_000)
await expectInstances('db', '1+ 3x 4+ 5+ 9-')
await expectInstances('orders', '5+')
const inCairn = await NacosAdmin.logIn(cairn.http, false, APP)
const [there, here] = await Promise.all(
  [admin, inCairn].map(async (server) => {
    const [, body] = await server.grpc('ConfigQueryRequest', CIPHER)
    const { content, encryptedDataKey } = JSON.parse(body) as Record<string, string>
    return { content, encryptedDataKey }
  }),
)
assert.deepEqual(here, there)
assert.ok(here?.encryptedDataKey && !here.content?.includes('hunter'))
assert.equal(await newApp.publish('app.yaml', 'b: 3'), true)
assert.match(await run('config get shared.yaml'), /a: 1/)
assert.match(await run('user list'), /^lead +nacos-admin /m)
await newApp.close()
for (const server of backends) server.close()
logStep('nothing was lost')

/** Saves the responses that `test/app/cli/import/recorded-nacos.long.test.ts` replays. */
async function record(): Promise<void> {
  const grpcPort = admin.port + 1_000
  const importFrom = (url: string, more: string, code: number, password: string): Promise<string> =>
    run(`import nacos --url ${url} --grpc-port ${grpcPort} --username ${more}`, code, password)
  const instance = { ip: '127.0.1.9', port: 80, metadata: { a: 'x'.repeat(1_100) } }
  const batch = {
    ...SUBSCRIBE_DB,
    serviceName: 'long',
    type: 'batchRegisterInstance',
    instances: [instance],
  }
  const recording: Recording = {
    http: {
      admin: await recordHttp(admin.url, (url) =>
        importFrom(url, 'nacos --users', 0, ADMIN.password),
      ),
      wrongPassword: await recordHttp(admin.url, (url) => importFrom(url, 'nacos', 77, 'wrong')),
      restricted: await recordHttp(admin.url, async (url) => {
        await importFrom(url, 'cairn', admin.isV3 ? 77 : 0, BRIDGE.password)
        await importFrom(url, 'cairn --namespace prod --users', 77, BRIDGE.password)
      }),
    },
    grpc: {
      ServerCheckRequest: await admin.grpc('ServerCheckRequest', {}),
      ConnectionSetupRequest: admin.setupAck,
      HealthCheckRequest: await admin.grpc('HealthCheckRequest', {}),
      ConfigQueryRequest: await admin.grpc('ConfigQueryRequest', CIPHER),
      SubscribeServiceRequest: await admin.grpc('SubscribeServiceRequest', SUBSCRIBE_DB),
      BatchInstanceRequest: await admin.grpc('BatchInstanceRequest', batch),
    },
  }
  writeFileSync(recordingUrl(version), `${JSON.stringify(recording, undefined, 2)}\n`)
}
