import { ignore } from '../../../kernel/errors.ts'
import { randomInt } from 'node:crypto'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isSameHost } from '../../../kernel/address.ts'
import { formatName } from '../../../core/dns/name.ts'
import {
  makeNotify,
  readNotifyResponse,
  type NotifyMessage,
} from '../../../core/dns/transfer/notify.ts'
import type { TsigKey } from '../../../core/dns/transfer/tsig.ts'
import type { WallSeconds } from '../../../core/dns/transfer/tsig-guard.ts'
import type { Telemetry } from '../../../engine/ports.ts'

/**
 * Minimum interval between NOTIFY messages for one zone to one secondary. The next message covers
 * all changes in between.
 */
const PAUSE_MS = 200
/**
 * First NOTIFY retry delay. Retries follow after 1, 2, 4 … 32 s, then stop until the next change
 * (RFC 1996 §3.6).
 */
const RETRY_MS = 1_000
const ATTEMPTS_MAX = 7

export interface Secondary {
  /** The secondary's IPv4 or IPv6 address literal. */
  readonly address: string
  readonly port: number
  readonly key: TsigKey | undefined
}

const NOTIFY_RESULTS = ['sent', 'acknowledged', 'refused', 'unanswered'] as const
export type NotifyResult = (typeof NOTIFY_RESULTS)[number]

export interface ZoneNotifierOptions {
  readonly secondaries: readonly Secondary[]
  readonly now: WallSeconds
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Called when a NOTIFY counter changes. */
  readonly onCount: () => void
}

/** NOTIFY state of one zone at one secondary. */
interface NotifyTarget {
  readonly secondary: Secondary
  readonly apex: Uint8Array
  /** The NOTIFY message that awaits a response. */
  notify: NotifyMessage | undefined
  attempts: number
  /** True if the zone has changed since the last NOTIFY was sent. */
  isBehind: boolean
  retry: NodeJS.Timeout | undefined
  pause: NodeJS.Timeout | undefined
}

/**
 * Sends NOTIFY messages for changed zones to secondaries and retries until they acknowledge (RFC
 * 1996).
 */
export class ZoneNotifier {
  readonly #options: ZoneNotifierOptions
  readonly #targets = new Map<string, NotifyTarget>()
  readonly #counts = new Map<NotifyResult, number>()
  readonly #sockets = new Map<4 | 6, Socket>()
  /**
   * Whether NOTIFY messages may be sent. Stays false until the server can answer queries, because
   * secondaries query it immediately after a NOTIFY.
   */
  #isStarted = false
  #isStopped = false

  constructor(options: ZoneNotifierOptions) {
    this.#options = options
  }

  *counts(): Iterable<readonly [NotifyResult, number]> {
    for (const result of NOTIFY_RESULTS) yield [result, this.#counts.get(result) ?? 0]
  }

  /** Notifies all secondaries that a zone has a new serial. */
  onZoneChanged(apex: Uint8Array): void {
    for (const secondary of this.#options.secondaries) {
      const key = `${formatName(apex)} ${secondary.address} ${secondary.port}`
      const target = this.#targets.get(key) ?? createTarget(secondary, apex)
      this.#targets.set(key, target)
      target.isBehind = true
      this.#sendIfDue(target)
    }
  }

  start(): void {
    this.#isStarted = true
    for (const target of this.#targets.values()) this.#sendIfDue(target)
  }

  stop(): void {
    this.#isStopped = true
    for (const { retry, pause } of this.#targets.values()) {
      clearTimeout(retry)
      clearTimeout(pause)
    }
    for (const socket of this.#sockets.values()) socket.close()
    this.#sockets.clear()
  }

  /**
   * Sends a NOTIFY if one is due, unless a response is outstanding or the minimum interval has not
   * passed.
   */
  #sendIfDue(target: NotifyTarget): void {
    const isBusy = target.notify !== undefined || target.pause !== undefined
    if (isBusy || !target.isBehind || !this.#isStarted || this.#isStopped) return
    const { secondary, apex } = target
    target.notify = makeNotify(apex, randomInt(0x1_0000), secondary.key, this.#options.now())
    target.attempts = 0
    target.isBehind = false
    target.pause = setTimeout(() => {
      target.pause = undefined
      this.#sendIfDue(target)
    }, PAUSE_MS)
    target.pause.unref()
    this.#send(target)
  }

  #send(target: NotifyTarget): void {
    const { notify, secondary } = target
    if (notify === undefined || this.#isStopped) return
    const { address, port } = secondary
    this.#socketFor(address).send(notify.message, port, address, ignore)
    this.#count('sent')
    target.retry = setTimeout(() => this.#retry(target), RETRY_MS * 2 ** target.attempts)
    target.retry.unref()
    target.attempts++
  }

  #retry(target: NotifyTarget): void {
    if (target.attempts < ATTEMPTS_MAX) this.#send(target)
    else this.#finish(target, 'unanswered')
  }

  #receive(answer: Uint8Array, from: RemoteInfo): void {
    const now = this.#options.now()
    for (const target of this.#targets.values()) {
      const { notify, secondary } = target
      if (notify === undefined || from.port !== secondary.port) continue
      if (!isSameHost(from.address, secondary.address)) continue
      const result = readNotifyResponse(answer, notify, now)
      if (result === undefined) continue
      this.#finish(target, result)
      return
    }
  }

  #finish(target: NotifyTarget, result: NotifyResult): void {
    target.notify = undefined
    clearTimeout(target.retry)
    this.#count(result)
    if (result !== 'acknowledged') {
      const fields = { zone: formatName(target.apex), secondary: target.secondary.address }
      this.#options.telemetry.event('warn', `notify_${result}`, fields)
    }
    this.#sendIfDue(target)
  }

  #socketFor(address: string): Socket {
    const family = address.includes(':') ? 6 : 4
    const existing = this.#sockets.get(family)
    if (existing !== undefined) return existing
    const socket = createSocket({
      type: family === 6 ? 'udp6' : 'udp4',
      // Destinations are IP literals, so skip the lookup.
      lookup: (host, _options, done) => done(null, host, family),
    })
    socket.on('message', (message, from) => this.#receive(message, from))
    // Retries and the final timeout cover send errors.
    socket.on('error', ignore)
    socket.unref()
    this.#sockets.set(family, socket)
    return socket
  }

  #count(result: NotifyResult): void {
    this.#counts.set(result, (this.#counts.get(result) ?? 0) + 1)
    this.#options.onCount()
  }
}

function createTarget(secondary: Secondary, apex: Uint8Array): NotifyTarget {
  const idle = { notify: undefined, retry: undefined, pause: undefined }
  return { secondary, apex, ...idle, attempts: 0, isBehind: false }
}
