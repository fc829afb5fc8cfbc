import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { drawFrom } from './client.ts'
import { enterLab, Lab } from './lab.ts'
import {
  GrpcWriter,
  HttpWriter,
  read,
  type ResourceKind,
  type TestResource,
  type ResourceValue,
  type WriteTransport,
} from './durable-writers.ts'

const HELP = `node test/manual/cluster/paused.ts --minutes 20   (as root: it creates network namespaces)
  Repeatedly pauses a member for 10 to 60 s, with or without its etcd (as on a frozen host),
  while clients change configs, namespaces and instances.
  --clients 300     half of them over HTTP, half over gRPC
`
const MEMBERS = ['a', 'b', 'c'] as const
const KINDS = {
  http: ['config', 'namespace', 'persistent', 'ephemeral'],
  grpc: ['config', 'persistent', 'ephemeral'],
} as const
const KEEP_MS = 5_000
/** The time that a resumed member may take to catch up. It can take longer on a busy host. */
const VISIBLE_MS = 10_000
const LATE_MS = 60_000
const IDLE_MS = 20_000

/** A client that is the only writer of one resource. */
class Writer {
  readonly thing: TestResource
  readonly #way: WriteTransport
  readonly #lab: Lab
  readonly #errors: string[]
  #value: ResourceValue
  #last = 0
  #keeping: NodeJS.Timeout | undefined
  /** Serializes the requests of this writer. */
  #busy: Promise<void> = Promise.resolve()
  /** The number of acknowledged changes. `failed` counts failed requests. */
  made = 0
  failed = 0
  /** The number of changes that took longer than `VISIBLE_MS` to become visible. */
  late = 0

  constructor(thing: TestResource, way: WriteTransport, lab: Lab, errors: string[]) {
    this.thing = thing
    this.#way = way
    this.#lab = lab
    this.#errors = errors
  }

  async run(isOver: () => boolean): Promise<void> {
    const isEphemeral = this.thing.kind === 'ephemeral'
    this.#keeping = setInterval(() => {
      void this.#enqueue(() => this.#way.keep(this.thing, isEphemeral ? this.#value : undefined))
    }, KEEP_MS)
    while (!isOver()) {
      await sleep(Math.random() * IDLE_MS)
      await this.verify(drawFrom(this.#lab.members).address)
      await this.#enqueue(() => this.#change())
    }
    await sleep(2 * KEEP_MS)
    await this.#busy
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#busy = this.#busy.then(work)
    return this.#busy
  }

  /** Verifies that the given member returns the last acknowledged change. */
  async verify(host: string): Promise<void> {
    const began = performance.now()
    let actual = await read(this.thing, host)
    while (actual !== this.#value && performance.now() - began < LATE_MS) {
      if (actual === 'silent') return
      await sleep(200)
      actual = await read(this.thing, host)
    }
    const isRight = actual === this.#value
    if (isRight && performance.now() - began > VISIBLE_MS) this.late++
    if (isRight) return
    const { kind, id } = this.thing
    const error = `${kind} ${id} should be ${this.#value}, but is ${actual} on ${host}`
    this.#errors.push(error)
    log(error)
  }

  /** Writes a new value, retrying on any member until one acknowledges it. */
  async #change(): Promise<void> {
    // An existing namespace cannot be created again.
    const isOnce = this.thing.kind === 'namespace'
    const isGone = this.#value !== undefined && (isOnce || Math.random() < 0.3)
    const next = isGone ? undefined : ++this.#last
    while (!(await this.#way.write(this.thing, next))) {
      this.failed++
      await sleep(100)
    }
    this.#value = next
    this.made++
  }

  /** Stops the writer, including the heartbeats of its ephemeral instance. */
  end(): void {
    clearInterval(this.#keeping)
    this.#way.end()
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '0' },
      clients: { type: 'string', default: '300' },
    },
  })
  const minutes = Number(values.minutes)
  if (!(minutes > 0)) return void process.stdout.write(HELP)
  if (enterLab()) return
  await using lab = new Lab(MEMBERS, [], true)
  await Promise.all(MEMBERS.map((name) => lab.start(name)))
  const errors: string[] = []
  const writers = startWriters(lab, Number(values.clients), errors)
  const overAt = performance.now() + minutes * 60_000
  const isOver = (): boolean => performance.now() > overAt
  const running = writers.map((writer) => writer.run(isOver))
  for (let round = 1; !isOver(); round++)
    log(`${round}. ${await pause(lab)}: ${count(writers, errors)}`)
  await Promise.all(running)
  for (const { address } of lab.members) {
    await Promise.all(writers.map((writer) => writer.verify(address)))
  }
  for (const writer of writers) writer.end()
  log(`all: ${count(writers, errors)}`)
  process.exitCode = errors.length === 0 ? 0 : 1
}

function startWriters(lab: Lab, clients: number, errors: string[]): readonly Writer[] {
  const hosts = lab.members.map(({ address }) => address)
  return Array.from({ length: clients }, (_, id) => {
    const isHttp = id % 2 === 0
    const kinds: readonly ResourceKind[] = isHttp ? KINDS.http : KINDS.grpc
    const kind = kinds[(id >> 1) % kinds.length] ?? 'config'
    const way = isHttp ? new HttpWriter(hosts) : new GrpcWriter(hosts, kind === 'ephemeral')
    return new Writer({ kind, id }, way, lab, errors)
  })
}

async function pause(lab: Lab): Promise<string> {
  const name = drawFrom(MEMBERS)
  const isMachine = Math.random() < 0.5
  const ms = 10_000 + Math.random() * 50_000
  lab.freeze(name, isMachine)
  await sleep(ms)
  lab.thaw(name)
  await sleep(2_000 + Math.random() * 10_000)
  return `${name}${isMachine ? ' and its etcd' : ''} paused for ${Math.round(ms / 1_000)} s`
}

function count(writers: readonly Writer[], errors: readonly string[]): string {
  const made = writers.reduce((sum, writer) => sum + writer.made, 0)
  const failed = writers.reduce((sum, writer) => sum + writer.failed, 0)
  const late = writers.reduce((sum, writer) => sum + writer.late, 0)
  return `${made} changes applied, ${failed} requests failed, ${late} visible late, ${errors.length} reverted`
}

function log(text: string): void {
  process.stdout.write(`${(performance.now() / 1_000).toFixed(0).padStart(5)} s  ${text}\n`)
}

await main()
// Connections left open by clients would keep the process alive.
process.exit()
