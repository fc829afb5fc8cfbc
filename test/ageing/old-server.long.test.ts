import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, test } from 'vitest'
import { DnsClient } from '../support/dns-client.ts'
import { eventually, runCairn, TestServer } from '../support/server.ts'
import { AgeingSite, DAY_MS } from './ageing-site.ts'
import { findHolders } from './heap-holders.ts'
import { describeLife, perform } from './operator-actions.ts'
import { CAN_SHIFT_CLOCKS } from './shifted-clock.ts'
import { AUDIT_PREFIX } from '../../src/core/auth/audit-records.ts'
import { REVOCATION_PREFIX } from '../../src/core/auth/revocations.ts'

/** Set to 3 for a cluster, as the nightly workflow does. */
const MEMBERS = Number(process.env['AGEING_MEMBERS'] ?? 1)
const MARK = 'firstround'

/** The classes and variables that may remember an old name, each with its bound. */
const BOUNDED_HOLDERS = {
  Audit: '1,000 records',
  RecentStoreChanges: '1,000 writes or 4 MiB',
  ChangeRing: '10,000 changes',
  LoginThrottle: '20,000 pairs of user and address',
  table: '4,096 strings in kernel/intern.ts',
  youngCache: '16,384 host names in core/dns/compile/address.ts',
}

async function takeHeapSnapshot(server: TestServer): Promise<string> {
  server.signal('SIGUSR2')
  const findFile = (): string => globSync(join(server.folder, 'Heap.*.0.*.heapsnapshot'))[0] ?? ''
  await expect.poll(findFile).not.toBe('')
  // The server responds again once the file is complete.
  await eventually(() => fetch(`${server.url}/livez`))
  return readFileSync(findFile(), 'utf8')
}

/** Yields the rows of all databases of a stopped server. A member's replica mirrors etcd. */
function* readRows({ folder }: TestServer): Generator<string> {
  for (const file of globSync(join(folder, 'data/**/*.db'))) {
    using database = new DatabaseSync(file)
    for (const { name } of database
      .prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")
      .all()) {
      for (const row of database.prepare(`SELECT * FROM "${String(name)}"`).all())
        yield Object.values(row)
          .map((cell) => String(cell instanceof Uint8Array ? Buffer.from(cell) : cell))
          .join(' ')
    }
  }
}

async function expectMarkOnlyInAuditLog(server: TestServer): Promise<void> {
  await server.stop()
  const rows = [...readRows(server)].filter((row) => row.includes(MARK))
  expect(rows).not.toEqual([])
  const logs = [AUDIT_PREFIX, REVOCATION_PREFIX]
  expect.soft(rows.filter((row) => !logs.some((prefix) => row.includes(prefix)))).toEqual([])
}

/** Adds a bridge to the settings, lets it import and export a service, and removes it. */
async function runBridge(site: AgeingSite, remote: TestServer, file: string): Promise<void> {
  const reload = (settings: string): void => {
    writeFileSync(file, settings)
    for (const server of site.servers) server.signal('SIGHUP')
  }
  const path = '/nacos/v1/ns/instance'
  const imported = { serviceName: `${MARK}-imported`, ip: '127.0.0.2', port: '1' }
  const exported = { ...imported, serviceName: `${MARK}-exported` }
  const sendRemote = (method: string, params: Record<string, string>): Promise<Response> =>
    fetch(`${remote.url}${path}?${new URLSearchParams(params).toString()}`, { method })
  await sendRemote('POST', { ...imported, ephemeral: 'false' })
  reload(`[bridge.${MARK}]\nurl = "${remote.url}"\nexport = ["*"]\n`)
  await eventually(async () => {
    await perform(site.send, [
      [`POST ${path}`, exported],
      ['POST /cairn/v1/instance/drain', imported],
    ])
    expect(await (await sendRemote('GET', exported)).text()).toContain('"healthy":true')
  })
  reload('')
}

describe.skipIf(!CAN_SHIFT_CLOCKS)('an old server (skipped without Linux and cc)', () => {
  test('nothing remembers the first round', async () => {
    await using site = new AgeingSite()
    await using remote = await TestServer.start()
    const file = join(remote.folder, 'bridge.toml')
    writeFileSync(file, '')
    await site.start(MEMBERS, {
      flags: ['--config', file],
      env: { NODE_OPTIONS: '--heapsnapshot-signal=SIGUSR2' },
    })
    await runBridge(site, remote, file)
    for (const mark of [MARK, 'second', 'third']) {
      await site.runRound(mark, 20)
      await site.jump(31 * DAY_MS)
    }
    expect.soft((await site.send('GET /metrics')).text).not.toContain(MARK)
    const allowed = new Set(Object.keys(BOUNDED_HOLDERS))
    for (const server of site.servers) {
      const heap = await takeHeapSnapshot(server)
      expect(findHolders(heap, MARK, new Set(['table'])).join()).toContain('Audit')
      expect.soft(findHolders(heap, MARK, allowed)).toEqual([])
      await expectMarkOnlyInAuditLog(server)
    }
  })

  test('nothing remembers the subjects that a restore has removed', async () => {
    await using site = new AgeingSite()
    await site.start(1)
    const { folder, http } = site.serverAt(0)
    const options = { folder, env: site.clock.env }
    expect(
      await runCairn(['backup', 'empty.backup', `--http.port=${http}`], options),
    ).toMatchObject({ code: 0 })
    const { creation, changes } = describeLife(MARK, '127.0.0.2', site.webhookUrl)
    await perform(site.send, [...creation, ...changes.flat()])
    await site.pass(25)
    await site.serverAt(0).stop()
    expect(await runCairn(['restore', 'empty.backup'], options)).toMatchObject({ code: 0 })
    site.servers = [site.use(await TestServer.start(site.options, folder))]
    // Overrides of addresses are in no backup, and keep their service for seven days.
    await site.jump(8 * DAY_MS)
    await site.passUntilEmpty()
    await site.jump(31 * DAY_MS)
    await expectMarkOnlyInAuditLog(site.serverAt(0))
  })

  test('a server works across 2^31 and 2^32 ms of uptime, and after ten years', async () => {
    await using site = new AgeingSite()
    await site.start(MEMBERS)
    using dns = new DnsClient(site.serverAt(0).dns)
    for (const [round, uptimeMs] of [2 ** 31, 2 ** 32, 3_650 * DAY_MS].entries()) {
      // The limit is crossed while the round's leases and timers run.
      await site.jump(uptimeMs - 20_000 - site.uptimeMs)
      await site.runRound(`round${round}`, 4)
      const instance = { serviceName: `web${round}`, ip: '127.0.0.2', port: '80' }
      await perform(site.send, [['POST /nacos/v1/ns/instance', instance]])
      await expect
        .poll(async () => (await dns.query(`web${round}.nacos`, 'A')).answers)
        .toMatchObject([{ data: instance.ip }])
    }
    expect(site.serverAt(0).log.filter(({ event }) => event === 'request_failed')).toEqual([])
  })
})
