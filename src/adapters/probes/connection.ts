import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { Ancestry, ProbeResult } from '../../core/health/check.ts'
import { readEvidence, type Evidence } from '../../core/health/evidence.ts'
import { addressOf } from '../../core/roles/primary-record.ts'
import type { KeptConnection, ProbeAttempt } from '../../engine/ports.ts'
import { connectTo, type Endpoint, type ResultCallback } from './endpoint.ts'
import { KeptSocket } from './kept-socket.ts'
import { socketErrorResult } from './socket-errors.ts'
import { certificateError, certificateExpiry, startTls, type TlsHandshake } from './tls.ts'

/** How long an instance has to close its side after an orderly shutdown. */
const LINGER_MS = 500
/** How long optional queries may delay a result. A role expires if its checks take too long. */
const OPTIONAL_MS = 500
/**
 * The silence after which TCP keepalive asks whether the host still has an overdue connection. Node
 * repeats the question every second, and gives up after ten.
 */
const KEEPALIVE_MS = 1_000

/** What a check has read from a database. */
export type Findings = Pick<
  ProbeResult,
  | 'role'
  | 'isManaged'
  | 'detachedUptimeMs'
  | 'replication'
  | 'lacksGrant'
  | 'channels'
  | keyof Ancestry
> & {
  /** The unvalidated fields of `Evidence`. */
  readonly evidence?: { readonly [Field in keyof Evidence]: unknown }
}

/** A check of a database, which may run on after its timeout. See `DatabaseConnections`. */
export interface DatabaseAttempt extends ProbeAttempt {
  /** Resolves once the check has no open socket. */
  readonly closed: Promise<void>
  /** True if the check has reported its result, but the server still owes an optional reply. */
  readonly awaitsOptionalReply: boolean
  /** Returns the result that `abort` would return now, and lets the check run on. */
  resultSoFar(): ProbeResult
  /** Makes the connection fail if its host loses power, which would otherwise go unnoticed. */
  watchHost(): void
}

/**
 * The connection of one health check. It reports exactly one result, unless it is aborted. The ways
 * to end a check differ only in what becomes of the socket:
 *
 * - `finish` and `fail` close it at once.
 * - `end` says goodbye first, for a database that would log an aborted connection.
 * - `handOver` leaves it to the probe, as the TCP check needs to wait for a greeting of MySQL.
 * - `keep` passes it on with the result, as a held connection of an HTTP check.
 * - `abort` closes it after a timeout, and returns the result instead of reporting it.
 *
 * `settle` and `awaitRest` fix the result earlier, so that what follows can no longer fail the
 * check. Each also starts a timer, so that what follows cannot delay the result for long.
 */
export class ProbeConnection implements DatabaseAttempt {
  /** True if the check must end with the result that it passes to `settle`. */
  readonly skipsOptionalQueries: boolean
  /** Set by a database check while the server works on its login. See `ProbeResult`. */
  isLoginPending: boolean = false
  readonly #host: string
  /** Undefined once the result has been reported. */
  #onResult: ResultCallback | undefined
  readonly #tcpSocket: Socket
  #socket: Socket
  #state: 'connecting' | 'handshake' | 'open' | 'done' = 'connecting'
  /** What the check has read so far. It is part of any result, including a failure. */
  readonly #findings: { -readonly [Field in keyof ProbeResult]?: ProbeResult[Field] } = {}
  #settled: ProbeResult | undefined
  #restTimer: NodeJS.Timeout | undefined

  constructor(endpoint: Endpoint, onResult: ResultCallback) {
    this.#host = endpoint.host
    this.#onResult = onResult
    this.skipsOptionalQueries = endpoint.skipsOptionalQueries === true
    this.#tcpSocket = this.#socket = this.#watch(connectTo(endpoint))
  }

  get closed(): Promise<void> {
    const socket = this.#tcpSocket
    if (socket.closed) return Promise.resolve()
    return new Promise((resolve) => socket.once('close', () => resolve()))
  }

  get awaitsOptionalReply(): boolean {
    return this.#onResult === undefined && this.#state !== 'done'
  }

  /** The current socket, which `startTls` replaces. */
  get socket(): Socket {
    return this.#socket
  }

  /** Calls `onOpen` once connected, after a TLS handshake if `tls` is set. */
  open(tls: TlsHandshake | undefined, onOpen: () => void): this {
    this.#socket.once('connect', () => {
      this.#state = 'open'
      if (tls === undefined) this.#guard(onOpen)
      else this.startTls(tls, onOpen)
    })
    return this
  }

  /** Upgrades the connection, and calls `onSecure` if the certificate is acceptable. */
  startTls(options: TlsHandshake, onSecure: () => void): void {
    this.#state = 'handshake'
    this.#guard(() => {
      const socket = startTls(this.#socket, this.#host, options)
      this.#socket = this.#watch(socket)
      socket.once('secureConnect', () => {
        this.#guard(() => {
          const expiresAt = certificateExpiry(socket)
          if (expiresAt !== undefined) this.#findings.certificateExpiresAt = expiresAt
          const error = certificateError(socket, options)
          this.#state = 'open'
          if (error === undefined) onSecure()
          else this.fail(error)
        })
      })
    })
  }

  /** Passes received data to `onData`. The check fails after `bytesMax`, or if `onData` throws. */
  read(bytesMax: number, onData: (chunk: Buffer) => void): void {
    const socket = this.#socket
    let bytes = 0
    socket.on('data', (chunk: Buffer) => {
      bytes += chunk.length
      if (bytes <= bytesMax) return this.#guard(() => onData(chunk))
      this.fail('too_long')
      socket.destroy()
    })
  }

  /**
   * Returns a stream for a protocol library, to which the rules of `read` apply. The library
   * receives no socket errors and cannot close the connection.
   */
  createStream(bytesMax: number): Duplex {
    const stream = new Duplex({
      read() {},
      write: (chunk: Buffer, _encoding, done) => {
        if (this.#socket.writable) this.#socket.write(chunk)
        done()
      },
    })
    this.read(bytesMax, (chunk) => stream.push(chunk))
    this.#socket.once('close', () => stream.destroy())
    return stream
  }

  /**
   * Records the addresses at which the check has reached the server. They differ from the
   * instance's own if the instance has a host name, or if the check has a port of its own.
   */
  recordAddresses(): void {
    const { remoteAddress = this.#host, remotePort: port = 0 } = this.#tcpSocket
    const hosts = new Set([this.#host, remoteAddress])
    this.record({ aliases: Array.from(hosts, (ip) => addressOf({ ip, port })) })
  }

  /** Adds findings to the result. */
  record({ evidence: source, aliases: added, ...findings }: Findings): void {
    const aliases = added && [...(this.#findings.aliases ?? []), ...added]
    const evidence = source && readEvidence({ ...this.#findings.evidence, ...source })
    Object.assign(this.#findings, findings, evidence && { evidence }, aliases && { aliases })
  }

  /**
   * Sets the result, so that optional queries cannot fail the check by an error or a timeout. If
   * they are slow, the result is reported without them. The connection then stays open until they
   * end, because closing it would not stop the server's work.
   */
  settle(result: ProbeResult): void {
    const isFirst = this.#settled === undefined
    this.#settled = result
    if (!isFirst || this.#state === 'done') return
    const timer = setTimeout(() => {
      if (this.#state === 'done') return
      this.watchHost()
      this.#report(result)
    }, OPTIONAL_MS)
    this.#socket.once('close', () => clearTimeout(timer))
  }

  /**
   * Sets the result while the rest of a response is on its way, which can then no longer change it.
   * If the check has not ended within `LINGER_MS`, it ends with that result.
   */
  awaitRest(result: ProbeResult): void {
    if (this.#settled !== undefined) return
    this.#settled = result
    this.#restTimer = setTimeout(() => this.finish(result), LINGER_MS)
  }

  /** Reports the result and closes the connection at once. */
  finish(result: ProbeResult): void {
    if (this.#state === 'done') return
    this.#state = 'done'
    this.#socket.destroy()
    this.#report(result)
  }

  /** Reports the result, and returns the open socket. The caller must close it. */
  handOver(result: ProbeResult): Socket {
    this.#state = 'done'
    this.#report(result)
    return this.#socket
  }

  /** Reports the result together with the open connection, which the receiver must close. */
  keep(result: ProbeResult): void {
    this.#state = 'done'
    this.#report(result, new KeptSocket(this.#socket))
  }

  fail(error: string): void {
    this.finish({ outcome: 'failed', error })
  }

  /**
   * Reports the result and shuts down in order, because databases log aborted connections. If
   * `quit` is set, it sends a message that makes the instance close the connection.
   */
  end(result: ProbeResult, quit?: () => void): void {
    if (this.#state === 'done') return
    this.#state = 'done'
    const socket = this.#socket
    const timer = setTimeout(() => socket.destroy(), LINGER_MS)
    socket.once('close', () => clearTimeout(timer))
    if (quit === undefined) socket.end()
    else quit()
    this.#report(result)
  }

  abort(): ProbeResult {
    const result = this.resultSoFar()
    this.#state = 'done'
    this.#socket.destroy()
    return result
  }

  resultSoFar(): ProbeResult {
    if (this.#state === 'connecting') return { outcome: 'silent', error: 'timeout' }
    const login = this.isLoginPending ? ({ isLoginPending: true } as const) : {}
    return this.#complete({ outcome: 'failed', error: 'no_answer', ...login })
  }

  watchHost(): void {
    this.#tcpSocket.setKeepAlive(true, KEEPALIVE_MS)
  }

  #report(result: ProbeResult, kept?: KeptConnection): void {
    const onResult = this.#onResult
    this.#onResult = undefined
    clearTimeout(this.#restTimer)
    onResult?.(this.#complete(result), kept)
  }

  #complete(result: ProbeResult): ProbeResult {
    return { ...(this.#settled ?? result), ...this.#findings }
  }

  #watch(socket: Socket): Socket {
    // Uses `on`, so that errors after the check has finished are handled too.
    socket.on('error', (error) => {
      const result = socketErrorResult(error)
      const isTlsError = this.#state === 'handshake' || 'library' in error
      if (isTlsError) this.fail('tls_handshake')
      else this.finish(result)
    })
    return socket.once('close', () => {
      if (socket === this.#socket) this.fail(this.#state === 'open' ? 'reset' : 'tls_handshake')
    })
  }

  /** Runs a step of the check unless it has finished. An exception fails only this check. */
  #guard(step: () => void): void {
    if (this.#state === 'done') return
    try {
      step()
    } catch {
      this.fail(this.#state === 'handshake' ? 'tls_handshake' : 'protocol')
    }
  }
}
