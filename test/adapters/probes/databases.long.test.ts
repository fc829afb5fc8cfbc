import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { expect, test } from 'vitest'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { HAS_MARIADB, MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_POSTGRES, Postgres } from '../../support/databases/postgres.ts'
import { notice } from '../../support/databases/process.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { eventually } from '../../support/eventually.ts'
import { runCheck, summarize } from './fixture.ts'

const IS_PRIMARY = "SHOW GLOBAL VARIABLES WHERE variable_name='read_only'"
const LOGIN = { user: 'check', password: 'a check' }
const NO_LOGIN = { user: '', password: '' }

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
    await replica.run("create user plain password 'a check'")
    expect(await checkPostgres(replica.port, { user: 'plain' })).toBe('passed primary')
    expect(await checkPostgres(replica.port, { user: 'plain', tls: true })).toBe(
      'failed postgres_28000 login',
    )
  },
)

test.skipIf(!HAS_POSTGRES)(
  `PostgreSQL shows its history, limits and fences ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using primary = await Postgres.start()
    await using replica = await primary.startReplica()
    const checker = { type: 'POSTGRES', ...LOGIN, database: '' } as const
    const check = ({ port }: Postgres) => runCheck(port, checker, { reportsRole: true })
    const evidenceOf = (server: Postgres) =>
      eventually(async () => {
        const { evidence = {} } = await check(server)
        expect(evidence.position).toMatch(/^0\/[\dA-F]+$/)
        expect(evidence.systemId).toMatch(/^\d+$/)
        return `${evidence.systemId} ${evidence.timeline}`
      })
    const first = await evidenceOf(primary)
    expect(await evidenceOf(replica)).toBe(first)
    await replica.promote()
    expect(await evidenceOf(replica)).toBe(first.replace(/ 1$/, ' 2'))

    await primary.run('alter user "check" set default_transaction_read_only = on')
    await primary.run('revoke all on function pg_control_system from public')
    expect(summarize(await check(primary))).toBe('passed primary')
    expect(await checkPostgres(primary.port, { database: 'template0' })).toBe(
      'failed postgres_55000 login',
    )
    await primary.run('revoke connect on database template1 from public')
    expect(await checkPostgres(primary.port, { database: 'template1' })).toBe(
      'failed postgres_42501 login',
    )
    await primary.run('revoke all on function pg_is_in_recovery from public')
    expect(summarize(await check(primary))).toBe('failed postgres_42501 login')
    await primary.run('alter user "check" connection limit 0')
    expect(summarize(await check(primary))).toBe('failed postgres_53300 connections')
    await replica.run('alter system set default_transaction_read_only = on')
    await replica.run('select pg_reload_conf()')
    await eventually(async () => expect(summarize(await check(replica))).toBe('failed read_only'))
  },
)

test.skipIf(!HAS_REDIS)(
  `checks follow the roles of Redis ${notice(HAS_REDIS, 'redis-server')}`,
  async () => {
    await using primary = await Redis.start()
    await using replica = await primary.startReplica()
    expect(await checkRedis(primary.port)).toBe('passed primary')
    expect(await checkRedis(replica.port)).toBe('passed replica')
    await eventually(async () => {
      const result = await runCheck(
        primary.port,
        { type: 'REDIS', ...NO_LOGIN },
        { reportsRole: true },
      )
      expect(result.evidence?.systemId).toMatch(/^[\da-f]{40}$/)
    })
    await replica.run('CONFIG', 'SET', 'maxclients', '1')
    for (const options of [{}, { password: 'any' }]) {
      // The connection to the primary is the one client.
      expect(await checkRedis(replica.port, options)).toBe(
        'failed too_many_connections connections',
      )
    }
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
    const checker = { type: 'MYSQL', ...LOGIN, command: 'select 1' } as const
    const readUptime = async (): Promise<number | undefined> =>
      (await runCheck(port, checker, { reportsRole: true })).detachedUptimeMs
    expect(await readUptime()).toBeUndefined()
    await database.run('stop slave')
    expect(await readUptime()).toBeGreaterThanOrEqual(0)
    await database.promote()
    expect(await checkMysql(port, 'select 1', true)).toBe('passed primary')
    await expectNoAbortedConnections(database)
    const wrong = { ...LOGIN, password: 'wrong' }
    expect(await checkMysql(port, 'select 1', false, wrong)).toBe('failed mysql_1045 login')
    await primary.run(`install soname 'auth_ed25519';
      create user curve identified via ed25519 using password('a check');
      create user limited identified by 'a check' with max_user_connections -1`)
    expect(await checkMysql(primary.port, 'select 1', true, { ...LOGIN, user: 'curve' })).toBe(
      'failed login_method login',
    )
    expect(await checkMysql(primary.port, 'select 1', true, { ...LOGIN, user: 'limited' })).toBe(
      'failed mysql_1226 connections',
    )
    await primary.run("uninstall soname 'auth_ed25519'")
    expect(await checkMysql(primary.port, 'select 1', true, { ...LOGIN, user: 'curve' })).toBe(
      'failed mysql_1524 login',
    )
    await primary.run("set global init_connect = 'select 1 from mysql.user'")
    expect(await checkMysql(primary.port, 'select 1', true)).toBe('failed mysql_1184 login')
    await primary.run('set global max_connections = 10')
    // Connections that never log in fill the server, which then sends an error as its greeting.
    const idle = Array.from({ length: 12 }, () => connect(primary.port, primary.host))
    await Promise.all(idle.map((socket) => once(socket, 'data')))
    expect(await checkMysql(primary.port, 'select 1')).toBe('failed mysql_1040 connections')
    for (const socket of idle) socket.destroy()
    expect(await checkMysql(port, 'use mysql')).toBe('failed mysql_1044')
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
