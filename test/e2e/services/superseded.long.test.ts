import { chmodSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { GUIDE_LOGIN } from '../../support/databases/guide-account.ts'
import { HAS_MARIADB, MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_MYSQL, MysqlGroupNode } from '../../support/databases/mysql-group.ts'
import { HAS_POSTGRES, Postgres } from '../../support/databases/postgres.ts'
import { notice } from '../../support/databases/process.ts'
import { RoleNames } from '../../support/databases/role-names.ts'
import { eventually } from '../../support/eventually.ts'

const A = '127.0.0.21'
const B = '127.0.0.22'
const WRITE = 'insert into shop.t values (1)'
const SCHEMA = 'create schema shop; create table shop.t (v int)'

interface Database {
  readonly host: string
  readonly port: number
  run(sql: string): Promise<unknown>
  promote(): Promise<void>
}

/** Two Cairns that watch the same servers, with the guide's account and without grants. */
async function watch(type: string, servers: readonly Database[]) {
  const stack = new AsyncDisposableStack()
  const granted = stack.use(await RoleNames.start())
  const bare = stack.use(await RoleNames.start())
  await granted.apply(servers, { type, timeout: '5s', ...GUIDE_LOGIN })
  await bare.apply(servers, { type, timeout: '5s', user: 'check', password: 'a check' })
  const waitFor = async (
    primary: Database | undefined,
    ...replicas: readonly Database[]
  ): Promise<void> => {
    for (const names of [granted, bare]) await names.waitFor(primary, ...replicas)
  }
  /** Waits until both say why the former primary stays out, and then reads the replicas' name. */
  const readAfter = async (obstacles: string): Promise<readonly string[]> => {
    for (const names of [granted, bare]) await names.waitForProblem(new RegExp(`"(${obstacles})"`))
    return [...(await granted.resolve('db-read')), ...(await bare.resolve('db-read'))]
  }
  return Object.assign(stack, { granted, bare, waitFor, readAfter })
}

/** Keeps a primary busy until `wait` has ended. */
async function whileWriting(primary: Database, wait: Promise<unknown>, sql = WRITE): Promise<void> {
  const ended = new AbortController()
  const write = async (): Promise<void> => {
    while (!ended.signal.aborted) await primary.run(sql)
  }
  await Promise.all([wait.finally(() => ended.abort()), write()])
}

function sourceAt({ host, port }: Database): string {
  return `master_host = '${host}', master_port = ${port},
    master_user = 'replica', master_password = 'a replica'`
}

/** Promotes a MySQL or MariaDB replica once it has all the changes of its primary. */
async function switchOver(from: Database, to: Database, marker: string): Promise<void> {
  await from.run(`create schema ${marker}; set global read_only = on`)
  await eventually(() => to.run(`use ${marker}`))
  await to.promote()
}

test.skipIf(!HAS_POSTGRES)(
  `a former PostgreSQL primary returns only if it follows ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using a = await Postgres.start({ host: A })
    await a.run(SCHEMA)
    await using b = await a.startReplica({ host: B })
    await using names = await watch('postgres', [a, b])
    await names.waitFor(a, b)
    await b.stop()
    await a.run(WRITE)
    await a.kill()
    await b.start()
    await b.promote()
    await names.waitFor(b)
    await a.attach(b.asSource)
    expect(await names.readAfter('diverged|detached|behind')).toEqual([])
    await whileWriting(b, names.readAfter('detached|behind'))
    await names.waitFor(b)

    // Streaming from an idle primary, and then from a busy one.
    await a.follow(b)
    await names.waitFor(b, a)
    await b.stop()
    await a.promote()
    await names.waitFor(a)
    await whileWriting(
      a,
      b.attach(a.asSource).then(() => names.waitFor(a, b)),
    )

    // Restoring from an archive.
    using archive = mkdtempDisposableSync(join(tmpdir(), 'cairn-archive-'))
    chmodSync(archive.path, 0o777)
    await a.stop()
    await b.stop()
    await b.start('archive_mode=on', `archive_command=cp %p ${archive.path}/%f`)
    await b.promote()
    await names.waitFor(b)
    await a.attach(`restore_command=cp ${archive.path}/%f %p`)
    await whileWriting(b, names.waitFor(b, a), `${WRITE}; select pg_switch_wal(), pg_sleep(1)`)
    await b.stop()
    await a.promote()
    await names.waitFor(a)
  },
)

test.skipIf(!HAS_MARIADB)(
  `a former MariaDB primary returns only if it follows ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    await using a = await MariaDb.start({ host: A })
    await using b = await a.startReplica({ host: B })
    await a.run(SCHEMA)
    await using names = await watch('mysql', [a, b])
    await names.waitFor(a, b)
    await switchOver(a, b, 'one')
    await names.waitFor(b)
    expect(await names.readAfter('detached')).toEqual([])
    await a.follow(b)
    await names.waitFor(b, a)

    // By file and offset.
    await switchOver(b, a, 'two')
    await names.waitFor(a)
    const [log] = (await a.run('show master status')) as [{ File: string; Position: number }]
    await b.run(`change master to ${sourceAt(a)}, master_use_gtid = no,
    master_log_file = '${log.File}', master_log_pos = ${log.Position}; start slave io_thread`)
    expect(await names.readAfter('applier_stopped|detached')).toEqual([])
    await b.run('start slave')
    await names.waitFor(a, b)

    // By a named connection, whose status needs the grant.
    await switchOver(a, b, 'three')
    await names.waitFor(b)
    await b.run(WRITE)
    await a.run(
      `change master 'b' to ${sourceAt(b)}, master_use_gtid = current_pos; start slave 'b'`,
    )
    await whileWriting(b, names.waitFor(b, a))
    await switchOver(b, a, 'four')
    await names.waitFor(a)
  },
)

test.skipIf(!HAS_MYSQL)(
  `a former MySQL primary returns only if it follows ${notice(HAS_MYSQL, 'mysql-server')}`,
  async () => {
    await using a = await MysqlGroupNode.start(A)
    await using b = await MysqlGroupNode.start(B)
    await b.follow(a)
    await a.run(SCHEMA)
    await using names = await watch('mysql', [a, b])
    await names.waitFor(a, b)

    // Without a status, equal positions admit the server until it misses a change.
    await switchOver(a, b, 'one')
    await names.granted.waitFor(b)
    await names.bare.waitFor(b, a)
    await b.run(WRITE)
    // The status sees the missed change up to one interval before the name does.
    await expect.poll(() => names.readAfter('detached|behind')).toEqual([])
    await a.follow(b)
    await names.waitFor(b, a)

    // An errant transaction stops the applier, and is harmless once it is undone.
    await switchOver(b, a, 'two')
    await b.run('create schema twice')
    await a.run('create schema twice')
    await b.follow(a, 'named')
    await expect.poll(() => names.readAfter('applier_stopped|diverged')).toEqual([])
    await b.run("drop schema twice; start replica for channel 'named'")
    await whileWriting(a, names.waitFor(a, b))

    // Without GTIDs, only the grants show replication.
    await switchOver(a, b, 'three')
    for (const mode of ['on_permissive', 'off_permissive', 'off']) {
      for (const server of [a, b]) await server.run(`set global gtid_mode = ${mode}`)
    }
    await names.bare.waitForProblem(/replication_applier_status/)
    await names.granted.waitFor(b)
    await b.run('reset binary logs and gtids')
    await a.run(`change replication source to source_host = '${B}', source_port = ${b.port},
    source_user = 'copy', source_password = 'a', source_auto_position = 0, source_ssl = 0,
    get_source_public_key = 1; start replica`)
    await names.waitFor(b, a)
    await switchOver(b, a, 'four')
    await names.granted.waitFor(a)
  },
)

test.skipIf(!HAS_MARIADB)(
  `MariaDB hands back the name only with the data ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    await using a = await MariaDb.start({ host: A })
    await using b = await a.startReplica({ host: B })
    await a.run(SCHEMA)
    await eventually(() => b.run('select * from shop.t'))
    await using names = await watch('mysql', [a, b])
    await names.waitFor(a, b)
    const failOverAndRestart = async (sql: string): Promise<void> => {
      await a.kill()
      await b.run('stop slave; change master to master_use_gtid = slave_pos')
      await b.run('set global read_only = off')
      await names.waitFor(b)
      await b.run(sql)
      await a.start()
      await b.stop()
      // The server resumes its replication from A.
      await b.start('--read-only')
    }
    await failOverAndRestart('do 1')
    await names.waitFor(a, b)

    await failOverAndRestart(WRITE)
    await names.waitFor(undefined, b)
    for (const each of [names.granted, names.bare]) {
      await each.waitForChecks(b, 3)
      expect(await each.resolve('db')).toEqual([])
    }

    const [ofA, ofB] = [`${A}:${a.port}`, `${B}:${b.port}`]
    const loss = `${ofA} lacks transactions of ${ofB}`
    await names.granted.waitForProblem(/superseded_lacks_writes/)
    expect(await names.granted.run('why', 'db', '-o', 'table')).toContain(loss)
    const evidence = await names.granted.run('primary', 'db')
    expect(evidence).toContain(loss)
    expect(evidence).toContain(`To return to ${ofB}, stop its replication and make it writable`)
    expect(await names.bare.run('primary', 'db', ofA)).toContain(`warning: ${loss}`)
    // The advice works for the Cairn whose operator has not named A.
    await b.promote()
    await names.granted.waitFor(b)
  },
)

test.skipIf(!HAS_POSTGRES)(
  `a switchback works if replication uses a host name ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using a = await Postgres.start()
    await using b = await a.startReplica({ host: B })
    await using names = await watch('postgres', [a, b])
    await names.waitFor(a, b)
    await a.stop()
    await b.promote()
    await names.waitFor(b)
    await b.stop()
    await a.start()
    await b.follow(a, 'localhost')
    await names.waitFor(a, b)
  },
)
