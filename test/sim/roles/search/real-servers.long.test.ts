import { expect, test } from 'vitest'
import type { HealthCheck, ProbeResult } from '../../../../src/core/health/check.ts'
import { isBeyond } from '../../../../src/core/roles/log-position.ts'
import { runCheck } from '../../../adapters/probes/fixture.ts'
import { GUIDE_LOGIN } from '../../../support/databases/guide-account.ts'
import { HAS_MARIADB, MariaDb } from '../../../support/databases/mariadb.ts'
import { HAS_MYSQL, MysqlGroupNode } from '../../../support/databases/mysql-group.ts'
import { HAS_POSTGRES, Postgres } from '../../../support/databases/postgres.ts'
import { notice } from '../../../support/databases/process.ts'
import { HAS_REDIS, Redis } from '../../../support/databases/redis.ts'
import { eventually } from '../../../support/eventually.ts'
import { addressAt, applyServerEvent, createServers, reportOf, type Site } from './databases.ts'

const ACCOUNTS = [
  { lacksGrants: false, login: GUIDE_LOGIN },
  { lacksGrants: true, login: { user: 'check', password: 'a check' } },
]

/** Keeps what the rules read, with sources as indexes and lineages in the order of appearance. */
function normalize(
  result: ProbeResult,
  addresses: readonly (readonly unknown[])[],
  lineages: Map<string, number>,
): unknown {
  const { outcome, error, role, isReplicating, source, lineage, detachedUptimeMs } = result
  return {
    outcome,
    error,
    role,
    isReplicating,
    isApplying: result.isApplying,
    hasPosition: outcome === 'passed' && result.replication?.position !== undefined,
    source: source && addresses.findIndex((names) => names.includes(source)),
    lineage: lineage && lineages.getOrInsert(lineage, lineages.size),
    hasUptime: detachedUptimeMs !== undefined,
  }
}

/** Returns a function that applies an event to the model, and expects real servers to agree. */
function compareWithModel(site: Site, checker: HealthCheck['checker']) {
  const servers = createServers(2)
  const realLineages = new Map<string, number>()
  const modelLineages = new Map<string, number>()
  let now = 1
  return async (event: string, ...real: readonly { readonly port: number }[]): Promise<void> => {
    applyServerEvent(site.product, servers, event, { now: ++now, newHistory: 2 })
    const addresses = await Promise.all(
      real.map(async ({ port }) => {
        const { evidence } = await runCheck(port, checker, { reportsRole: true })
        return [`127.0.0.1:${port}`, evidence?.systemId]
      }),
    )
    for (const [i, { port }] of real.entries()) {
      const expected = normalize(
        reportOf(site, servers, i, 0),
        [0, 1].map((n) => [addressAt(n)]),
        modelLineages,
      )
      await eventually(async () => {
        const result = await runCheck(port, checker, { reportsRole: true })
        expect(normalize(result, addresses, realLineages), `after ${event}`).toEqual(expected)
      })
    }
  }
}

test.skipIf(!HAS_POSTGRES).each(ACCOUNTS)(
  `PostgreSQL reports to $login.user what the model does ${notice(HAS_POSTGRES, 'postgresql')}`,
  async ({ lacksGrants, login }) => {
    const checker = { type: 'POSTGRES', ...login, database: '' } as const
    const expectAfter = compareWithModel({ product: 'postgres', lacksGrants }, checker)
    await using a = await Postgres.start()
    await using b = await a.startReplica()
    await a.run('create table early ()')
    await expectAfter('B follows A', a, b)
    await b.run('select pg_wal_replay_pause()')
    await expectAfter('B pauses', a, b)
    await a.stop()
    await expectAfter('A stops', a, b)
    await b.promote()
    await expectAfter('B promotes', a, b)
    await a.start()
    await expectAfter('A starts', a, b)
    await a.run('create table lost ()')
    await expectAfter('A writes', a, b)
    await a.attach(b.asSource)
    await expectAfter('A attaches B', a, b)
    await a.follow(b)
    await a.promote()
    await expectAfter('A copies B', a, b)
    await using empty = await Postgres.start()
    await expectAfter('B empties', a, empty)
  },
)

test.skipIf(!HAS_MARIADB)(
  `MariaDB reports what the model does ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    const expectAfter = compareWithModel(
      { product: 'mysql' },
      { type: 'MYSQL', ...GUIDE_LOGIN, command: 'select 1' },
    )
    await using a = await MariaDb.start()
    await using b = await MariaDb.start()
    await expectAfter('B empties', a, b)
    await b.follow(a)
    await expectAfter('B follows A', a, b)
    await b.run('stop slave sql_thread')
    await expectAfter('B pauses', a, b)
    await b.promote()
    await expectAfter('B copies A', a, b)
    await b.follow(a)
    await expectAfter('B follows A', a, b)
    await a.kill()
    await expectAfter('A stops', a, b)
    await b.promote()
    await expectAfter('B promotes', a, b)
    await a.start('--read-only')
    await expectAfter('A starts', a, b)
  },
)

test.skipIf(!HAS_MYSQL)(
  `MySQL reports what the model does ${notice(HAS_MYSQL, 'mysql-server')}`,
  async () => {
    await using a = await MysqlGroupNode.start('127.0.0.1')
    await using b = await MysqlGroupNode.start('127.0.0.1')
    const comparisons = ACCOUNTS.map(({ lacksGrants, login }) => {
      return compareWithModel(
        { product: 'mysql', lacksGrants },
        { type: 'MYSQL', ...login, command: 'select 1' },
      )
    })
    const expectAfter = (event: string) => Promise.all(comparisons.map((each) => each(event, a, b)))
    await b.follow(a)
    await expectAfter('B follows A')
    await b.run('stop replica sql_thread')
    await expectAfter('B pauses')
    await b.promote()
    await expectAfter('B promotes')
    await a.run('create database twice')
    await expectAfter('A writes')
    await a.run('set global read_only = on')
    await expectAfter('A demotes')
    await b.run('create database twice')
    await a.follow(b)
    await expectAfter('A attaches B')
    await b.kill()
    await expectAfter('B stops')
  },
)

test.skipIf(!HAS_REDIS)(
  `Redis reports what the model does ${notice(HAS_REDIS, 'redis-server')}`,
  async () => {
    const expectAfter = compareWithModel({ product: 'redis' }, { type: 'REDIS', ...GUIDE_LOGIN })
    await using a = await Redis.start()
    await using b = await Redis.start()
    await expectAfter('B empties', a, b)
    await b.follow(a)
    await expectAfter('B follows A', a, b)
    await a.kill()
    await expectAfter('A stops', a, b)
    await b.promote()
    await expectAfter('B promotes', a, b)
    await a.start()
    await expectAfter('A starts', a, b)
    await a.follow(b)
    await a.promote()
    await expectAfter('A copies B', a, b)
  },
)

interface MergingServer extends AsyncDisposable {
  readonly port: number
  run(sql: string): Promise<unknown>
  follow(source: this): Promise<void>
}

/** Returns whether A has a write that B lacks, and the reverse. */
function compareWrites([a, b]: readonly ProbeResult[]): readonly boolean[] {
  const [ofA = {}, ofB = {}] = [a?.lastWrites, b?.lastWrites]
  return [isBeyond(ofA, ofB), isBeyond(ofB, ofA)]
}

/**
 * Lets a promoted server resume its old replication. Each write creates a schema, so the servers'
 * own lists of schemas judge both the model and what checks read.
 */
async function expectMerging<Server extends MergingServer>(
  a: Server,
  b: Server,
  prepareResumption = 'do 1',
): Promise<void> {
  const site = { product: 'mysql' } as const
  const checker = { type: 'MYSQL', ...GUIDE_LOGIN, command: 'select 1' } as const
  const servers = createServers(2)
  let now = 1
  const listSchemas = async (server: Server): Promise<ReadonlySet<string>> => {
    const rows = (await server.run('show schemas')) as readonly { Database: string }[]
    return new Set(rows.map(({ Database }) => Database))
  }
  const expectAfter = async (event: string, expected: readonly boolean[]): Promise<void> => {
    applyServerEvent('mysql', servers, event, { now: ++now, newHistory: 2 })
    expect(compareWrites([0, 1].map((i) => reportOf(site, servers, i, now)))).toEqual(expected)
    await eventually(async () => {
      const [ofA, ofB] = [await listSchemas(a), await listSchemas(b)]
      expect([!ofA.isSubsetOf(ofB), !ofB.isSubsetOf(ofA)], `data after ${event}`).toEqual(expected)
      const checks = [a, b].map(({ port }) => runCheck(port, checker, { reportsRole: true }))
      expect(compareWrites(await Promise.all(checks)), `checks after ${event}`).toEqual(expected)
    })
  }
  await b.follow(a)
  await a.run('create schema early')
  await expectAfter('A writes', [false, false])
  await b.run('stop replica; set global read_only = off')
  await expectAfter('B promotes', [false, false])
  await b.run('create schema of_b')
  await expectAfter('B writes', [false, true])
  // A's sequence number overtakes B's, so MariaDB's positions alone would hide B's write.
  await a.run('create schema of_a_1; create schema of_a_2; create schema of_a_3')
  await expectAfter('A writes', [true, true])
  await b.run(`${prepareResumption}; set global read_only = on; start replica`)
  await expectAfter('B follows A', [false, true])
}

test.skipIf(!HAS_MYSQL)(
  `MySQL merges as the model does ${notice(HAS_MYSQL, 'mysql-server')}`,
  async () => {
    await using a = await MysqlGroupNode.start('127.0.0.1')
    await using b = await MysqlGroupNode.start('127.0.0.1')
    await expectMerging(a, b)
  },
)

test.skipIf(!HAS_MARIADB)(
  `MariaDB merges as the model does ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    await using a = await MariaDb.start()
    await using b = await MariaDb.start()
    await expectMerging(a, b, 'change master to master_use_gtid = slave_pos')
  },
)
