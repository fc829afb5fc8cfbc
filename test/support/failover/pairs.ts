// A primary and its replica for each database, behind one interface. The accounts named `monitor`
// have exactly the privileges that docs/services/database-failover.md lists.

import { once } from 'node:events'
import { Socket } from 'node:net'
import { createConnection } from 'mysql2/promise'
import { Client } from 'pg'
import { GUIDE_LOGIN } from '../databases/guide-account.ts'
import { MariaDb } from '../databases/mariadb.ts'
import { Postgres } from '../databases/postgres.ts'
import { Redis } from '../databases/redis.ts'
import { Sentinel } from '../databases/sentinel.ts'
import { eventually } from '../eventually.ts'

export type DatabaseName = 'postgres' | 'mariadb' | 'redis'

export const HOSTS: readonly [string, string] = ['127.0.1.1', '127.0.1.2']
export const PORT = 7_000
const PASSWORD = 'a password'
/** Time limit of a write, including the connection and the login. */
const WRITE_TIMEOUT_MS = 2_000

/** The operations on one of the two servers. */
export interface DatabaseNode {
  readonly host: string
  kill(): Promise<void>
  /** Starts the killed server with the role that it had: primary. */
  restart(): Promise<void>
  /** Starts the killed server as a replica of the other, and waits until it replicates. */
  rejoin(): Promise<void>
  /** Promotes the replica, or waits until Sentinel has. Returns when the promotion began. */
  promote(): Promise<number>
  /** Hands the role of the running primary to the replica. Returns when the promotion began. */
  switchOver(): Promise<number>
}

export interface DatabasePair {
  /** The first node starts as the primary. */
  readonly nodes: readonly [DatabaseNode, DatabaseNode]
  readonly check: Readonly<Record<string, string>>
  /** Writes over a new connection. Returns false if a replica rejects the write. */
  write(host: string): Promise<boolean>
}

/** Starts a pair. Its processes end with the lab's PID namespace. */
export function startPair(name: DatabaseName): Promise<DatabasePair> {
  return { postgres: startPostgres, mariadb: startMariaDb, redis: startRedis }[name]()
}

async function startPostgres(): Promise<DatabasePair> {
  const first = await Postgres.start({ host: HOSTS[0], port: PORT })
  await first.run(`create role app login password '${PASSWORD}';
    create table writes (n int); grant insert on writes to app`)
  const second = await first.startReplica({ host: HOSTS[1], port: PORT })
  return {
    nodes: [createPostgresNode(first, second), createPostgresNode(second, first)],
    check: { type: 'postgres', ...GUIDE_LOGIN },
    write: (host) =>
      withSocket('25006', async (socket) => {
        const login = { user: 'app', password: PASSWORD, database: 'postgres' }
        const client = new Client({ host, port: PORT, stream: () => socket, ...login })
        client.on('error', () => {})
        await client.connect()
        await client.query('insert into writes values (1)')
        await client.end()
      }),
  }
}

function createPostgresNode(server: Postgres, other: Postgres): DatabaseNode {
  const rejoin = async (): Promise<void> => {
    await server.follow(other)
    await eventually(async () => {
      const senders = await other.run(`select from pg_stat_replication where state = 'streaming'`)
      if (senders.length === 0) throw new Error('not streaming')
    })
  }
  return {
    host: server.host,
    kill: () => server.kill(),
    restart: () => server.start(),
    rejoin,
    promote: () => recordStart(() => server.promote()),
    switchOver: async () => {
      await server.stop()
      const promotedAt = await recordStart(() => other.promote())
      await rejoin()
      return promotedAt
    },
  }
}

async function startMariaDb(): Promise<DatabasePair> {
  const [first, second] = await Promise.all([
    MariaDb.start({ host: HOSTS[0], port: PORT }),
    MariaDb.start({ host: HOSTS[1], port: PORT }),
  ])
  await second.follow(first)
  await first.run(`create user app identified by '${PASSWORD}';
    create database app; create table app.writes (n int); grant insert on app.writes to app`)
  await waitForMariaDb(second, first)
  return {
    nodes: [createMariaDbNode(first, second), createMariaDbNode(second, first)],
    check: { type: 'mysql', ...GUIDE_LOGIN },
    write: (host) =>
      withSocket('ER_OPTION_PREVENTS_STATEMENT', async (socket) => {
        const stream = socket.connect(PORT, host)
        const client = await createConnection({ stream, user: 'app', password: PASSWORD })
        client.on('error', () => {})
        await client.query('insert into app.writes values (1)')
        await client.end()
      }),
  }
}

function createMariaDbNode(server: MariaDb, other: MariaDb): DatabaseNode {
  return {
    host: server.host,
    kill: () => server.kill(),
    restart: () => server.start(),
    rejoin: async () => {
      await server.start('--read-only', '--skip-slave-start')
      // The server may have writes that were never replicated, so its own position is invalid.
      await server.run(`reset master; set global gtid_slave_pos = '${await readPosition(other)}'`)
      await server.follow(other)
      await waitForMariaDb(server, other)
    },
    promote: () => recordStart(() => server.promote()),
    switchOver: async () => {
      await server.run('set global read_only = on')
      await waitForMariaDb(other, server)
      const promotedAt = await recordStart(() => other.promote())
      await server.follow(other)
      await waitForMariaDb(server, other)
      return promotedAt
    },
  }
}

async function readPosition(server: MariaDb): Promise<string> {
  const [row] = (await server.run('select @@gtid_binlog_pos as gtid')) as { gtid: string }[]
  return row?.gtid ?? ''
}

/** Writes to the primary and waits until the replica has applied the write. */
async function waitForMariaDb(replica: MariaDb, primary: MariaDb): Promise<void> {
  await primary.run('insert into app.writes values (0)')
  const wait = `select master_gtid_wait('${await readPosition(primary)}', 60) as result`
  const [row] = (await replica.run(wait)) as { result: number }[]
  if (row?.result !== 0) throw new Error(`${replica.host} does not replicate:\n${replica.log}`)
}

async function startRedis(): Promise<DatabasePair> {
  const first = await Redis.start({ host: HOSTS[0], port: PORT })
  const second = await first.startReplica({ host: HOSTS[1], port: PORT })
  const sentinel = await Sentinel.start(first)
  await sentinel.waitForReplica(second)
  const createNode = (server: Redis, other: Redis): DatabaseNode => ({
    host: server.host,
    kill: () => server.kill(),
    restart: () => server.start(),
    rejoin: async () => {
      await server.start('--replicaof', other.host, `${PORT}`)
      await sentinel.waitForReplica(server)
    },
    promote: () => sentinel.replaceLostPrimary(() => waitForRedisPromotion(server)),
    switchOver: async () => {
      await sentinel.forceFailover()
      const promotedAt = await waitForRedisPromotion(other)
      await server.follow(other)
      await sentinel.waitForReplica(server)
      return promotedAt
    },
  })
  return {
    nodes: [createNode(first, second), createNode(second, first)],
    check: { type: 'redis', ...GUIDE_LOGIN },
    write: (host) =>
      withSocket('-READONLY', async (socket) => {
        socket.connect(PORT, host).write('INCR writes\r\n')
        const reply = String(await once(socket, 'data'))
        if (reply.startsWith(':')) return
        throw Object.assign(new Error(reply), { code: reply.split(' ')[0] })
      }),
  }
}

/** Waits until a replica has become a primary, and returns the time from its log. */
function waitForRedisPromotion(server: Redis): Promise<number> {
  return eventually(() => {
    const last = server.log.match(/^.*(?:MASTER MODE enabled|Connecting to MASTER).*$/gm)?.at(-1)
    const [, time] = /^\S+ (.*) \* MASTER MODE enabled/.exec(last ?? '') ?? []
    if (time === undefined) throw new Error(`${server.host} was not promoted:\n${server.log}`)
    return Date.parse(time)
  })
}

async function recordStart(action: () => Promise<void>): Promise<number> {
  const startedAt = Date.now()
  await action()
  return startedAt
}

/**
 * Runs a write on a new socket, within the time limit. Returns false if the write fails with
 * `readOnlyCode`, and throws any other error.
 */
async function withSocket(
  readOnlyCode: string,
  write: (socket: Socket) => Promise<void>,
): Promise<boolean> {
  const socket = new Socket()
  const failed = Promise.withResolvers<never>()
  const timer = setTimeout(() => failed.reject(new Error('timeout')), WRITE_TIMEOUT_MS)
  socket.on('error', failed.reject)
  try {
    await Promise.race([write(socket), failed.promise])
    return true
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === readOnlyCode) return false
    throw error
  } finally {
    clearTimeout(timer)
    socket.destroy()
  }
}
