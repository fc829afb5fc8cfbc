import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { HAS_MARIADB, MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_POSTGRES, Postgres } from '../../support/databases/postgres.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { eventually } from '../../support/eventually.ts'
import { runCheck, summarize } from './fixture.ts'

const IS_PRIMARY = "SHOW GLOBAL VARIABLES WHERE variable_name='read_only'"
const LOGIN = { user: 'check', password: 'a check' }
const NO_LOGIN = { user: '', password: '' }

function notice(isInstalled: boolean, name: string): string {
  return isInstalled ? '' : `(skipped: no ${name})`
}

async function checkPostgres(port: number, options: Partial<Checker<'POSTGRES'>> = {}) {
  return summarize(await runCheck(port, { type: 'POSTGRES', ...LOGIN, database: '', ...options }))
}

async function checkRedis(
  port: number,
  options: Partial<Checker<'REDIS'>> = {},
  reportsRole = true,
) {
  return summarize(
    await runCheck(port, { type: 'REDIS', ...NO_LOGIN, ...options }, { reportsRole }),
  )
}

async function checkMysql(port: number, command: string, reportsRole = false, login = LOGIN) {
  return summarize(await runCheck(port, { type: 'MYSQL', ...login, command }, { reportsRole }))
}

test.skipIf(!HAS_POSTGRES)(
  `checks follow the roles of PostgreSQL ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using primary = await Postgres.start()
    await primary.run(`create user cleartext password 'a check'`)
    await using replica = await primary.startReplica()
    expect(await checkPostgres(primary.port)).toBe('passed primary')
    expect(await checkPostgres(replica.port)).toBe('passed replica')
    expect(await checkPostgres(primary.port, NO_LOGIN)).toBe('passed')
    expect(await checkPostgres(primary.port, { tls: true })).toBe('failed tls_unavailable')
    expect(await checkPostgres(primary.port, { user: 'cleartext' })).toBe(
      'failed cleartext_password',
    )
    expect(await checkPostgres(primary.port, { database: 'none' })).toBe(
      'failed postgres_3D000 login',
    )
    await eventually(() => expect(primary.log).toContain('database "none" does not exist'))
    expect(primary.log.split('ready to accept connections\n')[1]).toMatch(
      /^(?:.*(?:checkpoint|"none").*\n)+$/,
    )
    expect(await checkPostgres(primary.port, { password: 'wrong' })).toBe(
      'failed postgres_28P01 login',
    )
    await primary.kill()
    expect(await checkPostgres(primary.port)).toBe('failed refused')
    await replica.promote()
    expect(await checkPostgres(replica.port)).toBe('passed primary')

    const ca = readFileSync(await replica.restartWithTls(), 'utf8')
    expect(await checkPostgres(replica.port, { user: 'cleartext' })).toBe('passed primary')
    expect(await checkPostgres(replica.port, { tls: true, ca })).toBe('passed primary')
    expect(await checkPostgres(replica.port, NO_LOGIN)).toBe('passed')
    await replica.run('do $$ begin raise log $m$end of checks$m$; end $$')
    await eventually(() => expect(replica.log).toContain('end of checks'))
    expect(replica.log).toMatch(/ready to accept connections\n.*end of checks/)
    expect(await checkPostgres(replica.port, { tls: true, verify: true })).toBe(
      'failed certificate_untrusted',
    )
  },
)

test.skipIf(!HAS_REDIS)(
  `checks follow the roles of Redis ${notice(HAS_REDIS, 'redis-server')}`,
  async () => {
    await using primary = await Redis.start()
    await using replica = await primary.startReplica()
    expect(await checkRedis(primary.port)).toBe('passed primary')
    expect(await checkRedis(replica.port)).toBe('passed replica')
    const login = { user: 'check', password: 'ü "a"\r\nSHUTDOWN' }
    await primary.run('ACL', 'SETUSER', 'check', 'on', `>${login.password}`, '+ping')
    expect(await checkRedis(primary.port, login, false)).toBe('passed')
    expect(await checkRedis(primary.port, login)).toBe('failed no_permission login')
    await primary.run('ACL', 'SETUSER', 'check', '+role')
    await primary.run('CONFIG', 'SET', 'requirepass', 'secret')
    expect(await checkRedis(primary.port, login)).toBe('passed primary')
    expect(await checkRedis(primary.port, { password: 'secret' })).toBe('passed primary')
    expect(await checkRedis(primary.port, { password: 'wrong' })).toBe(
      'failed authentication login',
    )
    expect(await checkRedis(primary.port)).toBe('failed authentication login')
    await primary.kill()
    await eventually(async () => {
      expect(await checkRedis(replica.port)).toBe('failed replica_disconnected replica')
    })
    await replica.promote()
    expect(await checkRedis(replica.port)).toBe('passed primary')

    const tlsPort = await replica.restartWithTls()
    expect(await checkRedis(tlsPort, { tls: true })).toBe('passed primary')
    await replica.run('PING')
    expect(replica.log).toMatch(/Ready to accept connections.*\n$/)
  },
)

test.skipIf(!HAS_MARIADB)(
  `checks follow the roles of MariaDB ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    await using primary = await MariaDb.start()
    await using database = await primary.startReplica()
    const { port } = database
    await primary.run('create database replicated')
    await eventually(() => database.run('use replicated'))
    expect(await checkMysql(primary.port, IS_PRIMARY)).toBe('passed primary')
    expect(await checkMysql(primary.port, 'select 1', true)).toBe('passed primary')
    expect(await checkMysql(port, IS_PRIMARY)).toBe('failed read_only replica')
    expect(await checkMysql(port, 'select 1')).toBe('passed')
    expect(await checkMysql(port, 'select 1', true)).toBe('passed replica')
    expect(await checkMysql(port, 'select', true)).toBe('failed mysql_1064 replica')
    await database.promote()
    expect(await checkMysql(port, 'select 1', true)).toBe('passed primary')
    await expectNoAbortedConnections(database)
    const wrong = { ...LOGIN, password: 'wrong' }
    expect(await checkMysql(port, 'select 1', false, wrong)).toBe('failed mysql_1045 login')
    // An oversized result is not read completely.
    expect(await checkMysql(port, "select repeat('x', 5000000)")).toBe('failed too_long')
    await database.stop()
    expect(await checkMysql(port, IS_PRIMARY)).toBe('failed refused')

    await database.startWithTls()
    expect(await checkMysql(port, IS_PRIMARY)).toBe('passed primary')
    await expectNoAbortedConnections(database)
    expect(await checkMysql(port, 'select 1', false, wrong)).toBe('failed mysql_1045 login')
    expect(await checkMysql(port, "select repeat('x', 5000000)")).toBe('failed too_long')
  },
)

/** MariaDB logs aborted connections, and counts aborted logins towards `max_connect_errors`. */
async function expectNoAbortedConnections(database: MariaDb): Promise<void> {
  const open = "select id from information_schema.processlist where user = 'check'"
  await eventually(async () => expect(await database.run(open)).toEqual([]))
  const aborted = "show global status where variable_name like 'Aborted%' and value > 0"
  expect(await database.run(aborted)).toEqual([])
}
