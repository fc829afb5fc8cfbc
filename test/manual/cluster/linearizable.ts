import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { md5 } from '../../../src/kernel/hash.ts'
import {
  checkLinearizability,
  formatViolation,
  readOperation,
  type Operation,
} from '../../support/linearizability.ts'
import { drawFrom } from './client.ts'
import { enterLab, Lab } from './lab.ts'

const HELP = `node test/manual/cluster/linearizable.ts --minutes 10   (as root: it creates network namespaces)
  Sends random puts, deletes and conditional writes of configs and persistent instances to three
  members during partitions and pauses, then checks that the history is linearizable.
  --clients 6     concurrent clients
  --rate 30       requests per second of all clients, at most
`
const MEMBERS = ['a', 'b', 'c'] as const
const REQUESTS_PER_KEY = 40
const TIMEOUT_MS = 4_000
/** Clients send bursts, because a copy is stale only just after a write. */
const BURST = 4

type Request = Pick<Operation, 'key' | 'condition' | 'value'>
/** `refused` guarantees that the request had no effect. */
type Result = Operation['result'] | 'refused'

interface Reply {
  /** Zero if there was no response. */
  readonly status: number
  readonly text: string
}

/** A kind of durable data, seen as a register. */
interface Resource {
  readonly name: string
  /** `current` is the last acknowledged value. */
  draw(key: string, value: string, current: string | undefined): Request
  write(host: string, request: Request): Promise<Reply>
  isRejection(reply: Reply): boolean
  path(key: string): string
  parseValue(text: string): string
}

const CONFIG: Resource = {
  name: 'config',
  draw: (key, value, current) =>
    drawFrom<Request>([
      { key, condition: 'always', value },
      { key, condition: 'always', value: undefined },
      { key, condition: { value: undefined }, value },
      { key, condition: { value: current }, value },
    ]),
  write(host, { key, condition, value }) {
    if (value === undefined) return call(host, 'DELETE', this.path(key))
    const path = `${this.path(key)}&content=${value}`
    if (typeof condition === 'string') return call(host, 'POST', path)
    if (condition.value === undefined) return call(host, 'POST', path, { 'if-none-match': '*' })
    return call(host, 'POST', path, { casMd5: md5(condition.value) })
  },
  isRejection: ({ text }) => text.includes('Cas publish fail'),
  path: (key) => `/nacos/v1/cs/configs?group=g&dataId=${key}`,
  parseValue: (text) => text,
}

/** The value is the weight. Only registrations name the kind, so other requests look it up. */
const INSTANCE: Resource = {
  name: 'instance',
  draw: (key, value) =>
    drawFrom<Request>([
      { key, condition: 'always', value },
      { key, condition: 'always', value: undefined },
      { key, condition: 'exists', value },
    ]),
  write(host, { key, condition, value }) {
    if (value === undefined) return call(host, 'DELETE', this.path(key))
    const path = `${this.path(key)}&weight=${value}`
    if (condition === 'exists') return call(host, 'PATCH', path)
    return call(host, 'POST', `${path}&ephemeral=false`)
  },
  isRejection: ({ status }) => status === 404,
  path: (key) => `/nacos/v1/ns/instance?serviceName=${key}&ip=127.0.1.1&port=80`,
  parseValue: (text) => /"weight":(\d+)/.exec(text)?.[1] ?? text,
}

/** Sends the requests for one resource and records their results. */
class Recorder {
  readonly history: Operation[] = []
  readonly counts: Record<Result, number> = { applied: 0, rejected: 0, unknown: 0, refused: 0 }
  readonly resource: Resource
  readonly #acknowledged = new Map<string, string | undefined>()
  #sent = 0

  constructor(resource: Resource) {
    this.resource = resource
  }

  async write(host: string): Promise<void> {
    const key = `${this.resource.name}-${Math.floor(this.#sent / REQUESTS_PER_KEY)}`
    const value = String(1 + (this.#sent++ % REQUESTS_PER_KEY))
    const request = this.resource.draw(key, value, this.#acknowledged.get(key))
    const start = performance.now()
    const result = this.#classify(await this.resource.write(host, request))
    this.counts[result]++
    if (result !== 'refused')
      this.history.push({ ...request, result, start, end: performance.now() })
    if (result === 'applied') this.#acknowledged.set(key, request.value)
  }

  /** Records the value of every key. Call it when the member has caught up. */
  async readAll(host: string): Promise<void> {
    for (const key of new Set(this.history.map((operation) => operation.key))) {
      const { status, text } = await callUntil([200, 404], host, 'GET', this.resource.path(key))
      const value = status === 200 ? this.resource.parseValue(text) : undefined
      this.history.push(readOperation(key, value, performance.now()))
    }
  }

  #classify(reply: Reply): Result {
    if (reply.status === 200) return 'applied'
    if (this.resource.isRejection(reply)) return 'rejected'
    if (reply.status === 503 || reply.status === 409) return 'refused'
    if (reply.status !== 0 && reply.status !== 504) log(`unexpected: ${reply.status} ${reply.text}`)
    return 'unknown'
  }
}

async function call(
  host: string,
  method: string,
  path: string,
  headers: Record<string, string> = {},
): Promise<Reply> {
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const response = await fetch(`http://${host}:8848${path}`, { method, headers, signal })
    return { status: response.status, text: await response.text() }
  } catch (error) {
    return { status: 0, text: String(error) }
  }
}

async function callUntil(
  statuses: readonly number[],
  host: string,
  method: string,
  path: string,
): Promise<Reply> {
  for (let attempt = 1; ; attempt++) {
    const reply = await call(host, method, path)
    if (statuses.includes(reply.status)) return reply
    if (attempt === 60) throw new Error(`${method} ${path} at ${host}: ${reply.text}`)
    await sleep(500)
  }
}

/** Injects one fault for 1 to 10 s and returns its kind. */
async function injectFault(lab: Lab): Promise<string> {
  const name = drawFrom(MEMBERS)
  const kind = drawFrom(['partition', 'one-way partition', 'pause', 'pause with etcd'])
  if (kind.startsWith('pause')) lab.freeze(name, kind === 'pause with etcd')
  else {
    for (const other of MEMBERS.filter((member) => member !== name)) {
      lab.cut(other, name)
      if (kind === 'partition') lab.cut(name, other)
    }
  }
  await sleep(1_000 + Math.random() * 9_000)
  lab.thaw(name)
  lab.heal()
  return kind
}

async function run(minutes: number, clients: number, rate: number): Promise<boolean> {
  await using lab = new Lab(MEMBERS, ['--health.checks=false'], true)
  await Promise.all(MEMBERS.map((name) => lab.start(name)))
  const hosts = lab.members.map(({ address }) => address)
  const recorders = [new Recorder(CONFIG), new Recorder(INSTANCE)]
  const deadline = performance.now() + minutes * 60_000
  const running = Array.from({ length: clients }, async () => {
    while (performance.now() < deadline) {
      const recorder = drawFrom(recorders)
      for (let i = 0; i < BURST; i++) await recorder.write(drawFrom(hosts))
      await sleep((Math.random() * 2_000 * BURST * clients) / rate)
    }
  })
  const faults: Record<string, number> = {}
  while (performance.now() < deadline) {
    await sleep(3_000 + Math.random() * 9_000)
    const kind = await injectFault(lab)
    faults[kind] = (faults[kind] ?? 0) + 1
    log(`${kind} ended`)
  }
  await Promise.all(running)
  for (const host of hosts) {
    // A member acknowledges a write after applying it, and therefore all earlier writes.
    await callUntil([200], host, 'POST', `${CONFIG.path('last')}&content=${host}`)
    for (const recorder of recorders) await recorder.readAll(host)
  }
  log(`faults: ${JSON.stringify(faults)}`)
  return recorders.map(report).every(Boolean)
}

function report({ resource, history, counts }: Recorder): boolean {
  const violations = checkLinearizability(history)
  const keys = new Set(history.map(({ key }) => key)).size
  for (const violation of violations.slice(0, 3)) log(formatViolation(violation))
  log(
    `${resource.name}: ${JSON.stringify(counts)}; ${violations.length} of ${keys} keys failed the check`,
  )
  return violations.length === 0 && counts.applied > 0
}

function log(text: string): void {
  process.stdout.write(`${(performance.now() / 1_000).toFixed(0).padStart(5)} s  ${text}\n`)
}

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '0' },
    clients: { type: 'string', default: '6' },
    rate: { type: 'string', default: '30' },
  },
})
const [minutes, clients, rate] = [
  Number(values.minutes),
  Number(values.clients),
  Number(values.rate),
]
if (!(minutes > 0 && clients > 0 && rate > 0)) process.stdout.write(HELP)
else if (!enterLab()) process.exit((await run(minutes, clients, rate)) ? 0 : 1)
