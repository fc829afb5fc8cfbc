import { expect, test } from 'vitest'
import { GUIDE_LOGIN } from '../../support/databases/guide-account.ts'
import { HAS_MYSQL, MysqlGroupNode } from '../../support/databases/mysql-group.ts'
import { HAS_POSTGRES, Postgres } from '../../support/databases/postgres.ts'
import { notice } from '../../support/databases/process.ts'
import { RoleNames } from '../../support/databases/role-names.ts'

test.skipIf(!HAS_MYSQL)(
  `checks leave room on a MySQL that delays failed logins ${notice(HAS_MYSQL, 'mysql-server')}`,
  async () => {
    await using database = await MysqlGroupNode.start('127.0.0.1')
    // The first three failures are rejected at once, and each later one after five minutes.
    await database.run(`install plugin connection_control soname 'connection_control.so';
      set global connection_control_min_connection_delay = 300000, max_connections = 5`)
    await using names = await RoleNames.start()
    await names.apply([database], { type: 'mysql', timeout: '2s', ...GUIDE_LOGIN })
    await names.waitFor(database)
    await database.run("alter user monitor identified by 'another'")
    // That takes longer than the driver's own timeout for a login.
    await names.waitForChecks(database, 5)
    await names.waitForChecks(database, 5)
    const { errors } = await names.statusOf(database)
    expect(errors[0]).toBe('mysql_1045')
    expect(await names.resolve('db')).toEqual([database.host])

    // MySQL delays the first login with the corrected password too, so no trial can pass.
    const untried = { accept: 'db.nacos' }
    await names.apply([database], { type: 'mysql', ...GUIDE_LOGIN, password: 'another' }, untried)
    await names.waitForChecks(database, 4)
    expect(await names.resolve('db')).toEqual([database.host])

    // Another account finds a free connection, and need not wait for the old logins.
    await names.apply([database], { type: 'mysql', user: 'check', password: 'a check' })
    await expect.poll(async () => (await names.statusOf(database)).errors[0]).toBe('')
  },
)

test.skipIf(!HAS_POSTGRES)(
  `a late rejection by PostgreSQL keeps the primary's name ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using database = await Postgres.start()
    await database.stop()
    await database.start('shared_preload_libraries=auth_delay', 'auth_delay.milliseconds=10000')
    await using names = await RoleNames.start()
    await names.apply([database], { type: 'postgres', timeout: '2s', ...GUIDE_LOGIN })
    await names.waitFor(database)
    await database.run("alter role monitor password 'another'")
    // Until the first rejection arrives, the server looks like one that hangs.
    await names.waitFor(undefined)
    await names.waitFor(database)
    await names.waitForChecks(database, 3)
    const { errors } = await names.statusOf(database)
    expect(errors.slice(0, 3)).toEqual(Array(3).fill('postgres_28P01'))
    expect(await names.resolve('db')).toEqual([database.host])
  },
)
