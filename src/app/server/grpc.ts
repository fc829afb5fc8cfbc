import type { TlsFiles, TlsFilesOptions } from '../../adapters/tls/tls-files.ts'
import { GRPC_TIMEOUTS } from '../../adapters/grpc/dependencies.ts'
import { GrpcServer } from '../../adapters/grpc/server.ts'
import type { ClusterView, GrpcClientAdmin } from '../../adapters/http/dependencies.ts'
import type { Log } from '../../adapters/telemetry/log.ts'
import type { Metrics } from '../../adapters/telemetry/metrics.ts'
import type { GrpcStats } from '../../adapters/telemetry/metrics/grpc.ts'
import type { GrpcClientInfo } from '../../core/nacos/encode-connections.ts'
import type { Grant } from '../../engine/auth/authorizer.ts'
import type { AdminAction } from '../../engine/auth/actions.ts'
import type { Engine } from '../../engine/engine.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import type { FairScheduler } from '../../kernel/fair-scheduler.ts'
import type { BoundAddresses } from './banner.ts'
import { startClientBalance } from './client-balance.ts'
import { BIND_ATTEMPTS_MAX, PortError } from '../../kernel/port-error.ts'
import type { ConditionReader } from '../../engine/status/condition.ts'
import type { RequestErrors } from '../../engine/status/request-errors.ts'
import type { Settings } from '../settings/settings.ts'
import type { ServerQueues } from './request-queues.ts'
import { needsLoginForOthers } from './proxy-access.ts'
import { createProxyProtocolReader } from './proxy-protocol.ts'
import { createSlowReaderLogger } from './slow-readers.ts'
import { openTlsFiles } from './listener-tls.ts'

export interface GrpcSubsystemOptions {
  readonly settings: Settings
  readonly log: Pick<Log, 'event'>
  readonly engine: Engine
  readonly clock: EngineClock
  readonly queues: ServerQueues
  readonly scheduler: FairScheduler
  readonly metrics: Pick<Metrics, 'observeGrpc'>
  readonly requestErrors: Pick<RequestErrors, 'record' | 'recordRefusal'>
}

/** Nacos clients expect the gRPC port this far above the HTTP port. */
const GRPC_PORT_OFFSET = 1_000

/** Runs the gRPC server on the same addresses as the HTTP server. */
export class GrpcSubsystem implements GrpcClientAdmin {
  readonly #settings: Settings
  readonly #engine: Engine
  readonly #clock: EngineClock
  readonly #server: GrpcServer
  readonly #tls: TlsFiles | undefined
  readonly #log: Pick<Log, 'event'>
  #listening: BoundAddresses | undefined
  #balance: Disposable | undefined

  constructor({
    settings,
    log,
    engine,
    clock,
    scheduler,
    queues,
    metrics,
    requestErrors,
  }: GrpcSubsystemOptions) {
    const { naming, grpc } = settings
    this.#settings = settings
    this.#engine = engine
    this.#clock = clock
    this.#log = log
    const needsLogin = needsLoginForOthers(settings)
    this.#server = new GrpcServer({
      ...engine,
      clock,
      scheduler,
      engine: grpc.engine,
      requireTls: settings.access.requireTls,
      proxyProtocol: createProxyProtocolReader('grpc', settings, { clock, telemetry: log }),
      servesOnlyOwnHost: () => needsLogin && engine.accounts.isOpen,
      limits: {
        ...GRPC_TIMEOUTS,
        ...grpc,
        metadata: { keysMax: naming.metadataKeysMax, bytesMax: naming.metadataBytesMax },
      },
      queues,
      observe: metrics.observeGrpc,
      onError: (error, type) => requestErrors.record(error, type),
      onUnread: createSlowReaderLogger('grpc', log, clock),
      onRefusal: (error, type) => requestErrors.recordRefusal(error, type),
    })
    this.#tls = this.#openTls(log)
  }

  #openTls(telemetry: Pick<Telemetry, 'event'>): TlsFiles | undefined {
    const onChange: TlsFilesOptions['onChange'] = (identity) =>
      this.#server.setCertificate(identity)
    const { requireTls } = this.#settings.access
    const files = openTlsFiles(this.#settings, 'grpc', { requireTls, telemetry, onChange })
    if (files !== undefined) onChange(files.identity)
    return files
  }

  get tlsFiles(): Pick<TlsFiles, 'expiries' | 'refusal'> | undefined {
    return this.#tls
  }

  get listening(): BoundAddresses | undefined {
    return this.#listening
  }

  async start(http: BoundAddresses): Promise<void> {
    const { port } = this.#settings.grpc
    if (port === 'off') return
    this.#tls?.start()
    const bound = port === 0 ? await this.#findPort(http) : await this.#listen(http.addresses, port)
    this.#listening = { addresses: http.addresses, port: bound }
  }

  /** Starts to balance the clients among the members of a cluster. */
  balance(view: Pick<ClusterView, 'members'>, condition: ConditionReader): void {
    const { cluster } = this.#engine
    if (cluster === undefined) return
    const { clients } = this.#server
    const ports = { settings: this.#settings, clock: this.#clock, telemetry: this.#log }
    this.#balance = startClientBalance({ ...ports, cluster, clients, view, condition })
  }

  /** Rejects new clients, and moves the connected ones to other servers. */
  drain(peers: readonly string[]): Promise<void> {
    this.#balance?.[Symbol.dispose]()
    return this.#server.drain(peers)
  }

  /** Moves the connected clients to the members at these addresses, but accepts new ones. */
  moveClients(peers: readonly string[]): Promise<void> {
    return this.#server.moveClients(peers)
  }

  /** Reloads the TLS certificate. */
  reload(): void {
    this.#tls?.reload()
  }

  stop(): void {
    this.#tls?.stop()
    this.#server.stop()
  }

  list(): readonly GrpcClientInfo[] {
    const wallOffset = this.#clock.wall() - this.#clock.now()
    return Array.from(this.#server.clients, ({ clientInfo, setup, since, lastSeenAt }) => {
      const { module = '' } = setup ?? {}
      return {
        ...clientInfo,
        module,
        since: since + wallOffset,
        lastActiveAt: lastSeenAt + wallOffset,
      }
    })
  }

  redirect(_grant: Grant<AdminAction>, ids: readonly string[], to: string): void {
    const targetIds = new Set(ids)
    const { clients } = this.#server
    clients.redirect(
      [...clients].filter(({ id }) => targetIds.has(id)),
      to,
    )
  }

  read(): GrpcStats {
    const { clients } = this.#server
    const { watches } = this.#engine
    return {
      connections: clients.size,
      configWatches: watches.size,
      unreadBytes: clients.unread.bytes,
      refused: clients.refused,
    }
  }

  /**
   * Binds the gRPC port when it is configured as 0. Tries the HTTP port plus 1000, which Nacos
   * clients expect, and falls back to any free port. Returns the bound port.
   */
  async #findPort(http: BoundAddresses): Promise<number> {
    const expected = http.port + GRPC_PORT_OFFSET
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#listen(http.addresses, attempt === 1 && expected < 65_536 ? expected : 0)
      } catch (error) {
        const isInUse = error instanceof PortError && error.code === 'EADDRINUSE'
        if (!isInUse || attempt === BIND_ATTEMPTS_MAX) throw error
        this.#server.closeListeners()
      }
    }
  }

  /** Binds one port on all addresses, and returns it. */
  async #listen(addresses: readonly string[], port: number): Promise<number> {
    let bound = port
    for (const address of addresses) {
      try {
        bound = await this.#server.listen(address, bound)
      } catch (error) {
        throw new PortError('grpc.port', address, bound, error)
      }
    }
    return bound
  }
}
