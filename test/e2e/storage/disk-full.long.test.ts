import { spawnSync } from 'node:child_process'
import { appendFileSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { hasEtcd } from '../../support/etcd-process.ts'

const MOUNT_BACKUPS = 'mkdir -p data/backups && mount -t tmpfs -o size=10m none data/backups'
const MOUNT = 'mkdir -p data && mount -t tmpfs -o size=16m none data'
const inOwnMounts = (command: string): readonly string[] => ['unshare', '-m', 'sh', '-c', command]
const canMount = spawnSync('unshare', ['-m', 'mount', '-t', 'tmpfs', 'none', '/mnt']).status === 0
const CONFIGS = '/nacos/v1/cs/configs'
const INSTANCE = '/nacos/v1/ns/instance'

/** Returns the path of a filler file in the data directory, inside the server's mount namespace. */
function fillerOf(server: TestServer): string {
  return join(`/proc/${server.pid}/root`, server.folder, 'data/filler')
}

function fill(path: string): void {
  const piece = 'x'.repeat(4_096)
  try {
    for (;;) appendFileSync(path, piece)
  } catch {
    // ENOSPC is expected.
  }
}

/**
 * Registers persistent instances with long metadata until one is rejected, and returns the error.
 */
async function untilRefused(url: string): Promise<string> {
  const metadata = `metadata=${'k'.repeat(100)}=${'v'.repeat(7_000)}`
  for (let i = 0; i < 5_000; i++) {
    const query = `serviceName=kept&ip=10.1.${i >> 8}.${i & 255}&port=80&ephemeral=false`
    const response = await sendRequest(`${url}${INSTANCE}?${query}&${metadata}`, { method: 'POST' })
    const text = await response.text()
    if (text !== 'ok') return `${response.status} ${text}`
  }
  return 'all were taken'
}

test.skipIf(!canMount)(
  'a scheduled backup leaves a tenth of the disk free, and the older backups',
  async () => {
    const old = 'cairn-2020-01-01T03-17-00Z.backup'
    const disk = `${MOUNT_BACKUPS} && head -c 9216000 /dev/zero`
    const wrapper = [...inOwnMounts(`${disk} >data/backups/${old} && exec "$@"`), 'sh']
    const flags = ['--backup.keep=1']
    await using server = await TestServer.start({ wrapper, flags, makesBackups: true })
    // The disk has 1.2 MiB free, of which the backup of these configs would take half.
    for (let i = 0; i < 10; i++) {
      const body = new URLSearchParams({ dataId: `c${i}`, group: 'g', content: 'x'.repeat(60_000) })
      await sendRequest(server.url + CONFIGS, { method: 'POST', body })
    }
    expect((await server.logged('backup_failed'))['message']).toContain('less than 1 MiB free')
    expect(readdirSync(join(`/proc/${server.pid}/root`, server.folder, 'data/backups'))).toEqual([
      old,
    ])
  },
)

test.skipIf(!canMount).each([
  { free: 'the space of one old backup is enough', others: '8200K', event: 'backup_made', left: 2 },
  { free: 'all old backups are too small', others: '8900K', event: 'backup_failed', left: 3 },
])('near the reserve, $left old backups stay if $free', async ({ others, event, left }) => {
  // Of the 10 MiB, the old backups take 1,200 KiB, and the reserve is 1,024 KiB.
  const old = [1, 2, 3].map((day) => `cairn-2020-01-0${day}T03-17-00Z.backup`)
  const script = [
    MOUNT_BACKUPS,
    `head -c ${others} /dev/zero >data/backups/other`,
    ...old.map((name) => `head -c 400K /dev/zero >data/backups/${name}`),
    'exec "$@"',
  ].join(' && ')
  const wrapper = [...inOwnMounts(script), 'sh']
  await using server = await TestServer.start({ wrapper, makesBackups: true })
  await sendRequest(`${server.url}${CONFIGS}?dataId=a&group=g&content=x`, { method: 'POST' })
  await server.logged(event)
  const names = readdirSync(join(`/proc/${server.pid}/root`, server.folder, 'data/backups'))
  expect(names.filter((name) => old.includes(name)).toSorted()).toEqual(old.slice(-left))
})

test.skipIf(!canMount)(
  'a full disk rejects only durable writes, until there is space again',
  async () => {
    const wrapper = [...inOwnMounts(`${MOUNT} && exec "$@"`), 'sh']
    await using server = await TestServer.start({ wrapper })
    const api = new NacosApi(server.url)
    const page = (path: string): Promise<string> => api.call('GET', path)
    await api.register('orders', '10.0.0.1', 80, EPHEMERAL)
    fill(fillerOf(server))
    expect(await untilRefused(server.url)).toBe('503 the disk is full: nothing was written')

    await api.register('orders', '10.0.0.2', 80, EPHEMERAL)
    const beat = 'serviceName=orders&ip=10.0.0.1&port=80'
    expect(await api.call('PUT', `${INSTANCE}/beat?${beat}`)).toContain('"code":10200')
    expect(await api.listed('orders')).toEqual(['10.0.0.1', '10.0.0.2'])
    using dns = new DnsClient(server.dns)
    await eventually(async () => {
      expect((await dns.addresses('orders.nacos')).toSorted()).toEqual(['10.0.0.1', '10.0.0.2'])
    })
    expect(await page('/readyz')).toBe('ok')
    expect(await page('/readyz?verbose')).toContain('[-] the disk is full')
    expect(await page('/metrics')).toContain('cairn_storage_full{file="durable"} 1\n')
    const full = await server.logged('disk_full')
    expect(full['folder']).toBe(join(server.folder, 'data'))
    // Write more than the last page of the history file holds. History drops these changes, and
    // nothing else is affected.
    for (let i = 0; i < 150; i++) await api.register('many', `10.3.0.${i}`, 80, EPHEMERAL)
    await server.logged('history_failed')

    rmSync(fillerOf(server))
    // Recovery needs no client write.
    await server.logged('disk_has_space')
    await eventually(async () => {
      expect(await page('/metrics')).toContain('cairn_storage_full{file="durable"} 0\n')
    })
    await api.register('kept', '10.2.0.1', 80, '&ephemeral=false')
    expect(await api.listed('kept')).toContain('10.2.0.1')
    await server.logged('history_works')
    const past = await page('/cairn/v1/service/history?serviceName=kept&limit=1')
    expect(past).toContain('10.2.0.1:80')
  },
)

async function publish({ url }: TestServer, dataId: string, content: string): Promise<void> {
  const body = new URLSearchParams({ dataId, group: 'G', content })
  await eventually(async () => {
    expect(await (await sendRequest(url + CONFIGS, { method: 'POST', body })).text()).toBe('true')
  })
}

test.skipIf(!canMount || !hasEtcd)(
  'a member with a full disk follows the cluster, or else is not ready and moves its clients',
  async () => {
    const wrapper = [...inOwnMounts(`${MOUNT.replace('16m', '128m')} && exec "$@"`), 'sh']
    await using cluster = await Cluster.start(['a', 'b', 'c'], { wrapper })
    const [other, , full] = cluster.servers
    if (other === undefined || full === undefined) throw new Error('three members')
    const writer = new NacosApi(other.url)
    const reader = new NacosApi(full.url)
    const shows = (path: string, text: string) =>
      eventually(async () => expect(await reader.call('GET', path)).toContain(text))
    await writer.register('web', '10.0.0.1', 80, '&ephemeral=false')
    await eventually(async () => expect(await reader.listed('web')).toEqual(['10.0.0.1']))
    fill(fillerOf(full))

    await writer.register('web', '10.0.0.2', 80, '&ephemeral=false')
    await writer.call('DELETE', `${INSTANCE}?serviceName=web&ip=10.0.0.1&port=80&ephemeral=false`)
    await publish(full, 'app', 'in memory')
    using dns = new DnsClient(full.dns)
    await eventually(async () => expect(await dns.addresses('web.nacos')).toEqual(['10.0.0.2']))
    await shows('/cairn/v1/backup', 'in memory')
    await shows('/readyz?verbose', 'cannot write to replica.db')
    await eventually(async () => expect(await reader.call('GET', '/readyz')).toBe('ok'))

    using client = new GrpcClient(full.grpc)
    client.setUp({ abilityTable: {} })
    await client.next()
    for (let i = 0; i < 48; i++) await publish(other, `big${i}`, `${i}`.padEnd(800_000, 'x'))
    await full.logged('member_outdated')
    await publish(other, 'app', 'after the repair')
    expect((await sendRequest(`${full.url}/readyz`)).status).toBe(503)
    await eventually(async () => expect((await client.next()).type).toBe('ConnectResetRequest'))

    rmSync(fillerOf(full))
    await shows(`${CONFIGS}?dataId=app&group=G`, 'after the repair')
    await shows('/cairn/v1/backup', 'in memory')
    await eventually(async () => expect(await reader.call('GET', '/readyz')).toBe('ok'))
  },
)
