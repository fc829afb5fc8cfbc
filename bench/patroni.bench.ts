// Fails over a real Patroni cluster while two clients write every 100 ms, each on a new connection:
// one by Cairn's name with a `patroni` check, and one through HAProxy.

import { spawn } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Client, DatabaseError } from 'pg'
import {
  HAS_PATRONI,
  startPatroniPair,
  type PatroniNode,
} from '../test/support/databases/patroni.ts'
import { hasProgram } from '../test/support/databases/process.ts'
import { RoleNames } from '../test/support/databases/role-names.ts'
import { freePort } from '../test/support/free-port.ts'
import { eventually, makeDirectory } from '../test/support/server.ts'
import { formatTable, round, type Row } from './dns/report.ts'
import { describeMachine } from './process.ts'

const USAGE = `Usage: node bench/patroni.bench.ts [--rounds N]

A round takes about 90 s. It has a switchover, a crash of the leader, and a kill -9 of only the
leader's Patroni. Exits with 1 if Cairn follows over 1 s after HAProxy, or if a write by name
reaches a replica.`

const INTERVAL_MS = 100
const TIMEOUT_MS = 3_000
/** How much later than HAProxy the name may follow. */
const ALLOWANCE_MS = 1_000
/** The SQLSTATE `read_only_sql_transaction`. */
const READ_ONLY = '25006'

type Event = (leader: PatroniNode, replica: PatroniNode) => Promise<void>

const EVENTS: ReadonlyMap<string, Event> = new Map<string, Event>([
  ['switchover', (leader, replica) => leader.switchOver(replica)],
  ['crash of the leader', (leader) => leader.crash()],
  ['kill -9 of its Patroni', (leader) => leader.killPatroni()],
])

interface Write {
  readonly at: number
  /** The server that stored the row. Undefined if the write failed. */
  readonly host: string | undefined
  readonly reachedReplica: boolean
}

/** Writes to whichever host `resolve` returns. */
class Writer implements Disposable {
  readonly #writes: Write[] = []
  readonly #timer: NodeJS.Timeout

  constructor(resolve: () => Promise<string | undefined>, port: number) {
    this.#timer = setInterval(() => void this.#write(resolve, port), INTERVAL_MS)
  }

  /** Waits for a write to `host` that ends after `since`, and returns the ms in between. */
  waitFor(host: string, since: number): Promise<number> {
    return eventually(() => {
      const write = this.#writes.find((each) => each.at > since && each.host === host)
      if (write === undefined) throw new Error(`no write to ${host}`)
      return write.at - since
    })
  }

  countToReplica(since: number): number {
    return this.#writes.filter(({ at, reachedReplica }) => at > since && reachedReplica).length
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  async #write(resolve: () => Promise<string | undefined>, port: number): Promise<void> {
    const sql = 'insert into writes default values returning host(inet_server_addr())'
    try {
      const target = await resolve()
      const host = target === undefined ? undefined : await query(target, port, sql)
      this.#writes.push({ at: performance.now(), host, reachedReplica: false })
    } catch (error) {
      const reachedReplica = error instanceof DatabaseError && error.code === READ_ONLY
      this.#writes.push({ at: performance.now(), host: undefined, reachedReplica })
    }
  }
}

async function query(host: string, port: number, sql: string): Promise<string | undefined> {
  const timeouts = { connectionTimeoutMillis: TIMEOUT_MS, query_timeout: TIMEOUT_MS }
  const client = new Client({ host, port, user: 'postgres', ...timeouts }).on('error', () => {})
  try {
    await client.connect()
    return (await client.query<{ host: string }>(sql)).rows[0]?.host
  } finally {
    void client.end()
  }
}

/** Starts HAProxy with the configuration of Patroni's manual, except for faster checks. */
function startHaproxy(port: number, nodes: readonly PatroniNode[]): Disposable {
  const directory = makeDirectory()
  const lines = [
    'listen db',
    `bind 127.0.0.1:${port}`,
    ...['connect 4s', 'client 30m', 'server 30m', 'check 5s'].map((limit) => `timeout ${limit}`),
    'retries 2',
    'option httpchk OPTIONS /primary',
    'default-server inter 1s fall 1 rise 1 on-marked-down shutdown-sessions',
    ...nodes.map((node, i) => `server s${i} ${node.host}:${node.port} check port ${node.apiPort}`),
  ]
  const config = join(directory, 'haproxy.cfg')
  writeFileSync(config, `${lines.join('\n')}\n`)
  const child = spawn('haproxy', ['-db', '-n', '500', '-f', config], { stdio: 'ignore' })
  return {
    [Symbol.dispose]() {
      child.kill()
      rmSync(directory, { recursive: true })
    },
  }
}

async function measure(rounds: number): Promise<readonly Row[]> {
  await using pair = await startPatroniPair()
  let { leader, replica } = pair
  await query(leader.host, leader.port, 'create table writes ()')
  await using names = await RoleNames.start()
  await names.apply([leader, replica], { type: 'patroni', port: leader.apiPort })
  const proxyPort = await freePort()
  using _ = startHaproxy(proxyPort, [leader, replica])
  using byName = new Writer(async () => (await names.resolve('db'))[0], leader.port)
  using byProxy = new Writer(() => Promise.resolve('127.0.0.1'), proxyPort)
  const follow = (since: number): Promise<[number, number]> =>
    Promise.all([byName.waitFor(leader.host, since), byProxy.waitFor(leader.host, since)])
  await follow(0)

  const rows: Row[] = []
  for (const [event, cause] of Array.from({ length: rounds }, () => [...EVENTS]).flat()) {
    // The random part varies the phase of both checks.
    await sleep(3_000 + Math.random() * 1_000)
    const since = performance.now()
    await cause(leader, replica)
    ;[leader, replica] = [replica, leader]
    const [cairnMs, proxyMs] = await follow(since)
    // The return of the former leader as a replica is part of the event.
    if (event !== 'switchover') replica.start()
    await leader.waitForReplica(replica)
    await names.waitFor(leader, replica)
    const isMet = cairnMs <= proxyMs + ALLOWANCE_MS && byName.countToReplica(since) === 0
    rows.push({
      event,
      'Cairn s': round(cairnMs / 1_000, 2),
      'HAProxy s': round(proxyMs / 1_000, 2),
      'Cairn: to a replica': `${byName.countToReplica(since)}`,
      'HAProxy: to a replica': `${byProxy.countToReplica(since)}`,
      target: isMet ? 'met' : 'MISSED',
    })
  }
  return rows
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { rounds: { type: 'string', default: '1' }, help: { type: 'boolean' } },
  })
  if (values.help === true) return console.log(USAGE)
  if (!/^[1-9]\d*$/.test(values.rounds)) throw new Error(USAGE)
  if (!HAS_PATRONI || !hasProgram('haproxy')) throw new Error('needs Patroni, etcd and HAProxy')
  const rows = await measure(Number(values.rounds))
  console.log(`${describeMachine()}, load average ${round(loadavg()[0] ?? 0, 1)}`)
  console.log('Seconds from the event to the first write on the new leader:')
  console.log(formatTable(rows))
  if (rows.some(({ target }) => target !== 'met')) process.exitCode = 1
}

await main()
