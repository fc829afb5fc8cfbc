import { setTimeout as sleep } from 'node:timers/promises'
import { ROLE_INTERVAL_MS } from '../../../src/core/health/check.ts'
import { eventually } from '../eventually.ts'
import type { MysqlGroupNode } from './mysql-group.ts'
import type { RoleNames } from './role-names.ts'

const PAUSE_MS = 100
/**
 * Cairn sees a write at the primary's next check, and the lag at the secondary's next check after
 * `max_lag`. Two more intervals allow for a busy machine.
 */
const DETECTION_MS = 4 * ROLE_INTERVAL_MS
const READ = `select member_state as state, (select coalesce(max(id), 0) from shop.orders) as lastId
  from performance_schema.replication_group_members where member_id = @@server_uuid`

/** A row that a primary has acknowledged. IDs only grow, also from one primary to the next. */
interface Write {
  readonly id: number
  readonly host: string
  readonly at: number
}

/** What a member says about itself. */
interface Reading {
  readonly host: string
  readonly state: string
  /** The age of the oldest acknowledged row that the member lacks, or 0 if it has all. */
  readonly lagMs: number
}

/**
 * An application that uses a Group Replication through its names. Ten times a second, it inserts a
 * row through `db.nacos`, and reads from every member in `db-read.nacos`. It judges each answer by
 * what those members hold, and never by what Cairn says about them.
 */
export class GroupTraffic implements AsyncDisposable {
  /** The statements that must have run on the primary before the traffic starts. */
  static readonly SCHEMA = 'create schema shop; create table shop.orders (id serial primary key)'

  readonly #names: RoleNames
  readonly #nodes: readonly MysqlGroupNode[]
  readonly #maxLagMs: number
  readonly #writes: Write[] = []
  readonly #faults: string[] = []
  readonly #loops: Promise<unknown>
  #answerCount = 0
  #isStopped = false

  constructor(names: RoleNames, nodes: readonly MysqlGroupNode[], maxLagMs: number) {
    this.#names = names
    this.#nodes = nodes
    this.#maxLagMs = maxLagMs
    this.#loops = Promise.all([this.#repeat(() => this.#write()), this.#repeat(() => this.#read())])
  }

  /** Waits until this member has acknowledged one more row. */
  async waitForWrite({ host }: MysqlGroupNode): Promise<void> {
    const count = this.#writes.length
    await eventually(() => {
      if (this.#writes.slice(count).some((write) => write.host === host)) return
      throw new Error(`${host} has acknowledged no write`)
    })
  }

  /** Ends the traffic, and returns a description of each wrong answer for `db-read.nacos`. */
  async stop(): Promise<readonly string[]> {
    this.#isStopped = true
    await this.#loops
    return this.#answerCount === 0 ? ['no answer was judged'] : this.#faults
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      await step()
      await sleep(PAUSE_MS)
    }
  }

  async #resolve(name: string): Promise<readonly MysqlGroupNode[]> {
    const addresses = await this.#names.resolve(name)
    return this.#nodes.filter(({ host }) => addresses.includes(host))
  }

  async #write(): Promise<void> {
    const [primary] = await this.#resolve('db')
    if (primary === undefined) return
    try {
      const result = await primary.run('insert into shop.orders values ()')
      const { insertId: id } = result as { insertId: number }
      this.#writes.push({ id, host: primary.host, at: performance.now() })
    } catch {
      // Writes fail while the group changes its primary.
    }
  }

  async #read(): Promise<void> {
    const askedAt = performance.now()
    const members = await this.#resolve('db-read')
    const readings = await Promise.all(members.map((member) => this.#readFrom(member, askedAt)))
    const fault = this.#findFault(readings)
    this.#answerCount++
    if (fault !== undefined) this.#faults.push(`${fault}: ${JSON.stringify(readings)}`)
  }

  async #readFrom(member: MysqlGroupNode, askedAt: number): Promise<Reading> {
    const rows = await member.run(READ).catch(() => [])
    const [row] = rows as readonly { state: string; lastId: number | string }[]
    const missing = this.#writes.find(({ id }) => id > Number(row?.lastId ?? 0))
    const lagMs = Math.max(0, Math.round(askedAt - (missing?.at ?? askedAt)))
    return { host: member.host, state: row?.state ?? 'OFFLINE', lagMs }
  }

  /** A member that has just left its group is no fault, because it stays until its next check. */
  #findFault(readings: readonly Reading[]): string | undefined {
    if (readings.some(({ state }) => state === 'RECOVERING')) return 'a member is recovering'
    if (readings.some(({ lagMs }) => lagMs > this.#maxLagMs + DETECTION_MS)) return 'a member lags'
    const isCurrent = ({ state, lagMs }: Reading): boolean =>
      state === 'ONLINE' && lagMs <= this.#maxLagMs
    return readings.some(isCurrent) ? undefined : 'no member is current'
  }
}
