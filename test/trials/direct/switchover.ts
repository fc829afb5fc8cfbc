// `switchover.ts CAIRN [WORD…]`, as root: follows "Switch over as planned" of the failover guide,
// back and forth, while connection pools write. Each WORD selects databases by name. See README.md.
import assert from 'node:assert/strict'
import { lookup } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { GUIDE_LOGIN } from '../../support/databases/guide-account.ts'
import { MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_MYSQL, MYSQL_PREFIX, MysqlGroupNode } from '../../support/databases/mysql-group.ts'
import { Postgres } from '../../support/databases/postgres.ts'
import { Redis } from '../../support/databases/redis.ts'
import { eventually } from '../../support/eventually.ts'
import { fetchPackages, printRow, recordFailure, selectByName } from '../nacos/client.ts'
import { shell } from '../nacos/clients/list.ts'
import { CLASS_PATH, JAVA, PROGRAMS, PYTHON, type Caller } from './programs.ts'
import { hasFailed, Site } from './site.ts'

const GUIDE = new URL('../../../docs/services/database-failover.md', import.meta.url)
const SWITCHOVERS = 4
/** The time from the promotion to the next successful write that the guide promises. */
const RECOVERY_MAX_MS = 5_000
/** How long the pools must then go on writing. Each of their connections is used in this time. */
const WATCH_MS = 5_000
/** The test databases admit only clients on loopback, so the pools run on Cairn's host. */
const HOSTS = ['127.0.1.1', '127.0.1.2'] as const

interface Server extends AsyncDisposable {
  readonly host: string
  readonly port: number
}

/** A database, and the steps 2 to 4 of the guide for it. */
interface Database<Node extends Server = Server> {
  /** The name in the guide's table. */
  readonly name: string
  readonly checkType: string
  /** Starts a primary and its replica, on one port of `HOSTS`. */
  start(): Promise<readonly [Node, Node]>
  pools(dnsName: string, port: number): readonly Caller[]
  stopWritesAndEndSessions(primary: Node): Promise<void>
  catchUpAndPromote(replica: Node, primary: Node): Promise<void>
  follow(oldPrimary: Node, newPrimary: Node): Promise<void>
}

/** Returns the first command in each cell of a database's row in the guide's table. */
function readSteps(database: string): {
  readonly stopWrites: string
  readonly endSessions: string
} {
  const [, section = ''] = readFileSync(GUIDE, 'utf8').split('## Switch over as planned')
  const row = section.split('\n').find((line) => line.startsWith(`| ${database} |`))
  const [stopWrites, endSessions] = row?.split(' | ').slice(1) ?? []
  assert.ok(stopWrites && endSessions, `the guide has no steps for ${database}`)
  return {
    stopWrites: stopWrites.split('`')[1] ?? '',
    endSessions: endSessions.split('`')[1] ?? '',
  }
}

function pythonPool(library: string, dnsName: string, port: number): Caller {
  const command = [...PYTHON, `${PROGRAMS}/writer.py`, library, dnsName, `${port}`]
  return { name: library, command }
}

function jdbcPool(dnsName: string, url: string, addressQuery: string): Caller {
  // The guide has the user put these settings into the JVM's own `java.security`.
  const settings = readFileSync(GUIDE, 'utf8').match(/networkaddress\.[\w.]+=\d+/g) ?? []
  const folder = site.saveFile('jvm', 'java.security', settings.join('\n'))
  const security = `-Djava.security.properties=${folder}/java.security`
  const program = [...JAVA, security, ...CLASS_PATH, `${PROGRAMS}/JdbcWriter.java`]
  return { name: 'HikariCP', command: [...program, dnsName, url, addressQuery] }
}

const POSTGRES: Database<Postgres> = {
  name: 'PostgreSQL',
  checkType: 'postgres',
  async start() {
    const primary = await Postgres.start({ host: HOSTS[0] })
    await primary.run(`create role app login password 'secret';
      create table writes (n int); grant insert on writes to app`)
    return [primary, await primary.startReplica({ host: HOSTS[1], port: primary.port })]
  },
  pools: (name, port) => [
    pythonPool('psycopg', name, port),
    jdbcPool(name, `jdbc:postgresql://${name}:${port}/postgres`, 'select host(inet_server_addr())'),
  ],
  // This is the mode `fast`, in which the server sends the rest of its log before it exits.
  stopWritesAndEndSessions: (primary) => primary.stop(),
  catchUpAndPromote: (replica) => replica.promote(),
  follow: (oldPrimary, newPrimary) => oldPrimary.follow(newPrimary),
}

const MYSQL_SCHEMA = `create user app identified by 'secret';
  create database app; create table app.writes (n int); grant insert on app.writes to app`

const MARIADB: Database<MariaDb> = {
  name: 'MariaDB',
  checkType: 'mysql',
  async start() {
    const primary = await MariaDb.start({ host: HOSTS[0] })
    const replica = await primary.startReplica({ host: HOSTS[1], port: primary.port })
    await primary.run(MYSQL_SCHEMA)
    return [primary, replica]
  },
  pools: (name, port) => [
    // The test servers have no TLS.
    jdbcPool(name, `jdbc:mariadb://${name}:${port}/app?sslMode=disable`, 'select @@bind_address'),
  ],
  async stopWritesAndEndSessions(primary) {
    for (const statement of Object.values(readSteps('MariaDB'))) await primary.run(statement)
  },
  async catchUpAndPromote(replica, primary) {
    const [{ gtid }] = (await primary.run('select @@gtid_binlog_pos as gtid')) as [{ gtid: string }]
    await replica.run(`select master_gtid_wait('${gtid}', 60)`)
    await replica.promote()
  },
  follow: (oldPrimary, newPrimary) => oldPrimary.follow(newPrimary),
}

const MYSQL: Database<MysqlGroupNode> = {
  name: 'MySQL',
  checkType: 'mysql',
  async start() {
    const primary = await MysqlGroupNode.start(HOSTS[0])
    const replica = await MysqlGroupNode.start(HOSTS[1], primary.port)
    await replica.follow(primary)
    await primary.run(MYSQL_SCHEMA)
    return [primary, replica]
  },
  pools(name, port) {
    // The test servers have no TLS, without which the driver needs the server's public key.
    const url = `jdbc:mysql://${name}:${port}/app?allowPublicKeyRetrieval=true`
    return [jdbcPool(name, url, 'select @@bind_address')]
  },
  async stopWritesAndEndSessions(primary) {
    for (const statement of Object.values(readSteps('MySQL'))) await primary.run(statement)
  },
  async catchUpAndPromote(replica, primary) {
    const [{ gtid }] = (await primary.run('select @@gtid_executed as gtid')) as [{ gtid: string }]
    await replica.run(`select wait_for_executed_gtid_set('${gtid}', 60)`)
    await replica.promote()
  },
  follow: (oldPrimary, newPrimary) => oldPrimary.follow(newPrimary),
}

const REDIS: Database<Redis> = {
  name: 'Redis',
  checkType: 'redis',
  async start() {
    const primary = await Redis.start({ host: HOSTS[0] })
    return [primary, await primary.startReplica({ host: HOSTS[1], port: primary.port })]
  },
  pools: (name, port) => [pythonPool('redis-py', name, port)],
  async stopWritesAndEndSessions(primary) {
    await stopRedisWrites(primary)
    assert.match(await primary.run(...readSteps('Redis').endSessions.split(' ')), /^\d+\n$/)
  },
  // `FAILOVER` has done both.
  catchUpAndPromote: () => Promise.resolve(),
  follow: () => Promise.resolve(),
}

/** Without the end of the sessions, the pool must keep failing, or the trial proves nothing. */
const CONTROL: Database<Redis> = {
  ...REDIS,
  name: 'control',
  stopWritesAndEndSessions: stopRedisWrites,
}

async function stopRedisWrites(primary: Redis): Promise<void> {
  assert.equal(await primary.run(readSteps('Redis').stopWrites), 'OK\n')
  await eventually(async () => assert.match(await primary.run('ROLE'), /^slave/))
}

/** Switches over, and returns how long after the promotion each pool had its last failure. */
async function switchOver(
  database: Database,
  pools: readonly Caller[],
  [primary, replica]: readonly [Server, Server],
): Promise<readonly number[]> {
  const service = database.name.toLowerCase()
  const instance = `${service} ${primary.host}:${primary.port}`
  await site.cairn(`cairn instance drain ${instance}`)
  await database.stopWritesAndEndSessions(primary)
  const promotedAt = performance.now()
  await database.catchUpAndPromote(replica, primary)
  await eventually(async () => {
    assert.equal((await lookup(`${service}.nacos`)).address, replica.host)
  })
  await database.follow(primary, replica)
  await site.cairn(`cairn instance undrain ${instance}`)
  await sleep(Math.max(0, promotedAt + RECOVERY_MAX_MS - performance.now()) + WATCH_MS)

  return pools.map(({ name }) => {
    const replies = site.repliesOf(`${service}.nacos`, promotedAt)
    const writes = replies.filter(({ caller }) => caller === name)
    const recovered = writes[writes.findLastIndex(hasFailed) + 1]
    if (recovered === undefined) return Infinity
    assert.equal(writes.at(-1)?.result, replica.host, `${name} writes to the old primary`)
    return recovered.at - promotedAt
  })
}

/** Prints a row for each pool, and returns the longest time that one took to write again. */
async function tryDatabase(database: Database, switchovers: number): Promise<number> {
  const service = database.name.toLowerCase()
  const servers = await database.start()
  await using first = servers[0]
  await using second = servers[1]
  const folder = site.saveFile(service, 'monitor.password', GUIDE_LOGIN.password)
  const file = `[service.${service}]
    instances = ["${first.host}:${first.port}", "${second.host}:${second.port}"]
    check = { type = "${database.checkType}", user = "monitor", password_file = "monitor.password" }
    route = "role=primary"`
  site.saveFile(service, 'db.toml', file)
  await site.cairn(`cairn apply db.toml --owner ${service} --wait`, folder)

  const pools = database.pools(`${service}.nacos`, first.port)
  using started = new DisposableStack()
  for (const { name, command } of pools) started.use(site.startCaller(name, command))
  await site.waitForCallers(`${service}.nacos`, pools)
  // Let the pools open all their connections.
  await sleep(WATCH_MS)

  const rounds: (readonly number[])[] = []
  for (let round = 0; round < switchovers; round++) {
    const pair = round % 2 === 0 ? ([first, second] as const) : ([second, first] as const)
    rounds.push(await switchOver(database, pools, pair))
  }
  for (const [i, { name }] of pools.entries()) {
    const seconds = rounds.map((delays) => ((delays[i] ?? NaN) / 1_000).toFixed(1))
    printRow([database.name, name, seconds.join(', ')])
  }
  return Math.max(...rounds.flat())
}

const [command, ...words] = process.argv.slice(2)
assert.ok(command !== undefined, 'usage: switchover.ts CAIRN [WORD…]')
const databases = selectByName<Database>([POSTGRES, MYSQL, MARIADB, REDIS], words)
if (!HAS_MYSQL) {
  // `npm run trials` runs this program in a clone, which lacks the MySQL of `.ci/run install`.
  const install = `micromamba create -y -q -p '${MYSQL_PREFIX}' -c conda-forge mysql-server=9.6.0`
  fetchPackages({ needs: MYSQL_PREFIX, prepare: shell(install) })
}
const site = await Site.start(command)
printRow(['Database', 'Pool', 'Seconds from each promotion until it writes again'])
for (const database of databases) {
  await tryDatabase(database, SWITCHOVERS)
    .then((slowestMs) => assert.ok(slowestMs <= RECOVERY_MAX_MS, `${database.name} is too slow`))
    .catch(recordFailure)
}
await tryDatabase(CONTROL, 1)
  .then((slowestMs) => assert.equal(slowestMs, Infinity, 'the pool has moved by itself'))
  .catch(recordFailure)
site.end()
