import { closeSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { TOP_NAMES_BYTES } from '../../core/dns/top-names/minute-bucket.ts'
import { readTopNames, type TopNames } from '../../core/dns/top-names/top-names.ts'
import type { RefusedClient } from '../../core/dns/locality/refused-networks.ts'
import type { Visibility } from '../../core/dns/locality/views.ts'
import type { ForwardedAnswer } from '../../core/dns/explain/forwarded-answer.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { PortError } from '../../kernel/port-error.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'
import { COUNTER_SLOTS, readScalar } from '../../core/dns/counters.ts'
import { clearReaderSlot, type TableMemory } from '../../core/dns/table/memory.ts'
import { READERS_MAX } from '../../core/dns/table/layout.ts'
import type { UpdateAccess } from '../../core/dns/update/outcome.ts'
import type { Telemetry } from '../../engine/ports.ts'
import { AddressClaims } from './address-claims.ts'
import type { HostNetwork } from './host-network.ts'
import { expandWildcards, hasWildcard } from './local-addresses.ts'
import type { ForwardRouting } from './forward/worker-settings.ts'
import { ForwardStatusRequests } from './forward/status-requests.ts'
import type {
  ForwardEvent,
  ForwardStatusReply,
  ForwardStatusRequest,
} from './forward/worker-messages.ts'
import { findSocketError, querySelf, type SelfTestResult } from './self-query.ts'
import { QueryLog } from './query-log.ts'
import { probePort, probeTcpPort } from './port-check.ts'
import type { TlsIdentity } from '../tls/server-options.ts'
import type { FromTransferProxy } from './transfer/worker-messages.ts'
import type { TransferThread } from './transfer/transfer-thread.ts'
import type { StoredSockets } from './stored-sockets.ts'
import { DescriptorTable } from './udp-batch/descriptor-table.ts'
import { UnboundAddresses } from './unbound-addresses.ts'
import { relayUpdate, type UpdateHandler } from './update-relay.ts'
import type {
  BindFailure,
  ClientNetworks,
  FromWorker,
  DnsPorts,
  KeptSocket,
  ToWorker,
  DnsWorkerData,
} from './worker-data.ts'
import { formatAddress } from '../../kernel/address.ts'

/**
 * Lookups for dead names survive a garbage collection. V8 would enlarge the young generation for
 * them, and each collection would then delay all other queries for longer.
 */
const YOUNG_HEAP_MB = 3
/** Delay before a dead worker is replaced. */
const RESTART_MS = 100
/** Time that a worker gets to stop before it is terminated. */
const STOP_MS = 2_000
/** Stands for the main thread in `UnboundAddresses`. */
const MAIN_THREAD = -1

export interface DnsWorkerPoolOptions {
  readonly workers: number
  readonly listen: readonly string[]
  readonly network: Pick<HostNetwork, 'interfaces' | 'extraAddresses'>
  readonly ports: DnsPorts
  readonly memory: TableMemory
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Startup data common to all workers. The pool adds the per-worker fields. */
  readonly shared: Omit<
    DnsWorkerData,
    'worker' | 'table' | 'counters' | 'names' | 'descriptors' | 'seed' | 'queryLog' | 'notifySocket'
  >
  /**
   * Sampling interval of the query log: with 100, one response in 100 is logged. 0 disables the
   * query log.
   */
  readonly logSample: number
  /** Undefined unless systemd keeps the sockets open across restarts. */
  readonly systemd?: { readonly notifySocket: string; readonly sockets: StoredSockets } | undefined
  /** Returns a new random seed for each worker start. */
  readonly seed: () => number
}

type Listening = Extract<FromWorker, { readonly kind: 'listening' }>

interface RunningWorker {
  readonly worker: Worker
  readonly index: number
  /** Settles when the worker is listening or has failed to bind. */
  readonly listening: PromiseWithResolvers<DnsPorts>
}

/** Starts the DNS worker threads, assigns their listen addresses and replaces workers that die. */
export class DnsWorkerPool {
  /** Receives some of the clients that are refused a service because they are not nearby. */
  onServiceWithheld: ((client: RefusedClient) => void) | undefined
  /** Receives clients whose queries for existing names exceed the rate limit. */
  onRateLimited: ((client: RefusedClient) => void) | undefined
  /** Handles zone transfers. Undefined while no client is allowed to request them. */
  transfers: Pick<TransferThread, 'handle' | 'dropWorker'> | undefined
  /** Applies dynamic updates. Set it before the workers get a stored zone. */
  updates: UpdateHandler | undefined
  readonly #options: DnsWorkerPoolOptions
  readonly #counters: readonly SharedArrayBuffer[]
  /** Per-worker buffers that count queried names. */
  readonly #names: readonly SharedArrayBuffer[]
  readonly #openedMs = wallMs()
  #shared: DnsWorkerPoolOptions['shared']
  readonly #running = new Map<number, RunningWorker>()
  #listen: readonly string[]
  #addresses: readonly string[]
  #ports: DnsPorts
  readonly #unbound: UnboundAddresses
  readonly #claims = new AddressClaims((address) => this.#probe(address))
  /** True if an address that a wildcard covers is left to another program. */
  #hasRefusals = false
  #isUpdating = false
  readonly #forwardRequests = new ForwardStatusRequests()
  /** The result of the last query to each listen address. */
  readonly #failures = new Map<string, string | undefined>()
  readonly #deaths = new RepeatedFailures<string>()
  /** True once the workers listen, if a wildcard makes their addresses follow the host's. */
  #followsHost = false
  #queryLog: QueryLog | undefined
  #logSample = 0
  /** Each worker's kept sockets, which outlive the worker. */
  readonly #sockets = new Map<number, readonly KeptSocket[]>()
  #isStarted = false
  #isStopping = false

  constructor(options: DnsWorkerPoolOptions) {
    this.#options = options
    this.#listen = options.listen
    this.#ports = options.ports
    this.#unbound = new UnboundAddresses(options.telemetry)
    this.#shared = options.shared
    this.#addresses = this.#listAddresses()
    this.#counters = Array.from(
      { length: Math.min(options.workers, READERS_MAX) },
      () => new SharedArrayBuffer(COUNTER_SLOTS * 8),
    )
    this.#names = this.#counters.map(() => new SharedArrayBuffer(TOP_NAMES_BYTES))
    this.setLogSample(options.logSample)
    options.systemd?.sockets.retain((socket) => this.#isConfigured(socket))
  }

  /**
   * Spawns the workers so that they load their code while the main thread loads its state. Nothing
   * listens yet.
   */
  spawn(): void {
    for (const [index, counters] of this.#counters.entries()) this.#spawnWorker(index, counters)
  }

  /** Resolves when every worker listens on every address. Rejects if an address cannot be bound. */
  async start(): Promise<void> {
    this.#isStarted = true
    this.#addresses = this.#listAddresses()
    await this.#dropAbsentLoopback()
    for (const address of this.#addresses) if (this.#isRequired(address)) await this.#probe(address)
    this.#addresses = await this.#claim(this.#addresses, (address) => this.#isRequired(address))
    for (const index of this.#counters.keys()) {
      this.#sockets.set(index, this.#options.systemd?.sockets.take(index) ?? [])
    }
    // If the port is 0, the first worker chooses it for the others.
    for (const index of this.#counters.keys()) await this.#startWorker(index)
    this.#followsHost = hasWildcard(this.#listen)
  }

  get port(): number {
    return this.#ports.dns
  }

  get ports(): DnsPorts {
    return this.#ports
  }

  /** Sets the certificate for new connections, including those of replacement workers. */
  setIdentity(identity: TlsIdentity): void {
    this.#shared = { ...this.#shared, tls: identity }
    this.#sendAll({ kind: 'tls', identity })
  }

  /**
   * Sets the DNS cookie secrets. The first generates cookies, and all are accepted for validation.
   */
  setSecrets(secrets: readonly Uint8Array[]): void {
    this.#shared = { ...this.#shared, gate: { ...this.#shared.gate, secrets } }
    this.#sendAll({ kind: 'cookies', secrets })
  }

  /** Logs one in `sample` responses from now on, or none if it is 0. */
  setLogSample(sample: number): void {
    if (sample === this.#logSample) return
    this.#logSample = sample
    this.#queryLog?.[Symbol.dispose]()
    const { telemetry } = this.#options
    this.#queryLog = sample > 0 ? new QueryLog(this.#counters.length, telemetry) : undefined
    for (const { worker, index } of this.#running.values())
      this.#send(worker, { kind: 'query_log', queryLog: this.#queryLogOf(index) })
  }

  /** Sets the DNS aliases of namespaces, as a map from label to namespace ID. */
  setNamespaceAliases(namespaces: ReadonlyMap<string, string>): void {
    this.#shared = { ...this.#shared, namespaceAliases: namespaces }
    this.#sendAll({ kind: 'aliases', namespaces })
  }

  /** Sets the stored zones and their keys, also for replacement workers. */
  setUpdateAccess(access: UpdateAccess): void {
    this.#shared = { ...this.#shared, updateAccess: access }
    this.#sendAll({ kind: 'update_access', access })
  }

  /** Sets the forwarding routes, including those of replacement workers. */
  setRouting(routing: ForwardRouting): void {
    this.#shared = { ...this.#shared, forward: { ...this.#shared.forward, routing } }
    this.#sendAll({ kind: 'routing', routing })
  }

  /** Sets the networks that depend on the host's addresses, also for replacement workers. */
  setNetworks(networks: ClientNetworks): void {
    const forward = { ...this.#shared.forward, allow: networks.allow }
    const responder = { ...this.#shared.responder, askers: networks.askers }
    const settings = { ...this.#shared.gate.settings, exempt: networks.rateExempt }
    this.#shared = { ...this.#shared, forward, responder, gate: { ...this.#shared.gate, settings } }
    this.#sendAll({ kind: 'networks', networks })
  }

  /** Sets which clients see which names, also for replacement workers. */
  setVisibility(visibility: Visibility): void {
    this.#shared = { ...this.#shared, responder: { ...this.#shared.responder, visibility } }
    this.#sendAll({ kind: 'visibility', visibility })
  }

  /** The listen addresses as configured, including wildcards. */
  get listening(): readonly string[] {
    return this.#listen
  }

  /** Name of the UDP engine in use. */
  get engine(): string {
    return this.#shared.udp.engine
  }

  /**
   * Resolves a query for a forwarded name on the first DNS worker, as if `client` had sent it.
   * Other workers may answer differently, because each has its own cache.
   */
  async resolveForwarded(packet: Uint8Array, client: string): Promise<ForwardedAnswer | undefined> {
    const [first] = this.#running.values()
    const reply =
      first &&
      this.#forwardRequests.request((message) => this.#send(first.worker, message), {
        question: { packet, client },
      })
    return (await reply)?.answer
  }

  /** Returns each worker's view of its upstream servers, after an optional flush. */
  askForwarders(task: Pick<ForwardStatusRequest, 'flush'>): Promise<readonly ForwardStatusReply[]> {
    const replies = Array.from(this.#running.values(), ({ worker }) => {
      return this.#forwardRequests.request((message) => this.#send(worker, message), task)
    })
    return Promise.all(replies)
  }

  /**
   * Resolves once every worker has applied the settings that were sent to it so far. A worker takes
   * its messages in order, so a reply to any request proves that. Rejects if one does not reply.
   */
  async whenSettingsApplied(): Promise<void> {
    await this.askForwarders({})
  }

  /** Live views of the workers' counters, in worker order. */
  get counters(): readonly Float64Array[] {
    return this.#counters.map((buffer) => new Float64Array(buffer))
  }

  /** The most queried names across all workers. */
  get topNames(): TopNames {
    return readTopNames(this.#names, wallMs(), this.#openedMs)
  }

  /** Returns why queries go unanswered, or undefined. */
  async findFailure(): Promise<SelfTestResult> {
    const [death] = this.#deaths.list(performance.now())
    if (death !== undefined) return { failure: `its threads keep dying (${death})` }
    // An address that cannot be tested now keeps its previous result.
    const tests = await Promise.allSettled(
      this.#listen.map(async (address) =>
        this.#failures.set(address, await querySelf(address, this.port)),
      ),
    )
    return { failure: this.#failures.values().find(Boolean), socketError: findSocketError(tests) }
  }

  /** Returns whether every worker has reported liveness within the last `ms`. */
  isAlive(nowMs: number, ms: number): boolean {
    return readScalar(this.counters, 'alive_ms').every((aliveMs) => nowMs - aliveMs < ms)
  }

  /**
   * Stops the workers after they answer the queries already received, then closes the sockets. With
   * `leaveStored`, systemd keeps them open for the next process.
   */
  async stop(leaveStored: boolean): Promise<void> {
    this.#isStopping = true
    const workers = [...this.#running.values()]
    await Promise.all(workers.map((running) => this.#stopWorker(running, leaveStored)))
    this.#queryLog?.[Symbol.dispose]()
    // Close sockets left behind by dead workers.
    const store = leaveStored ? undefined : this.#options.systemd?.sockets
    for (const socket of [...this.#sockets.values()].flat()) {
      if (store === undefined) closeSync(socket.fd)
      else store.discard(socket)
    }
    this.#sockets.clear()
  }

  /** Returns whether a socket of the previous process matches the current settings. */
  #isConfigured({ worker, kind, address, port }: KeptSocket): boolean {
    const { dns, dot, doh } = this.#ports
    const isPortUsed =
      kind === 'tcp' ? [dns, dot, doh].includes(port) : kind === this.engine && port === dns
    const isAddressUsed = this.#addresses.includes(address) || this.#listen.includes(address)
    return worker < this.#counters.length && isPortUsed && isAddressUsed
  }

  /**
   * Removes `::1` from the listen addresses if IPv6 is disabled on the host. This is not an error,
   * because `::1` is in the list by default.
   */
  async #dropAbsentLoopback(): Promise<void> {
    if (!this.#addresses.includes('::1') || this.#addresses.length === 1) return
    try {
      await probePort('::1', 0)
    } catch {
      this.#listen = this.#listen.filter((address) => address !== '::1')
      this.#addresses = this.#addresses.filter((address) => address !== '::1')
    }
  }

  async #startWorker(index: number): Promise<void> {
    const counters = this.#counters[index]
    if (counters === undefined) return
    const { worker, listening } = this.#running.get(index) ?? this.#spawnWorker(index, counters)
    this.#send(worker, this.#listenMessage(this.#sockets.get(index)))
    this.#ports = await listening.promise
  }

  #spawnWorker(index: number, counters: SharedArrayBuffer): RunningWorker {
    const names = this.#names[index] ?? new SharedArrayBuffer(TOP_NAMES_BYTES)
    const descriptors = new DescriptorTable()
    const workerData: DnsWorkerData = {
      ...this.#shared,
      worker: index,
      table: this.#options.memory.buffer,
      counters,
      names,
      descriptors: descriptors.buffer,
      seed: this.#options.seed(),
      queryLog: this.#queryLogOf(index),
      notifySocket: this.#options.systemd?.notifySocket,
    }
    // This also names the OS thread, as shown by `top -H` and `perf`.
    const name = `dns-${index}`
    const worker = new Worker(new URL('./worker.ts', import.meta.url), {
      workerData,
      name,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MB },
    })
    const listening = Promise.withResolvers<DnsPorts>()
    // The worker may exit before it is told to listen; `start` then spawns another.
    listening.promise.catch(() => undefined)
    const running = { worker, index, listening }
    this.#running.set(index, running)
    worker.on('error', (error) => this.#reportDeath(index, error))
    worker.on('exit', () => descriptors.closeAll())
    worker.on('exit', () => this.#restart(running))
    worker.on('message', (message: FromWorker) => {
      if (message.kind === 'listening') this.#onListening(running, message)
      else if (message.kind === 'sockets') this.#sockets.set(index, message.sockets)
      else if (message.kind === 'realtime_refused') this.#reportRealtimeDenied(index, message.code)
      else if (message.kind === 'forward_event') this.#logForwarding(index, message.event)
      else if (message.kind === 'service_withheld') this.onServiceWithheld?.(message.client)
      else if (message.kind === 'rate_limited') this.onRateLimited?.(message.client)
      else if (message.kind === 'forward_news') this.#forwardRequests.onReply(message)
      else if (message.kind === 'update' || message.kind === 'update_rejected')
        void (this.updates && relayUpdate(this.updates, message, (to) => this.#send(worker, to)))
      else if (message.kind !== 'stopped') this.#relayTransfer(running, message)
    })
    worker.on('exit', () => listening.reject(new CairnError('internal', 'a DNS thread exited')))
    return running
  }

  #listenMessage(inherited: readonly KeptSocket[] = []): ToWorker {
    const wildcards = this.#listen.filter((address) => !this.#hasRefusals && hasWildcard([address]))
    return { kind: 'listen', addresses: this.#addresses, wildcards, ports: this.#ports, inherited }
  }

  #queryLogOf(index: number): DnsWorkerData['queryLog'] {
    const ring = this.#queryLog?.rings[index]
    return ring && { ring, sample: this.#logSample }
  }

  /**
   * Checks that all DNS ports are free on an address. Rejects with an error that names the setting
   * to change.
   */
  async #probe(address: string): Promise<void> {
    if (address === this.#shared.udp.floatingAddress) return
    const { dns, dot, doh } = this.#ports
    const stored = this.#followsHost ? undefined : this.#options.systemd?.sockets
    const listeners = [
      ['dns.port', dns, probePort],
      ['dns.dot_port', dot, probeTcpPort],
      ['dns.doh_port', doh, probeTcpPort],
    ] as const
    for (const [setting, port, probe] of listeners) {
      if (port === undefined || stored?.covers(address, port) === true) continue
      try {
        await probe(address, port)
      } catch (error) {
        throw new PortError(setting, address, port, error)
      }
    }
  }

  #sendAll(message: ToWorker): void {
    for (const { worker } of this.#running.values()) this.#send(worker, message)
  }

  #send(worker: Worker, message: ToWorker, transferList: readonly ArrayBuffer[] = []): void {
    worker.postMessage(message, transferList)
  }

  #relayTransfer({ worker, index }: RunningWorker, message: FromTransferProxy): void {
    this.transfers?.handle(index, message, (reply, transferList) => {
      this.#send(worker, reply, transferList)
    })
  }

  #reportRealtimeDenied(worker: number, code: string): void {
    this.#options.telemetry.event('warn', 'dns_realtime_refused', { worker, code })
  }

  #logForwarding(worker: number, { kind, ...details }: ForwardEvent): void {
    const { telemetry } = this.#options
    const fields = { worker, ...details }
    if (kind === 'loop') telemetry.event('warn', 'dns_upstream_loop', fields)
    else if (kind === 'failure') telemetry.event('warn', 'dns_forward_failed', fields)
    else telemetry.event('error', 'dns_forward_error', fields)
  }

  #reportDeath(worker: number, error: unknown): void {
    const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
    this.#options.telemetry.event('error', 'dns_worker_died', { worker, message })
    this.#deaths.record('', errorMessage(error).slice(0, 200), performance.now())
  }

  /**
   * Replaces a worker that exited. The other workers share its table and port and keep answering.
   */
  #restart(running: RunningWorker): void {
    if (this.#running.get(running.index) === running) {
      this.#running.delete(running.index)
      // Release its reader slot, so that memory can be reclaimed before the replacement listens.
      clearReaderSlot(this.#options.memory, running.index)
    }
    this.transfers?.dropWorker(running.index)
    if (this.#isStopping || !this.#isStarted) return
    setTimeout(() => {
      if (this.#isStopping) return
      this.#startWorker(running.index).catch((error: unknown) => {
        this.#reportDeath(running.index, error)
        // Terminate a worker that cannot listen, for example because its port is now in use. Its
        // exit triggers the next attempt.
        void this.#running.get(running.index)?.worker.terminate()
      })
    }, RESTART_MS)
  }

  /**
   * Handles a worker's report of the addresses that it failed to bind. At startup, each required
   * address must be bound. After startup with a wildcard listen address, one bound address is
   * enough, because the failed addresses are retried periodically.
   */
  #onListening({ index, listening }: RunningWorker, { ports, failed }: Listening): void {
    const first = failed.find(({ address }) => this.#isRequired(address))
    if (this.#followsHost || first === undefined) this.#unbound.record(index, failed)
    const isUseful = this.#followsHost && failed.length < this.#addresses.length
    if (first === undefined || isUseful) listening.resolve(ports)
    else listening.reject(portError(first))
  }

  /** Returns false for an address such as that of libvirt's idle bridge, which dnsmasq serves. */
  #isRequired(address: string): boolean {
    return !this.#options.network.extraAddresses.includes(address)
  }

  #listAddresses(): readonly string[] {
    const { floatingAddress } = this.#shared.udp
    const { interfaces, extraAddresses } = this.#options.network
    return expandWildcards(this.#listen.concat(floatingAddress ?? [], extraAddresses), interfaces)
  }

  /** Returns the addresses that the workers may bind, and logs the others. */
  async #claim(
    all: readonly string[],
    isHeld: (address: string) => boolean,
  ): Promise<readonly string[]> {
    const servers = this.#shared.forward.routing.routes.flatMap((route) => route.servers)
    const candidates = all.map((address) => ({
      address,
      isExtra: !this.#isRequired(address) && address !== this.#shared.udp.floatingAddress,
      isUpstream: servers.some((each) => each.address === address && each.port === this.port),
      isHeld: isHeld(address),
    }))
    const { addresses, refusals } = await this.#claims.claim(candidates, this.port)
    this.#unbound.record(MAIN_THREAD, refusals)
    this.#hasRefusals = refusals.length > 0
    return addresses
  }

  /** Returns true if a worker has a socket for the address, or may be opening one. */
  #isBound(address: string): boolean {
    const wildcard = address.includes(':') ? '::' : '0.0.0.0'
    const sockets = [...this.#sockets.values()].flat()
    if (sockets.some((socket) => [address, wildcard].includes(socket.address))) return true
    const hasFailed = (index: number): boolean => this.#unbound.has(index, address)
    return this.#addresses.includes(address) && !this.#counters.keys().every(hasFailed)
  }

  /** Makes the workers listen on the host's current addresses, and retries those that failed. */
  async updateListeners(): Promise<void> {
    if (!this.#followsHost || this.#isStopping || this.#isUpdating) return
    this.#isUpdating = true
    const addresses = await this.#claim(this.#listAddresses(), (address) => this.#isBound(address))
    this.#isUpdating = false
    if (this.#isStopping) return
    const isSame =
      addresses.length === this.#addresses.length &&
      addresses.every((address) => this.#addresses.includes(address))
    if (isSame && this.#unbound.size === 0) return
    this.#addresses = addresses
    if (!isSame) {
      const fields = { addresses: addresses.join(' ') }
      this.#options.telemetry.event('info', 'dns_addresses_changed', fields)
    }
    this.#sendAll(this.#listenMessage())
  }

  async #stopWorker({ worker }: RunningWorker, leaveStored: boolean): Promise<void> {
    const stopped = Promise.withResolvers<void>()
    worker.on('message', (message: FromWorker) => {
      if (message.kind === 'stopped') stopped.resolve()
    })
    worker.on('exit', () => stopped.resolve())
    const deadline = setTimeout(stopped.resolve, STOP_MS)
    this.#send(worker, { kind: 'stop', leaveStored })
    await stopped.promise
    clearTimeout(deadline)
    await worker.terminate()
  }
}

/** Returns the wall-clock time as the workers compute it. */
function wallMs(): number {
  return performance.timeOrigin + performance.now()
}

function portError({ address, port, code }: BindFailure): CairnError {
  return new CairnError(
    'unavailable',
    `dns: cannot listen on ${formatAddress(address, port)}: ${code}`,
  )
}
