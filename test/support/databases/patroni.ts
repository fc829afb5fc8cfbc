import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import {
  chownSync,
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { EtcdProcess, hasEtcd } from '../etcd-process.ts'
import { eventually } from '../eventually.ts'
import { freePort } from '../free-port.ts'
import { HAS_POSTGRES, POSTGRES_BIN, unprivilegedAccount } from './postgres.ts'
import { hasProgram } from './process.ts'

/** Whether the Debian packages patroni, postgresql and etcd-server are installed. */
export const HAS_PATRONI: boolean = HAS_POSTGRES && hasEtcd && hasProgram('patroni')

/** The shortest timers that Patroni's manual allows, in seconds. */
const TIMERS = { ttl: 20, loop_wait: 1, retry_timeout: 3 }

interface Ports {
  readonly port: number
  readonly apiPort: number
}

/** A real Patroni with its PostgreSQL, which trusts all local users. */
export class PatroniNode implements AsyncDisposable {
  readonly host: string
  readonly port: number
  readonly apiPort: number
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-patroni-'))
  readonly #account = unprivilegedAccount()
  #child: ChildProcess | undefined

  constructor(host: string, { port, apiPort }: Ports, etcdUrl: string) {
    this.host = host
    this.port = port
    this.apiPort = apiPort
    if (this.#account !== undefined) chownSync(this.#dir, this.#account.uid, this.#account.gid)
    const listen = `${host}:${port}`
    const api = `${host}:${apiPort}`
    const config = {
      scope: 'db',
      name: host,
      etcd3: { hosts: new URL(etcdUrl).host },
      restapi: { listen: api, connect_address: api },
      watchdog: { mode: 'off' },
      bootstrap: { dcs: TIMERS, initdb: ['no-sync', { locale: 'C' }] },
      postgresql: {
        listen,
        connect_address: listen,
        bin_dir: POSTGRES_BIN,
        data_dir: join(this.#dir, 'data'),
        pgpass: join(this.#dir, 'pgpass'),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'copy' } },
        pg_hba: ['all', 'replication'].map((database) => `host ${database} all 127.0.0.0/8 trust`),
        parameters: { fsync: 'off', shared_buffers: '8MB', unix_socket_directories: this.#dir },
        basebackup: ['no-sync', { checkpoint: 'fast' }],
        use_pg_rewind: true,
        remove_data_directory_on_rewind_failure: true,
      },
    }
    writeFileSync(join(this.#dir, 'patroni.yml'), JSON.stringify(config))
  }

  /** Starts Patroni. It logs to a file, because PostgreSQL would keep a pipe open. */
  start(): void {
    const log = openSync(join(this.#dir, 'log'), 'a')
    const options = { ...this.#account, cwd: this.#dir, env: { PATH: '/usr/bin:/bin' } }
    this.#child = spawn('patroni', ['patroni.yml'], { ...options, stdio: ['ignore', log, log] })
    closeSync(log)
  }

  /** Waits until the node is the leader and streams to `replica`. The error has both logs. */
  async waitForReplica(replica: PatroniNode): Promise<void> {
    await eventually(async () => {
      await sleep(200)
      const response = await fetch(`http://${this.host}:${this.apiPort}/primary`)
      if ((await response.text()).includes('"streaming"') && response.ok) return
      throw new Error(`${this.#readLog()}\n${replica.#readLog()}`)
    })
  }

  /** Returns the end of the log, without the lines that Patroni prints in every cycle. */
  #readLog(): string {
    const lines = readFileSync(join(this.#dir, 'log'), 'utf8').split('\n')
    const events = lines.filter((line) => !/no action|Lock owner/.test(line))
    return [`the log of ${this.host}:`, ...events.slice(-40)].join('\n')
  }

  /** Hands the lock to another node. Patroni refuses until that node has reported its state. */
  async switchOver({ host: candidate }: PatroniNode): Promise<void> {
    const request = { method: 'POST', body: JSON.stringify({ leader: this.host, candidate }) }
    await eventually(async () => {
      const response = await fetch(`http://${this.host}:${this.apiPort}/switchover`, request)
      const text = await response.text()
      if (response.status !== 412) return
      await sleep(500)
      throw new Error(text)
    })
  }

  /** Kills only Patroni. Its PostgreSQL keeps running. */
  async killPatroni(): Promise<void> {
    const child = this.#child
    this.#child = undefined
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    child.kill('SIGKILL')
    await once(child, 'exit')
  }

  /** Kills Patroni and PostgreSQL, as a crash of the host does. */
  async crash(): Promise<void> {
    await this.killPatroni()
    const data = join(this.#dir, 'data')
    if (!existsSync(join(data, 'postmaster.pid'))) return
    const args = ['stop', '-m', 'immediate', '-D', data]
    await promisify(execFile)(`${POSTGRES_BIN}/pg_ctl`, args, { ...this.#account, cwd: this.#dir })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.crash()
    rmSync(this.#dir, { recursive: true, force: true })
  }
}

export interface PatroniPair extends AsyncDisposable {
  readonly leader: PatroniNode
  readonly replica: PatroniNode
  /** Removes the leader lock at once, as etcd does when its time has run out. */
  expireLock(): Promise<void>
}

/** Starts etcd, a leader on 127.0.0.2 and its replica on 127.0.0.3, with the same ports. */
export async function startPatroniPair(): Promise<PatroniPair> {
  await using stack = new AsyncDisposableStack()
  const etcd = stack.use(await EtcdProcess.start())
  const ports = { port: await freePort(), apiPort: await freePort() }
  const leader = stack.use(new PatroniNode('127.0.0.2', ports, etcd.url))
  const replica = stack.use(new PatroniNode('127.0.0.3', ports, etcd.url))
  leader.start()
  await eventually(async () => {
    await sleep(200)
    const { ok } = await fetch(`http://${leader.host}:${ports.apiPort}/primary`, { method: 'HEAD' })
    if (!ok) throw new Error('Patroni has no leader')
  })
  replica.start()
  await leader.waitForReplica(replica)
  const owned = stack.move()
  return {
    leader,
    replica,
    async expireLock() {
      const args = [`--endpoints=${etcd.url}`, 'del', '/service/db/leader']
      await promisify(execFile)('etcdctl', args, { env: { ...process.env, ETCDCTL_API: '3' } })
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}
