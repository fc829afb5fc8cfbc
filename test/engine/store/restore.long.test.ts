import { expect, test } from 'vitest'
import { configPath, historyPrefix } from '../../../src/core/config/keys.ts'
import { revision } from '../../../src/core/store/ids.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { MINUTE, OPTIONS, pass, SECOND } from '../bridged.ts'
import { refOf } from '../configs.ts'
import { MemoryStore } from '../memory-store.ts'
import { TestRegistry } from '../remote-registry.ts'

const DB = 'serviceName=db&ip=10.0.0.1&port=80&ephemeral=false'

/** Returns requests that create one of each kind of stored data, and change the shared items. */
function writesOf(name: string, n: number): readonly string[] {
  return [
    `POST /nacos/v1/console/namespaces?customNamespaceId=${name}&namespaceName=${name}`,
    `PUT /cairn/v1/namespace/alias?namespaceId=${name}&alias=${name}-alias`,
    `POST /nacos/v1/cs/configs?group=G&dataId=cipher-${name}&content=a`,
    `POST /nacos/v1/cs/configs?group=G&dataId=shared&content=${name}`,
    `POST /nacos/v1/cs/configs?group=G&dataId=shared&content=gray&tag=${name}`,
    `POST /nacos/v1/ns/service?serviceName=${name}&protectThreshold=0.5`,
    `POST /nacos/v1/ns/instance?serviceName=${name}&ip=10.0.1.${n}&port=80&ephemeral=false`,
    `POST /cairn/v1/hosts/drain?ip=10.0.1.${n}&keep=true`,
    `DELETE /nacos/v1/ns/instance?${DB}`,
    `POST /nacos/v1/ns/instance?${DB}`,
    'PUT /cairn/v1/service/check?serviceName=db&check={"type":"none"}',
    `PUT /nacos/v1/ns/health/instance?${DB}&healthy=${n === 1}`,
    `POST /cairn/v1/instance/override?${DB}&weight=${n + 1}`,
    `PUT /nacos/v1/ns/operator/switches?entry=clientBeatInterval&value=${n}000`,
    `POST /cairn/v1/users?username=${name}&password=a-long-one&role=client@${name}`,
    `POST /cairn/v1/roles/rights?role=deploy&resource=${name}:*:config/*&action=rw`,
  ]
}

const READS = [
  ...['namespaces', 'services', 'hosts', 'targets', 'users', 'roles', 'webhooks'].map(
    (route) => `/cairn/v1/${route}`,
  ),
  ...['early', 'late', 'db', 'shop'].flatMap((name) => [
    `/nacos/v1/ns/service?serviceName=${name}`,
    `/nacos/v1/ns/instance/list?serviceName=${name}`,
  ]),
  ...['shared', 'shared&tag=late', 'cipher-late', 'mirrored', 'added'].map(
    (name) => `/nacos/v1/cs/configs?group=G&dataId=${name}`,
  ),
  '/nacos/v1/cs/configs?group=a2&dataId=shop',
  '/cairn/v1/config/versions?groupName=G&dataId=shared',
  '/nacos/v1/ns/operator/switches',
]

/** Matches times, and what a webhook has delivered since the process started. */
const VOLATILE = /\b\d{13}\b|20\d\d-[^"]*Z|"(?:sent|lastSent)":[^,]*/g

async function write(server: HttpFixture, name: string, n: number): Promise<void> {
  for (const request of writesOf(name, n)) {
    expect(await server.text(request), request).not.toMatch(/^\d{3} /)
  }
  const webhook = JSON.stringify({ name, url: 'https://hooks.example.com/' })
  expect((await server.request('PUT /cairn/v1/webhooks', webhook)).status).toBe(200)
  await pass(server, 20 * SECOND)
}

/** Gives the remote registry version `n` of a config and of a Dubbo application. */
function release(remote: TestRegistry, n: number): TestRegistry {
  const metadata = { 'dubbo.metadata.revision': `a${n}`, 'dubbo.metadata.storage-type': 'remote' }
  remote.shared.set(`a${n}`, 'shop', 'methods')
  remote.set(ref('shop'), remoteInstance(1, { metadata }))
  remote.configs.set(refOf('mirrored'), `version ${n}`)
  if (n > 1) remote.configs.set(refOf('added'), 'yes')
  return remote
}

async function start(server: HttpFixture, remote: TestRegistry): Promise<void> {
  await pass(server, SECOND)
  await server.member.history.trim()
  server.member.bridges.open(() => remote, { ...OPTIONS, configs: 'follow' })
}

/** Returns what clients and operators see once empty services have expired. */
async function observe(server: HttpFixture): Promise<Readonly<Record<string, unknown>>> {
  await pass(server, 2 * MINUTE)
  const { history, durable, unencryptedConfigs, configs } = server.member
  const seen: Record<string, unknown> = {
    history: history.count(),
    configBytes: configs.count().bytes,
    unreadable: durable.unreadable,
    unencryptedConfigs,
  }
  for (const path of READS) {
    seen[path] = (await server.text(`GET ${path}`)).replaceAll(VOLATILE, '')
  }
  return seen
}

test('after a restore, a running server behaves like one that has just started', async () => {
  const store = new MemoryStore()
  const remote = release(new TestRegistry(), 1)
  await using running = new HttpFixture({}, store)
  await start(running, remote)
  await write(running, 'early', 1)
  const backup = [...store.entries.values()]
  release(remote, 2)
  await write(running, 'late', 2)
  const prefix = historyPrefix(configPath(refOf('shared')))
  const key = backup.find((entry) => entry.key.startsWith(prefix))?.key ?? ''
  store.entries.set(key, { key, value: 'damaged', revision: revision(1) })
  await running.text('GET /cairn/v1/config/versions?groupName=G&dataId=shared')
  expect(running.member.durable.unreadable).toBe(1)
  store.restore(backup)

  const copy = new MemoryStore()
  copy.restore(backup)
  const clock = new SimClock()
  clock.pass(running.clock.now())
  await using started = new HttpFixture({}, copy, undefined, clock)
  await start(started, release(new TestRegistry(), 2))
  const expected = await observe(started)
  expect(Object.values(expected)).toEqual(expect.arrayContaining(['early', 'version 2', 'methods']))
  expect(await observe(running)).toEqual(expected)
})
