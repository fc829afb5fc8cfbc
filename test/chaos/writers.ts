// The workload on durable data. Each config, instance, namespace and DNS record is one register.
import { setTimeout as sleep } from 'node:timers/promises'
import { md5 } from '../../src/kernel/hash.ts'
import { of } from '../adapters/grpc/requests.ts'
import type { SimRandom } from '../sim/random.ts'
import { readOperation, type Condition } from '../support/linearizability.ts'
import { GrpcSession, HttpClient, type Reply } from './clients.ts'
import type { Run } from './history.ts'
import { REGISTER_SERVICE, uses, type MemberName } from './site.ts'

/** Writers that are alone on a key and often idle, so that a late write stays visible. */
const LONE_WRITERS = 30
/** Writers that share a key, for each kind of data. */
const RIVAL_WRITERS = 3
/** The checker's cost grows with a key's writes, and exponentially with its unknown results. */
const WRITES_PER_KEY = 40
const UNKNOWN_PER_KEY = 6
/** Makes the databases grow, so that a full disk soon fails a write. */
const PADDING = '.'.repeat(4_000)
const REFUSAL = /nothing was (?:changed|written)|cannot accept changes now/
const FORM = { 'content-type': 'application/x-www-form-urlencoded' }
export const COUNTER_PATH = '/nacos/v1/cs/configs?group=G&dataId=counter'

interface Write {
  readonly id: number
  readonly condition: Condition
  readonly value: string | undefined
}

/** A kind of durable data. An undefined value is a deletion. */
interface Resource {
  readonly name: string
  /** Returns the conditions that an HTTP request can put on a new value. */
  conditions(current: string | undefined): readonly [Condition, ...Condition[]]
  overHttp(write: Write): readonly [line: string, headers?: object, body?: string]
  overGrpc?(write: Write): readonly [type: string, body: object]
  isRejection(reply: Reply): boolean
  readPath(id: number): string
  /** Finds the value in the response to a read. */
  readonly valuePattern: RegExp
}

const CONFIG: Resource = {
  name: 'config',
  conditions: (current) => ['always', { value: undefined }, { value: current }],
  overHttp({ id, condition, value }) {
    if (value === undefined) return [`DELETE ${this.readPath(id)}`]
    const request = (headers: object) =>
      [`POST ${this.readPath(id)}`, { ...FORM, ...headers }, `content=${value}${PADDING}`] as const
    if (typeof condition === 'string') return request({})
    if (condition.value === undefined) return request({ 'if-none-match': '*' })
    return request({ casMd5: md5(condition.value + PADDING) })
  },
  overGrpc({ id, value }) {
    const config = { dataId: `c${id}`, group: 'G', tenant: '' }
    if (value === undefined) return ['ConfigRemoveRequest', config]
    return ['ConfigPublishRequest', { ...config, content: value + PADDING }]
  },
  isRejection: ({ text }) => text.includes('Cas publish fail'),
  readPath: (id) => `/nacos/v1/cs/configs?group=G&dataId=c${id}`,
  valuePattern: /^(\d+)\./,
}

/** The key is the port, and the value is the weight. */
const INSTANCE: Resource = {
  name: 'instance',
  conditions: () => ['always', 'exists'],
  overHttp({ id, condition, value }) {
    if (value === undefined) return [`DELETE ${this.readPath(id)}`]
    const path = `${this.readPath(id)}&weight=${value}`
    return [condition === 'exists' ? `PATCH ${path}` : `POST ${path}&ephemeral=false`]
  },
  overGrpc({ id, value }) {
    const instance = { ip: '10.9.0.1', port: id, ephemeral: false, weight: Number(value ?? 1) }
    const type = value === undefined ? 'deregisterInstance' : 'registerInstance'
    return ['PersistentInstanceRequest', of(REGISTER_SERVICE, { type, instance })]
  },
  isRejection: ({ status }) => status === 404,
  readPath: (id) => `/nacos/v1/ns/instance?serviceName=${REGISTER_SERVICE}&ip=10.9.0.1&port=${id}`,
  valuePattern: /"weight":(\d+)/,
}

/** The value is the display name. */
const NAMESPACE: Resource = {
  name: 'namespace',
  conditions: () => [{ value: undefined }],
  overHttp({ id, value }) {
    const path = `/nacos/v2/console/namespace?namespaceId=n${id}`
    return [value === undefined ? `DELETE ${path}` : `POST ${path}&namespaceName=${id}-${value}`]
  },
  isRejection: ({ text }) => text.includes('already exist'),
  readPath: (id) => `/nacos/v2/console/namespace?namespaceId=n${id}`,
  valuePattern: /"namespaceShowName":"\d+-(\d+)"/,
}

/** The value is the text of a TXT record. */
const RECORD: Resource = {
  name: 'record',
  conditions: (current) => ['always', { value: undefined }, { value: current }],
  overHttp({ id, condition, value }) {
    const path = `/cairn/v1/record?name=r${id}.chaos.test&type=TXT`
    if (value === undefined) return [`DELETE ${path}`]
    if (typeof condition === 'string') return [`PUT ${path}&values=${value}`]
    const set = { values: [`"${condition.value}"`], ttl: 60, reverse: [], short: false, note: null }
    const expected = JSON.stringify({ TXT: condition.value === undefined ? null : set })
    return [`PUT ${path}&values=${value}&expected=${encodeURIComponent(expected)}`]
  },
  isRejection: ({ text }) => text.includes('since you read it'),
  readPath: (id) => `/cairn/v1/records?name=r${id}.chaos.test`,
  valuePattern: /"values":\["\\"(\d+)/,
}

interface Register {
  readonly resource: Resource
  readonly id: number
  writes: number
  unknown: number
  /** The value of the last acknowledged write. */
  value: string | undefined
}

/** The register that one or more writers currently use. */
interface Slot {
  register: Register
}

export class Writers {
  readonly #run: Run
  readonly #random: SimRandom
  readonly #registers: Register[] = []
  readonly #slots: Slot[] = []
  readonly #auditor: HttpClient
  #counter = 0
  #writers = 0

  constructor(run: Run, random: SimRandom) {
    this.#run = run
    this.#random = random
    this.#auditor = new HttpClient(run)
  }

  /** Writes until the run is over, and then reads every register from every member. */
  async work(): Promise<void> {
    await Promise.all([
      this.#audit(),
      ...(uses(this.#run.site, 'writers') ? this.#startWriters() : []),
    ])
    for (const member of this.#run.members) await this.#readFinally(member)
  }

  #startWriters(): readonly Promise<void>[] {
    const tasks = []
    const lone = [CONFIG, INSTANCE, CONFIG, INSTANCE, NAMESPACE, RECORD, RECORD]
    for (let i = 0; i < LONE_WRITERS; i++) {
      const slot = this.#addSlot(lone[i % lone.length] ?? CONFIG)
      tasks.push(this.#write(slot, i % 3 === 2, 10_000))
    }
    for (const slot of [CONFIG, INSTANCE, RECORD].map((kind) => this.#addSlot(kind))) {
      // Rivals use HTTP, because a library's registration keeps the weight that a PATCH has set.
      for (let i = 0; i < RIVAL_WRITERS; i++) tasks.push(this.#write(slot, false, 2_000))
    }
    return tasks
  }

  #addSlot(resource: Resource): Slot {
    const slot = { register: this.#addRegister(resource) }
    this.#slots.push(slot)
    return slot
  }

  #addRegister(resource: Resource): Register {
    const id = this.#registers.length + 1
    const register = { resource, id, writes: 0, unknown: 0, value: undefined }
    this.#registers.push(register)
    return register
  }

  /** A writer whose request fails sends a newer value at once. */
  async #write(slot: Slot, prefersGrpc: boolean, idleMsMax: number): Promise<void> {
    const run = this.#run
    const random = this.#random.fork(String(this.#writers++))
    const http = new HttpClient(run)
    const grpc = new GrpcSession(run, random)
    while (!run.isOver) {
      const { register } = slot
      const { resource, id } = register
      const usesGrpc = prefersGrpc && resource.overGrpc !== undefined
      const value = random.coin(0.25) ? undefined : String(register.writes + 1)
      const isPlain = usesGrpc || value === undefined
      const condition = isPlain ? 'always' : random.pick(resource.conditions(register.value))
      const write = { id, condition, value }
      register.writes++
      const start = run.now()
      const reply = await (usesGrpc && resource.overGrpc
        ? grpc.send(...resource.overGrpc(write))
        : http.send(random.pick(run.members), ...resource.overHttp(write)))
      const result = classify(resource, reply)
      if (result !== 'refused') {
        const operation = { key: keyOf(register), condition, value, start, end: run.now() }
        run.history.operations.push({ ...operation, result, member: reply.member })
      }
      if (result === 'applied') register.value = value
      if (result === 'unknown') register.unknown++
      const isWorn = register.writes >= WRITES_PER_KEY || register.unknown >= UNKNOWN_PER_KEY
      if (isWorn && slot.register === register) slot.register = this.#addRegister(resource)
      const hasFailed = result === 'refused' || result === 'unknown'
      // A copy is stale only just after a write, so some writes follow each other directly.
      if (hasFailed) await sleep(500)
      else if (random.coin(0.7)) await sleep(random.between(0, idleMsMax))
    }
    grpc.close()
  }

  async #audit(): Promise<void> {
    const reads: Promise<unknown>[] = []
    // Drawing a frozen member again and again would look like an outage of the majority.
    let untried: readonly MemberName[] = []
    while (!this.#run.isOver) {
      await sleep(1_000)
      if (untried.length === 0) untried = this.#run.members
      const member = this.#random.pick(untried)
      const start = this.#run.now()
      const registers = this.#slots.map(({ register }) => register)
      const isSynchronized = await this.#synchronize(member)
      untried = isSynchronized ? [] : untried.filter((other) => other !== member)
      if (isSynchronized) reads.push(this.#read(member, start, registers))
    }
    await Promise.all(reads)
  }

  async #readFinally(member: MemberName): Promise<void> {
    for (let attempt = 0; attempt < 30; attempt++) {
      const start = this.#run.now()
      const isSynchronized = await this.#synchronize(member)
      if (isSynchronized && (await this.#read(member, start, this.#registers))) return
      await sleep(1_000)
    }
    const message = `${member} does not serve writes and reads after the last fault`
    this.#run.history.failures.push({ time: this.#run.now(), message })
  }

  /**
   * Writes the counter, and returns true if the member acknowledges that. The member has then
   * applied all earlier writes, so reads from it are linearizable.
   */
  async #synchronize(member: MemberName): Promise<boolean> {
    const value = ++this.#counter
    const { status } = await this.#auditor.send(member, `POST ${COUNTER_PATH}&content=${value}`)
    if (status === 200)
      this.#run.history.counterWrites.push({ member, value, time: this.#run.now() })
    return status === 200
  }

  /** `start` is when the member's synchronization began. Returns false if a request failed. */
  async #read(member: MemberName, start: number, registers: readonly Register[]): Promise<boolean> {
    const run = this.#run
    for (const register of registers) {
      const { resource, id } = register
      const { status, text } = await this.#auditor.send(member, `GET ${resource.readPath(id)}`)
      if (status !== 200 && status !== 404 && !text.includes('not exist')) return false
      const found = resource.valuePattern.exec(text)?.[1]
      const read = readOperation(keyOf(register), found, start, run.now())
      run.history.operations.push({ ...read, member })
    }
    return true
  }
}

function keyOf({ resource, id }: Register): string {
  return `${resource.name} ${id}`
}

/** A `refused` write certainly had no effect. */
function classify(
  resource: Resource,
  reply: Reply,
): 'applied' | 'rejected' | 'refused' | 'unknown' {
  if (reply.status === 200) return 'applied'
  if (resource.isRejection(reply)) return 'rejected'
  // Over gRPC, 301 is an unregistered connection, and most other refusals have the code 500.
  const isRefused = ['unsent', 301, 409, 503].includes(reply.status)
  return isRefused || REFUSAL.test(reply.text) ? 'refused' : 'unknown'
}
