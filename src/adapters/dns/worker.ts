/**
 * A DNS thread. It opens the listeners, and offers each query to the `FastPath`. Other queries go
 * through a `QueryHandler` to the `Responder`, and from there to the forwarder if necessary. Both
 * read the table that the main thread compiles into shared memory.
 */
import { setImmediate } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'
import { systemErrorCode } from '../../kernel/errors.ts'
import { BIND_ATTEMPTS_MAX } from '../../kernel/port-error.ts'
import { SeededRng, type Rng } from '../../kernel/rng.ts'
import { RrlPolicy } from '../../core/dns/rrl/rrl-policy.ts'
import type { DnsClient } from '../../core/dns/message/client.ts'
import { EmptyAnswers } from '../../core/dns/table/empty-answers.ts'
import { NameCounter } from '../../core/dns/top-names/name-counter.ts'
import { FastPath } from '../../core/dns/answer/fast-path.ts'
import { Responder, type ResponderSettings } from '../../core/dns/answer/responder.ts'
import { makeNameAliases, type NameAliases } from '../../core/dns/answer/name-variants.ts'
import { ServerCookies } from '../../core/dns/cookie/cookies.ts'
import { ForwardedDomains } from '../../core/dns/forward/forwarded-domains.ts'
import { LocalZones } from '../../core/dns/forward/local-zones.ts'
import { limitRefusalReports } from '../../core/dns/locality/refused-networks.ts'
import type { Visibility } from '../../core/dns/locality/views.ts'
import { QueryLogWriter } from '../../core/dns/query-log/ring.ts'
import { TransferLimits } from '../../core/dns/transfer/limits.ts'
import { UpdateGate } from '../../core/dns/update/update-gate.ts'
import { TABLE_HEADER } from '../../core/dns/table/layout.ts'
import {
  markStaleIfOverdue,
  openTable,
  TableReadGuard,
  type TableMemory,
} from '../../core/dns/table/memory.ts'
import { probeTcpPort } from './port-check.ts'
import { QueryHandler } from './query-handler.ts'
import type { DohServer, DohDeps } from './doh.ts'
import type { DotServer } from './dot.ts'
import { CryptoRng } from './forward/crypto-rng.ts'
import { NODE_UPSTREAM_IO, type UpstreamIo } from './forward/exchange.ts'
import { ForwardStatusHandler } from './forward/status-handler.ts'
import type { ForwardStatusRequest } from './forward/worker-messages.ts'
import { WorkerForwarding } from './forward/forwarding.ts'
import { TCP_OUTPUT_BYTES, type DnsTcpDeps } from './tcp-deps.ts'
import { DnsTcpServer } from './tcp.ts'
import type { TlsIdentity } from '../tls/server-options.ts'
import type { KnownAskers } from '../../core/dns/selection/asker.ts'
import { AnswerCounters } from './answer-counters.ts'
import { TransferProxy } from './transfer/transfer-proxy.ts'
import { BatchUdpServer } from './udp-batch/batch-server.ts'
import { DescriptorTable } from './udp-batch/descriptor-table.ts'
import { UpstreamSockets } from './udp-batch/upstream-sockets.ts'
import { openLibc } from '../libc/libc.ts'
import { openNotifySocket } from '../systemd/notify-socket.ts'
import { SocketKeeper, type SocketKeeperOptions } from './socket-keeper.ts'
import { setRealtimePriority } from './udp-batch/realtime.ts'
import { DgramServer } from './dgram-server.ts'
import type { UdpEngine, UdpEngineDeps } from './udp-engine-interface.ts'
import type { ForwardRouting } from './forward/worker-settings.ts'
import type {
  BindFailure,
  ClientNetworks,
  FromWorker,
  DnsPorts,
  ToWorker,
  DnsWorkerData,
} from './worker-data.ts'
import { LookupQueue } from '../../core/dns/callers/lookup-queue.ts'

/** Interval at which the worker reports liveness and the zone serial that it sees. */
const ALIVE_MS = 250
/** How long a stopping worker waits for in-flight upstream queries. */
const UPSTREAM_DRAIN_MS = 1_000
const DNS_PORT = 53

type ListenMessage = Extract<ToWorker, { readonly kind: 'listen' }>

interface BindResult {
  readonly bound: DnsPorts
  readonly failed: readonly BindFailure[]
}

interface TlsServerFactories {
  readonly openDot: (deps: DnsTcpDeps) => DotServer
  readonly openDoh: (deps: DohDeps) => DohServer
}

/**
 * A DNS worker. It owns its sockets and answers from shared memory, without involving the main
 * thread.
 */
class DnsWorker {
  readonly #udp: UdpEngine
  readonly #keeper: SocketKeeper
  /** Addresses that are open on all transports. */
  readonly #open = new Set<string>()
  readonly #tcp: DnsTcpServer
  readonly #dot: DotServer | undefined
  readonly #doh: DohServer | undefined
  readonly #counters: AnswerCounters
  readonly #rng: Rng
  readonly #cookies: ServerCookies
  readonly #gate: RrlPolicy
  readonly aliases: NameAliases
  readonly #forwarding: WorkerForwarding
  readonly #forwardedDomains = new ForwardedDomains()
  readonly transfers: TransferProxy = new TransferProxy(post)
  readonly updates: UpdateGate
  readonly #createForwardHandler: () => ForwardStatusHandler
  #forwardHandler: ForwardStatusHandler | undefined
  /** Changed in place, because every responder holds this object. */
  readonly #askers: KnownAskers
  /** Changed in place, for the same reason. */
  readonly visibility: Visibility
  readonly #callers: LookupQueue | undefined
  readonly #alive: NodeJS.Timeout

  constructor(data: DnsWorkerData, secure: TlsServerFactories | undefined) {
    const table = openTable(data.table)
    const reader = new TableReadGuard(table, data.worker)
    this.aliases = makeNameAliases(data.groupAliases, data.namespaceAliases)
    const transfer = transferSettings(data, this.transfers)
    this.#cookies = new ServerCookies(data.gate.secrets)
    const gate = (this.#gate = new RrlPolicy(this.#cookies, data.gate.settings, data.gate.table))
    const emptyAnswers = data.emptyAnswers && new EmptyAnswers(data.emptyAnswers)
    const forwardedDomains = this.#forwardedDomains
    forwardedDomains.set(data.forward.routing.domains)
    this.#askers = data.responder.askers
    const counters = (this.#counters = new AnswerCounters(new Float64Array(data.counters)))
    const updates = (this.updates = openUpdateGate(data, counters))
    const hooks = { updates, rrl: gate, monotonicNow, emptyAnswers, forwardedDomains }
    const callers = (this.#callers = data.callers && new LookupQueue(data.callers, data.worker))
    const visibility = (this.visibility = data.responder.visibility ?? { views: [] })
    const live = { nameAliases: this.aliases, visibility, ...REPORTERS }
    const settings = { ...data.responder, ...live, transfer, callers, ...hooks }
    const rng = (this.#rng = new SeededRng(data.seed))
    this.setQueryLog(data.queryLog)
    const keeper = (this.#keeper = openKeeper(data))
    const { io, openEngine } = prepareEngine(data, keeper)
    const forwarding = (this.#forwarding = openForwarding(data, table, reader, io))
    const createResponder = (output: Uint8Array, own = settings): Responder =>
      new Responder(table, own, rng, output, forwarding.forwardedNames)
    this.#createForwardHandler = () => {
      const output = new Uint8Array(TCP_OUTPUT_BYTES)
      const responder = createResponder(output, { ...settings, callers: undefined })
      return new ForwardStatusHandler({ responder, output, reader, forwarding })
    }
    const tcpOutput = new Uint8Array(TCP_OUTPUT_BYTES)
    const foreign = forwarding.forwardedNames
    const openFastPath = (client: DnsClient): FastPath =>
      new FastPath({ memory: table, settings, rng, client, cache: foreign })
    const names = new NameCounter(data.names, rng)
    const shared = { reader, counters, forwarding, names, keeper }
    const udp = { ...shared, createResponder, openFastPath, gate, settings: data.udp }
    if (data.udp.isRealtime) becomeRealtime()
    this.#udp = openEngine({ ...udp, attempts: forwarding })
    // Stream transports handle one query at a time, so they share the responder and its output
    // buffer.
    const responder = createResponder(tcpOutput)
    const { client } = responder
    const handlerDeps = { ...shared, responder }
    const fast = new FastPath({ memory: table, settings, rng, client, cache: foreign, isTcp: true })
    const tcp = (proto: 1 | 2): DnsTcpDeps => ({
      ...shared,
      proto,
      handler: new QueryHandler({ ...handlerDeps, proto }),
      client,
      output: tcpOutput,
      outputView: new DataView(tcpOutput.buffer),
      fast,
      settings: data.tcp,
      transfers: this.transfers,
    })
    this.#tcp = new DnsTcpServer(tcp(1))
    this.#dot = secure?.openDot(tcp(2))
    const doh = { ...handlerDeps, settings: data.tcp, proxies: data.proxies, output: tcpOutput }
    this.#doh = secure?.openDoh(doh)
    this.#alive = this.#startReports(table)
  }

  /** Keeps this thread's clocks and gauges current. */
  #startReports(table: TableMemory): NodeJS.Timeout {
    const counters = this.#counters
    const reportAlive = (): void => {
      this.#cookies.unixSeconds = Math.floor(Date.now() / 1_000)
      this.#callers?.tick(this.#cookies.unixSeconds)
      counters.set('alive_ms', performance.timeOrigin + performance.now())
      markStaleIfOverdue(table, monotonicNow())
      this.#udp.reportLosses()
      this.#forwarding.updateGauges()
      counters.set('updates_waiting', this.updates.waiting)
      counters.set('serial_seen', Atomics.load(table.words, TABLE_HEADER.SERIAL >> 2) >>> 0)
    }
    // Report immediately, so that a server that has just started is ready.
    reportAlive()
    return setInterval(reportAlive, ALIVE_MS)
  }

  /**
   * Opens and closes sockets to match `addresses`. A failure to bind one address does not affect
   * the others.
   */
  async listen(message: ListenMessage): Promise<void> {
    const { addresses, inherited } = message
    const batch = this.#udp instanceof BatchUdpServer ? this.#udp : undefined
    this.#keeper.adopt(inherited)
    batch?.adopt(inherited.filter(({ kind }) => kind === 'batch'))
    const { bound, failed } = await this.#bindWithRetries(message)
    // The kernel would keep delivering queries to a socket that is open but not served.
    batch?.closeUnclaimed()
    const ports = Object.values(bound)
    this.#keeper.retain(({ address, port }) => this.#open.has(address) && ports.includes(port))
    // The program that holds a failed address may be an upstream.
    const served = addresses.filter((each) => !failed.some(({ address }) => address === each))
    this.#forwarding.setListenAddresses({ addresses: served, port: bound.dns })
    post({ kind: 'listening', ports: bound, failed })
  }

  /** Starts over if a port that the system chose on one address is in use on another. */
  async #bindWithRetries(message: ListenMessage): Promise<BindResult> {
    const configured = Object.values(message.ports)
    const isBadChoice = ({ port, code }: BindFailure): boolean =>
      code === 'EADDRINUSE' && configured.includes(0) && !configured.includes(port)
    for (let attempt = 1; ; attempt++) {
      const result = await this.#bind(message)
      if (!result.failed.some(isBadChoice) || attempt === BIND_ATTEMPTS_MAX) return result
      for (const address of this.#open) this.#close(address)
    }
  }

  async #bind({ addresses, wildcards, ports }: ListenMessage): Promise<BindResult> {
    const desired = new Set(addresses)
    let bound = ports
    for (const wildcard of this.#usableWildcards(wildcards, ports)) {
      const covered = addresses.filter(
        (address) => address.includes(':') === wildcard.includes(':'),
      )
      const opened = await this.#openWildcard(wildcard, covered, bound)
      if (opened === undefined) continue
      bound = opened
      desired.add(wildcard)
      for (const address of covered) desired.delete(address)
    }
    for (const address of this.#open) if (!desired.has(address)) this.#close(address)
    const failed: BindFailure[] = []
    for (const address of desired) {
      if (this.#open.has(address)) continue
      try {
        bound = await this.#openAll(address, bound)
      } catch (error) {
        failed.push({ address, port: portOf(error) ?? bound.dns, code: systemErrorCode(error) })
      }
    }
    return { bound, failed }
  }

  /**
   * Returns the wildcard addresses (`0.0.0.0`, `::`) that can be bound directly instead of being
   * expanded to individual addresses. Returns none if the UDP engine cannot respond from the
   * queried address. Also returns none for port 53, on which stub resolvers and container DNS
   * servers bind individual addresses.
   */
  #usableWildcards(wildcards: readonly string[], { dns }: DnsPorts): readonly string[] {
    return this.#udp.canAnswerFromAny && dns !== DNS_PORT ? wildcards : []
  }

  /**
   * Binds a wildcard address, which covers all current and future addresses of its family. Returns
   * undefined if that fails, for example because another process holds the port on one address; the
   * caller then binds each address separately.
   */
  async #openWildcard(
    wildcard: string,
    covered: readonly string[],
    ports: DnsPorts,
  ): Promise<DnsPorts | undefined> {
    if (this.#open.has(wildcard)) return ports
    if (covered.some((address) => this.#open.has(address))) return undefined
    try {
      return await this.#openAll(wildcard, ports)
    } catch {
      return undefined
    }
  }

  /**
   * Answers the queries already received, then closes the sockets. With `leaveStored`, systemd
   * keeps the sockets open, and later queries wait in them for the next process.
   */
  async stop(leaveStored: boolean): Promise<void> {
    clearInterval(this.#alive)
    if (leaveStored) this.#keeper.leaveStored()
    // The first tick may already be past its poll phase; the second accepts pending connections.
    await setImmediate()
    await setImmediate()
    this.#doh?.closeListeners()
    await Promise.all([this.#tcp.drain(), this.#dot?.drain()])
    await this.#udp.drain()
    // A query that is received from now on might be forwarded too late to be answered.
    this.#udp.pause()
    // Read the queries that have arrived on open connections.
    await setImmediate()
    await setImmediate()
    await this.#forwarding.drain(UPSTREAM_DRAIN_MS)
    for (const address of this.#udp.addresses) this.#udp.close(address)
    this.#tcp.stop()
    this.#dot?.stop()
    this.#doh?.stop()
    this.#keeper.retain(() => false)
    this.#forwarding.close()
    this.#callers?.flush()
    post({ kind: 'stopped' })
  }

  /**
   * Handles a request from the main thread for this worker's DNS forwarding status. The handler is
   * created on first use, because most workers never receive such a request.
   */
  handleForwardRequest(request: ForwardStatusRequest): void {
    const handler = (this.#forwardHandler ??= this.#createForwardHandler())
    this.#forwarding.guard(() => handler.handle(request, post))
  }

  /** An exception ends this thread, so that its replacement starts with the new routes. */
  setRouting(routing: ForwardRouting): void {
    this.#forwardedDomains.set(routing.domains)
    this.#forwarding.setRouting(routing)
  }

  setNetworks({ allow, rateExempt, askers }: ClientNetworks): void {
    this.#gate.setExempt(rateExempt)
    this.#forwarding.setAllowed(allow)
    Object.assign(this.#askers, askers)
  }

  /** Sets the certificate for new connections. */
  setIdentity(identity: TlsIdentity): void {
    this.#dot?.setIdentity(identity)
    this.#doh?.setIdentity(identity)
  }

  setQueryLog(log: DnsWorkerData['queryLog']): void {
    this.#counters.setQueryLog(log && new QueryLogWriter(log.ring, log.sample, this.#rng))
  }

  setSecrets(secrets: readonly Uint8Array[]): void {
    this.#cookies.setSecrets(secrets)
  }

  /** Opens an address on all transports, or on none if any of them fails. */
  async #openAll(address: string, { dns, dot, doh }: DnsPorts): Promise<DnsPorts> {
    try {
      const bound = {
        dns: await this.#openPlain(address, dns),
        dot: dot === undefined ? undefined : await this.#dot?.listen(address, dot),
        doh: doh === undefined ? undefined : await this.#doh?.listen(address, doh),
      }
      this.#open.add(address)
      return bound
    } catch (error) {
      this.#close(address)
      throw error
    }
  }

  #close(address: string): void {
    this.#open.delete(address)
    this.#udp.close(address)
    this.#tcp.close(address)
    this.#dot?.close(address)
    this.#doh?.close(address)
  }

  /**
   * Opens UDP and TCP on the same port and returns that port. With port 0, the system chooses a
   * free UDP port; if that port is in use for TCP, another is tried.
   */
  async #openPlain(address: string, port: number): Promise<number> {
    for (let attempt = 1; ; attempt++) {
      const bound = await this.#udp.listen(address, port)
      try {
        // Listening alone would also succeed beside another Cairn, and share its connections.
        if (port === 0) await probeTcpPort(address, bound)
        await this.#tcp.listen(address, bound)
        return bound
      } catch (error) {
        this.#udp.close(address)
        if (port !== 0 || attempt === BIND_ATTEMPTS_MAX) throw error
      }
    }
  }
}

function transferSettings(
  { access, transfersPerSecond }: DnsWorkerData,
  proxy: TransferProxy,
): NonNullable<ResponderSettings['transfer']> {
  return {
    access,
    limits: new TransferLimits(transfersPerSecond),
    now: () => Math.floor(Date.now() / 1000),
    onSecondary: (request) => proxy.report(request),
  }
}

function openUpdateGate(data: DnsWorkerData, counters: AnswerCounters): UpdateGate {
  const gate = new UpdateGate({
    waitingMax: data.updatesWaitingMax,
    submit: (update, receivedAt) => post({ kind: 'update', update, receivedAt }),
    report: (rejection) => post({ kind: 'update_rejected', rejection }),
    count: (result) => counters.add(`update_${result}`, 1),
  })
  gate.setAccess(data.updateAccess)
  return gate
}

/** Returns the engine's upstream side first, because the engine itself needs the forwarder. */
function prepareEngine(
  { udp, descriptors }: DnsWorkerData,
  keeper: SocketKeeper,
): { io: UpstreamIo; openEngine: (deps: UdpEngineDeps) => UdpEngine } {
  if (udp.engine === 'dgram')
    return { io: NODE_UPSTREAM_IO, openEngine: (deps) => new DgramServer(deps) }
  const libc = openLibc()
  const io = new UpstreamSockets(libc, new DescriptorTable(descriptors))
  return {
    io,
    openEngine: (deps) => new BatchUdpServer(deps, libc, io, (all) => keeper.setBatchSockets(all)),
  }
}

function openForwarding(
  { forward, counters }: DnsWorkerData,
  table: TableMemory,
  reader: TableReadGuard,
  { send, defer }: UpstreamIo,
): WorkerForwarding {
  const own = new LocalZones(table)
  // Called when an upstream responds, never during a query, so the read guard is free.
  const isOurs = (name: Uint8Array): boolean => {
    reader.enter()
    try {
      return own.has(name)
    } finally {
      reader.leave()
    }
  }
  const slots = new Float64Array(counters)
  const hashKeys = [
    table.view.getInt32(TABLE_HEADER.SEED, true),
    table.view.getInt32(TABLE_HEADER.SEED + 4, true),
  ] as const
  return new WorkerForwarding({
    data: forward,
    hashKeys,
    slots,
    isAuthoritative: isOurs,
    send,
    defer,
    rng: new CryptoRng(),
    report: (event) => post({ kind: 'forward_event', event }),
  })
}

function becomeRealtime(): void {
  try {
    setRealtimePriority(openLibc())
  } catch (error) {
    post({ kind: 'realtime_refused', code: systemErrorCode(error) })
  }
}

function connectSystemd(notifySocket: string): SocketKeeperOptions['systemd'] {
  const libc = openLibc()
  return { libc, notify: openNotifySocket(libc, notifySocket) }
}

function openKeeper({ worker, notifySocket, udp }: DnsWorkerData): SocketKeeper {
  return new SocketKeeper({
    worker,
    floatingAddress: udp.floatingAddress,
    systemd: notifySocket === undefined ? undefined : connectSystemd(notifySocket),
    onChange: (sockets) => post({ kind: 'sockets', sockets }),
  })
}

function portOf(error: unknown): number | undefined {
  return error instanceof Error && 'port' in error ? Number(error.port) : undefined
}

function post(message: FromWorker): void {
  parentPort?.postMessage(message)
}

/**
 * Imports the DoT and DoH servers. They are large, so only a server with a certificate loads them.
 */
async function loadTlsServers(identity: TlsIdentity): Promise<TlsServerFactories> {
  const [dot, doh] = await Promise.all([import('./dot.ts'), import('./doh.ts')])
  return {
    openDot: (deps) => new dot.DotServer(deps, identity),
    openDoh: (deps) => new doh.DohServer(deps, identity),
  }
}

const REPORTERS: Pick<ResponderSettings, 'onServiceWithheld' | 'onRateLimited'> = {
  onServiceWithheld: limitRefusalReports(
    (client) => post({ kind: 'service_withheld', client }),
    monotonicNow,
  ),
  onRateLimited: limitRefusalReports(
    (client) => post({ kind: 'rate_limited', client }),
    monotonicNow,
  ),
}
const data: DnsWorkerData = workerData
const worker = new DnsWorker(data, data.tls && (await loadTlsServers(data.tls)))
parentPort?.on('message', (message: ToWorker) => {
  if (message.kind === 'stop') void worker.stop(message.leaveStored)
  else if (message.kind === 'listen') void worker.listen(message)
  else if (message.kind === 'tls') worker.setIdentity(message.identity)
  else if (message.kind === 'cookies') worker.setSecrets(message.secrets)
  else if (message.kind === 'query_log') worker.setQueryLog(message.queryLog)
  else if (message.kind === 'aliases') worker.aliases.setNamespaces(message.namespaces)
  else if (message.kind === 'routing') worker.setRouting(message.routing)
  else if (message.kind === 'networks') worker.setNetworks(message.networks)
  else if (message.kind === 'visibility') Object.assign(worker.visibility, message.visibility)
  else if (message.kind === 'forward_inquiry') worker.handleForwardRequest(message)
  else if (message.kind === 'update_access') worker.updates.setAccess(message.access)
  else if (message.kind === 'update_done') worker.updates.finish(message.signature, message.outcome)
  else worker.transfers.handle(message)
})

/** All threads of a process share the origin of this clock. */
function monotonicNow(): number {
  return performance.now()
}
