import { ifError } from 'node:assert'
import { WorkerForwarding } from '../../../../src/adapters/dns/forward/forwarding.ts'
import type { WorkerForwardSettings } from '../../../../src/adapters/dns/forward/worker-settings.ts'
import { LocalZones } from '../../../../src/core/dns/forward/local-zones.ts'
import { TABLE_HEADER } from '../../../../src/core/dns/table/layout.ts'
import { RrlPolicy, type RrlSettings } from '../../../../src/core/dns/rrl/rrl-policy.ts'
import { RATE_TABLE_BYTES } from '../../../../src/core/dns/rrl/rate-limiter.ts'
import { TOP_NAMES_BYTES } from '../../../../src/core/dns/top-names/minute-bucket.ts'
import { NameCounter } from '../../../../src/core/dns/top-names/name-counter.ts'
import { readTopNames } from '../../../../src/core/dns/top-names/top-names.ts'
import type { DnsClient } from '../../../../src/core/dns/message/client.ts'
import { FastPath } from '../../../../src/core/dns/answer/fast-path.ts'
import { Responder } from '../../../../src/core/dns/answer/responder.ts'
import { ServerCookies } from '../../../../src/core/dns/cookie/cookies.ts'
import { COUNTER_SLOTS, readScalar, type Scalar } from '../../../../src/core/dns/counters.ts'
import type { ResolvedQuestion } from '../../../../src/core/dns/forward/forwarded-names.ts'
import { RCODE } from '../../../../src/core/dns/protocol.ts'
import { TableReadGuard } from '../../../../src/core/dns/table/memory.ts'
import { BatchUdpServer } from '../../../../src/adapters/dns/udp-batch/batch-server.ts'
import { DescriptorTable } from '../../../../src/adapters/dns/udp-batch/descriptor-table.ts'
import { UpstreamSockets } from '../../../../src/adapters/dns/udp-batch/upstream-sockets.ts'
import { openLibc, type Libc } from '../../../../src/adapters/libc/libc.ts'
import { AnswerCounters } from '../../../../src/adapters/dns/answer-counters.ts'
import type { UdpEngineDeps } from '../../../../src/adapters/dns/udp-engine-interface.ts'
import type { BatchSocket } from '../../../../src/adapters/dns/worker-data.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import type { DnsFixture } from '../../../core/dns/answer/fixture.ts'

/** The engine also reads this once. Fake timers replace it with the time at which they start. */
const TIME_ORIGIN = performance.timeOrigin
const GATE: RrlSettings = {
  rate: { perSecond: 0, slip: 2, seed: [1, 2] },
  exempt: ['127.0.0.0/8', '::1/128'],
  badCookie: 'auto',
}

export interface TestBatchOptions {
  readonly libc?: Libc
  readonly gate?: RrlSettings
  readonly inherited?: readonly BatchSocket[]
  readonly forwarding?: StubForwarding
  /** Gives the engine the real forwarder, without its probes. */
  readonly forward?: WorkerForwardSettings
}

type Retry = (more: readonly ResolvedQuestion[]) => void

/** Fake forwarder that holds queries for forwarded names until the test releases them. */
export class StubForwarding implements NonNullable<UdpEngineDeps['forwarding']> {
  responder: Responder | undefined
  readonly waiting: (() => void)[] = []
  #given: readonly ResolvedQuestion[] = []

  prepare(_client: DnsClient, _now: number, given: readonly ResolvedQuestion[]): void {
    this.#given = given
  }

  /** Treats any SERVFAIL as a forwarded name, which is resolved after one attempt. */
  get isPending(): boolean {
    return this.#given.length === 0 && this.responder?.rcode === RCODE.SERVFAIL
  }

  /** Never prefetches. */
  refresh(): void {}

  postpone(_client: unknown, given: readonly ResolvedQuestion[], retry: Retry): void {
    this.waiting.push(() => retry([...given, FAILED]))
  }
}

const FAILED: ResolvedQuestion = {
  question: { name: Uint8Array.of(0), type: 1, isDnssec: false, isCheckingDisabled: false },
  outcome: { kind: 'failure', ede: 0 },
}

/** A complete batched UDP engine over a DNS fixture, with sockets in this thread. */
export interface TestBatchServer {
  readonly front: BatchUdpServer
  readonly upstreams: UpstreamSockets
  readonly descriptors: DescriptorTable
  readonly forwarder: WorkerForwarding | undefined
  readonly responder: Responder
  /** Returns the open sockets, as last reported for a successor worker. */
  readonly sockets: () => readonly BatchSocket[]
  readonly count: (scalar: Scalar) => number
  /** Returns `name count` for each queried name, most queried first. */
  readonly busiest: () => readonly string[]
}

export function openBatchServer(
  fixture: DnsFixture,
  options: TestBatchOptions = {},
): TestBatchServer {
  const { libc = openLibc(), inherited = [], forwarding } = options
  const slots = new Float64Array(new SharedArrayBuffer(COUNTER_SLOTS * 8))
  const { settings } = fixture
  const gate = openGate(options.gate)
  const names = new SharedArrayBuffer(TOP_NAMES_BYTES)
  let responder: Responder | undefined
  let sockets: readonly BatchSocket[] = inherited
  const descriptors = new DescriptorTable()
  const upstreams = new UpstreamSockets(libc, descriptors)
  const real = options.forward && openForwarding(fixture, options.forward, upstreams, slots)
  const cache = real?.forwardedNames
  const shared: UdpEngineDeps = {
    reader: new TableReadGuard(fixture.memory, 0),
    counters: new AnswerCounters(slots),
    settings: { engine: 'batch', isRealtime: false, receiveBufferBytes: 1 << 22 },
    createResponder: (output) => {
      const rng = new SeededRng(3)
      responder = new Responder(fixture.memory, { ...settings, rrl: gate }, rng, output, cache)
      return responder
    },
    openFastPath: (client) =>
      new FastPath({ memory: fixture.memory, settings, rng: new SeededRng(4), client, cache }),
    gate,
    forwarding: real ?? forwarding,
    attempts: real,
    names: new NameCounter(names, new SeededRng(5)),
  }
  const onChange = (open: readonly BatchSocket[]): void => void (sockets = open)
  const front = new BatchUdpServer(shared, libc, upstreams, onChange)
  front.adopt(inherited)
  if (responder === undefined) throw new Error('the engine has no responder')
  if (forwarding !== undefined) forwarding.responder = responder
  return {
    front,
    upstreams,
    descriptors,
    forwarder: real,
    responder,
    sockets: () => sockets,
    count: (scalar) => readScalar([slots], scalar)[0] ?? 0,
    busiest: () => {
      const counted = readTopNames([names], TIME_ORIGIN + performance.now(), 0)
      return counted.names.map(({ name, count }) => `${name} ${count}`)
    },
  }
}

function openForwarding(
  { memory }: DnsFixture,
  data: WorkerForwardSettings,
  { send, defer }: UpstreamSockets,
  slots: Float64Array,
): WorkerForwarding {
  const zones = new LocalZones(memory)
  const seedAt = (offset: number): number => memory.view.getInt32(TABLE_HEADER.SEED + offset, true)
  return new WorkerForwarding({
    data,
    hashKeys: [seedAt(0), seedAt(4)],
    slots,
    isAuthoritative: (name) => zones.has(name),
    send,
    defer,
    rng: new SeededRng(6),
    report: (event) => ifError(event.kind === 'bug' ? event.message : undefined),
  })
}

function openGate(settings: RrlSettings = GATE): RrlPolicy {
  const cookies = new ServerCookies([new Uint8Array(16).fill(7)])
  return new RrlPolicy(cookies, settings, new SharedArrayBuffer(RATE_TABLE_BYTES))
}
