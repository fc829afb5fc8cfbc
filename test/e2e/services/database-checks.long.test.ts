// The rows of the table of roles that depend on what a check reads, against the real servers.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { GroupTraffic } from '../../support/databases/group-traffic.ts'
import { GUIDE_LOGIN } from '../../support/databases/guide-account.ts'
import { runCheck, summarize } from '../../adapters/probes/fixture.ts'
import { HAS_GALERA, HAS_MARIADB, MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_MYSQL, MysqlGroupNode } from '../../support/databases/mysql-group.ts'
import { HAS_PATRONI, startPatroniPair } from '../../support/databases/patroni.ts'
import { HAS_PGBOUNCER, PgBouncer } from '../../support/databases/pgbouncer.ts'
import { HAS_POSTGRES, Postgres } from '../../support/databases/postgres.ts'
import { notice } from '../../support/databases/process.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { RoleNames } from '../../support/databases/role-names.ts'
import { eventually } from '../../support/eventually.ts'

const A = { host: '127.0.0.2' }
const B = { host: '127.0.0.3' }
const C = { host: '127.0.0.4' }
const LOGIN = { user: 'check', password: 'a check' }
/** The long timeout keeps a busy machine from failing checks. */
const MAX_LAG = { max_lag: '1s', fall: 1, timeout: '10s' }

/** Waits until a server has the role, and its latest check has the error. */
async function waitForStatus(
  names: RoleNames,
  server: { readonly host: string; readonly port: number },
  role: string | undefined,
  error: string,
): Promise<void> {
  await eventually(async () => {
    await sleep(100)
    const status = await names.statusOf(server)
    expect([status.role, status.errors[0]]).toEqual([role, error])
  })
}

test.skipIf(!HAS_PATRONI)(
  `the name follows Patroni's leader lock ${notice(HAS_PATRONI, 'patroni')}`,
  async () => {
    await using pair = await startPatroniPair()
    const { leader: a, replica: b } = pair
    await using names = await RoleNames.start()
    await names.apply([a, b], { type: 'patroni', port: a.apiPort, ...MAX_LAG })
    await names.waitFor(a, b)
    expect(await runCheck(a.apiPort, { type: 'PATRONI' }, A)).toMatchObject({
      isManaged: true,
      evidence: { timeline: '1', systemId: expect.any(String), position: expect.any(String) },
    })
    await a.switchOver(b)
    await names.waitFor(b, a)
    await b.waitForReplica(a)

    await b.killPatroni()
    await pair.expireLock()
    await names.waitFor(a)
    const direct = { type: 'POSTGRES', user: 'postgres', password: '', database: '' } as const
    expect(summarize(await runCheck(b.port, direct, B))).toBe('passed primary')

    // The former leader gets the lock again without ever having been a replica.
    await a.crash()
    await pair.expireLock()
    b.start()
    await names.waitFor(b)
  },
)

test.skipIf(!HAS_POSTGRES || !HAS_PGBOUNCER)(
  `through PgBouncer, the name follows the database ${notice(HAS_PGBOUNCER, 'pgbouncer')}`,
  async () => {
    await using primary = await Postgres.start(A)
    await using replica = await primary.startReplica(B)
    await using a = await PgBouncer.start(primary)
    await using b = await PgBouncer.start(replica)
    await using full = await PgBouncer.start(primary, 'max_client_conn = 0')
    await using names = await RoleNames.start()
    await names.apply([a, b], { type: 'postgres', ...LOGIN })
    await names.waitFor(a, b)
    const checker = { type: 'POSTGRES', ...LOGIN, database: '' } as const
    const wrong = { ...checker, password: 'wrong' }
    expect(summarize(await runCheck(a.port, wrong, A))).toBe('failed pooler_login')
    expect(summarize(await runCheck(full.port, checker, A))).toBe('failed pooler_full')

    await primary.kill()
    await names.waitFor(undefined, b)
    await eventually(async () => {
      const result = await runCheck(a.port, { ...checker, timeoutMs: 2_000 }, A)
      expect(summarize(result)).toBe('failed pooler_no_server')
    })
    await replica.promote()
    await names.waitFor(b)
  },
)

test.skipIf(!HAS_POSTGRES)(
  `PostgreSQL replicas leave while they are behind ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using a = await Postgres.start(A)
    await using b = await a.startReplica(B)
    await using c = await a.startReplica(C)
    await using names = await RoleNames.start()
    await names.apply([a, b, c], { type: 'postgres', ...LOGIN, ...MAX_LAG })
    await names.waitFor(a, b, c)
    await b.run('select pg_wal_replay_pause()')
    await a.run('create table one ()')
    await waitForStatus(names, b, 'replica', 'replica_lagging')
    await names.waitFor(a, c)
    await b.run('select pg_wal_replay_resume()')
    await names.waitFor(a, b, c)

    await c.run("alter system set primary_conninfo = ''")
    await c.run('select pg_reload_conf()')
    await waitForStatus(names, c, 'replica', 'replica_disconnected')
    await a.kill()
    await eventually(async () => {
      await sleep(100)
      expect((await names.statusOf(a)).errors.slice(0, 3)).toEqual(Array(3).fill('refused'))
    })
    await names.waitFor(undefined, b)
  },
)

test.skipIf(!HAS_REDIS)(
  `Redis replicas leave while they are behind ${notice(HAS_REDIS, 'redis-server')}`,
  async () => {
    await using a = await Redis.start(A)
    await using b = await a.startReplica(B)
    await using names = await RoleNames.start()
    await names.apply([a, b], { type: 'redis', ...MAX_LAG })
    await names.waitFor(a, b)
    await b.run('CLIENT', 'PAUSE', '600000', 'WRITE')
    await a.run('SET', 'key', 'value')
    await waitForStatus(names, b, 'replica', 'replica_lagging')
    await names.waitFor(a)
    await b.run('CLIENT', 'UNPAUSE')
    await names.waitFor(a, b)

    await a.kill()
    await eventually(async () => {
      await sleep(100)
      expect((await names.statusOf(a)).errors.slice(0, 3)).toEqual(Array(3).fill('refused'))
    })
    await names.waitFor(undefined, b)
  },
)

test.skipIf(!HAS_MARIADB)(
  `MariaDB replicas leave while they are behind ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    await using a = await MariaDb.start(A)
    await using b = await a.startReplica(B)
    await using names = await RoleNames.start()
    await names.apply([a, b], { type: 'mysql', ...LOGIN, ...MAX_LAG })
    await names.waitFor(a, b)
    await b.run('stop slave')
    await a.run('create database one')
    await waitForStatus(names, b, 'replica', 'replica_lagging')
    await names.waitFor(a)

    await names.apply([a, b], { type: 'mysql', ...GUIDE_LOGIN, ...MAX_LAG })
    await waitForStatus(names, b, 'replica', 'replica_disconnected')
    await b.run('start slave')
    await names.waitFor(a, b)

    // A stopped channel to another source does not count.
    await b.run("change master 'billing' to master_host = '127.0.0.9'")
    await names.waitForChecks(b, 2)
    expect(await names.resolve('db-read')).toEqual([b.host])
    await b.run('stop slave io_thread')
    await waitForStatus(names, b, 'replica', 'replica_disconnected')
  },
)

test.skipIf(!HAS_GALERA)(
  `the claim of a Galera node without a quorum does not count ${notice(HAS_GALERA, 'galera-4')}`,
  async () => {
    await using a = await MariaDb.start(A)
    await using b = await MariaDb.start(B)
    const seed = await a.restartInGalera('', 'pc.weight=1')
    await b.restartInGalera(seed, 'pc.weight=2')
    await b.run('set global read_only = on')
    await using names = await RoleNames.start()
    await names.apply([a, b], { type: 'mysql', ...LOGIN, ...MAX_LAG })
    await names.waitFor(a, b)
    await a.run("set global wsrep_provider_options = 'gmcast.isolate=1'")
    await waitForStatus(names, a, undefined, 'no_quorum')
    const withoutRoute = (command: string) =>
      runCheck(a.port, { type: 'MYSQL', ...LOGIN, command }, { host: a.host })
    await expect.poll(() => withoutRoute('SELECT 1')).toMatchObject({ error: 'no_quorum' })
    expect(await withoutRoute('select 2')).toMatchObject({ outcome: 'passed' })
    await names.waitFor(undefined, b)
    await b.run('set global read_only = off')
    await names.waitFor(b)
  },
)

const GROUP_MAX_LAG_MS = 3_000

test.skipIf(!HAS_MYSQL)(
  `a Group Replication primary and its current secondaries are returned ${notice(HAS_MYSQL, 'MySQL')}`,
  { timeout: 240_000 },
  async () => {
    await using a = await MysqlGroupNode.start(A.host)
    await using b = await MysqlGroupNode.start(B.host)
    await using c = await MysqlGroupNode.start(C.host)
    await a.join(a)
    await a.run(GroupTraffic.SCHEMA)
    await b.join(a)
    await c.join(a)
    await using names = await RoleNames.start()
    const check = { type: 'mysql', ...GUIDE_LOGIN, ...MAX_LAG, max_lag: `${GROUP_MAX_LAG_MS}ms` }
    await names.apply([a, b, c], check)
    await names.waitFor(a, b, c)
    await using traffic = new GroupTraffic(names, [a, b, c], GROUP_MAX_LAG_MS)
    const checkWithoutGrants = async ({ host, port }: MysqlGroupNode): Promise<string> =>
      summarize(await runCheck(port, { type: 'MYSQL', ...LOGIN, command: 'select 1' }, { host }))

    // After a switchover, the old primary leaves, and cannot catch up at its first attempt.
    await traffic.waitForWrite(a)
    await b.takeOver()
    await names.waitFor(b, a, c)
    await traffic.waitForWrite(b)
    await a.run('stop group_replication')
    await names.waitFor(b, c)
    await a.join(b, 'outdated')
    await waitForStatus(names, a, undefined, 'loading')
    await names.waitForChecks(a, 2)
    // This first login of the account needs the server's RSA key.
    expect(await checkWithoutGrants(a)).toBe('failed no_quorum')
    expect(await checkWithoutGrants(c)).toBe('passed')
    await a.run('stop group_replication')
    await a.join(b)
    await names.waitFor(b, a, c)

    // A secondary falls behind while the group writes below its highest transaction number.
    const unblock = await c.blockWrites()
    await waitForStatus(names, c, 'replica', 'replica_lagging')
    const [{ gtids }] = (await b.run('select @@gtid_executed as gtids')) as [{ gtids: string }]
    expect(gtids).toMatch(/:1-\d+:1\d{6}/)
    await names.waitFor(b, a)
    await names.waitForChecks(c, 2)
    expect(await names.resolve('db-read')).toEqual([a.host])
    await unblock()
    await names.waitFor(b, a, c)

    // That secondary becomes the primary, and is killed.
    await c.takeOver()
    await names.waitFor(c, a, b)
    await traffic.waitForWrite(c)
    await a.run('set global group_replication_member_weight = 90')
    await a.run('set global group_replication_member_expel_timeout = 0')
    await b.run('set global group_replication_member_expel_timeout = 0')
    await c.kill()
    await names.waitFor(a, b)
    await traffic.waitForWrite(a)
    expect(await traffic.stop()).toEqual([])

    await b.kill()
    await waitForStatus(names, a, undefined, 'no_quorum')
    await names.waitFor(undefined)
    const checker = { type: 'MYSQL', ...LOGIN, command: 'select 1' } as const
    expect(await runCheck(a.port, checker, { ...A, reportsRole: true })).toMatchObject({
      outcome: 'passed',
      role: 'primary',
      evidence: { systemId: expect.any(String), position: expect.stringMatching(/^1{8}-.*:1/) },
    })
  },
)
