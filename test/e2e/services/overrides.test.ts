import { describe, expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { IS_LONG } from '../../support/long.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const OVERRIDE = '/cairn/v1/instance/override?serviceName=orders&port=80'
const ONE = '10.0.0.1'
const TWO = '10.0.0.2'

interface InstanceJson {
  readonly ip: string
  readonly weight: number
  readonly override: { readonly scope: string; readonly client: object } | null
}

/** Returns the address, weight and override scope of each instance. */
async function listInstances(server: TestServer | undefined): Promise<readonly string[]> {
  const api = new NacosApi(server?.url ?? '')
  const text = await api.call('GET', '/cairn/v1/service?serviceName=orders')
  const { instances } = JSON.parse(text) as { readonly instances: readonly InstanceJson[] }
  return instances
    .map(({ ip, weight, override }) => `${ip} ${weight} ${override?.scope ?? 'client'}`)
    .toSorted()
}

async function register(server: TestServer | undefined): Promise<void> {
  const api = new NacosApi(server?.url ?? '')
  for (const ip of [ONE, TWO]) await api.register('orders', ip, 80, EPHEMERAL)
}

/** Sets one override with instance scope and one with address scope. */
async function override(server: TestServer | undefined): Promise<void> {
  const api = new NacosApi(server?.url ?? '')
  await api.call('POST', `${OVERRIDE}&ip=${ONE}&weight=3`)
  await api.call('POST', `${OVERRIDE}&ip=${TWO}&weight=5&scope=address`)
}

async function deregister(server: TestServer | undefined): Promise<void> {
  const api = new NacosApi(server?.url ?? '')
  const where = '/nacos/v1/ns/instance?serviceName=orders&port=80'
  for (const ip of [ONE, TWO]) await api.call('DELETE', `${where}&ip=${ip}`)
}

const SET = [`${ONE} 3 instance`, `${TWO} 5 address`]
/** The expected state after new instances have registered at the same addresses. */
const REPLACED = [`${ONE} 1 client`, `${TWO} 5 address`]

test('overrides survive a killed server and a re-registration', async () => {
  const folder = makeDirectory()
  const first = await TestServer.start({}, folder)
  await register(first)
  await override(first)
  // Ephemeral instances are written within a second.
  await eventually(async () => {
    const page = await (await sendRequest(`${first.url}/metrics`)).text()
    expect(page).toContain('cairn_storage_waiting_writes{file="copy"} 0\n')
  })
  await first.stop('SIGKILL')
  await using server = await TestServer.start({}, folder)
  expect(await listInstances(server)).toEqual(SET)
  await register(server)
  expect(await listInstances(server)).toEqual(SET)
  await deregister(server)
  await register(server)
  expect(await listInstances(server)).toEqual(REPLACED)
})

describe.skipIf(!hasOpenssl || !hasEtcd)(`in a cluster ${NO_ETCD}`, () => {
  test.runIf(IS_LONG)('overrides survive when the member that set them is killed', async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'])
    const [a, b, c] = cluster.servers
    await register(a)
    await override(a)
    for (const member of [b, c]) {
      await eventually(async () => expect(await listInstances(member)).toEqual(SET))
    }
    await a?.stop('SIGKILL')
    await register(b)
    await eventually(async () => expect(await listInstances(c)).toEqual(SET))
    await deregister(c)
    await eventually(async () => expect(await listInstances(b)).toEqual([]))
    await register(b)
    await eventually(async () => expect(await listInstances(c)).toEqual(REPLACED))
  })
})
