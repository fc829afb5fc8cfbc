import { resolve } from 'node:path'
import type { DnsWorkerPool } from '../../adapters/dns/worker-pool.ts'
import {
  assessCondition,
  type ServerCondition,
  type ServerPhase,
} from '../../core/cluster/server-condition.ts'
import { tableFullError } from '../../core/dns/table/tlsf-allocator.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Settings } from '../settings/settings.ts'
import type { Storage } from './storage.ts'

/** A DNS worker reports every 250 ms, and counts as stalled after this time without a report. */
const WORKER_STALL_MS = 5_000

interface ConditionSources {
  readonly settings: Settings
  readonly engine: Engine
  readonly storage: Pick<Storage, 'shared'>
  readonly dns: {
    readonly workers: Pick<DnsWorkerPool, 'isAlive'>
    readonly publisher: { readonly isFull: boolean }
  }
}

/** Holds the server's phase, and gathers the other facts for `assessCondition`. */
export class ConditionReader {
  /** A stopping server still serves requests, while load balancers and clients move away. */
  phase: ServerPhase = 'starting'
  readonly #sources: ConditionSources
  readonly #dataDir: string

  constructor(sources: ConditionSources) {
    this.#sources = sources
    this.#dataDir = resolve(sources.settings.server.dataDir)
  }

  read(): ServerCondition {
    const { engine, dns } = this.#sources
    const nowMs = performance.timeOrigin + performance.now()
    return assessCondition({
      phase: this.phase,
      dataDir: this.#dataDir,
      isDnsStalled: !dns.workers.isAlive(nowMs, WORKER_STALL_MS),
      isLoading: engine.naming.isLoading,
      isCatchingUp: engine.cluster?.distro.isReady === false,
      isOutdated: this.#isOutdated,
      tableError: dns.publisher.isFull ? tableFullError().message : undefined,
    })
  }

  /** Whether this server serves clients, and no instance waits for its client to register again. */
  get isSettled(): boolean {
    if (this.phase !== 'serving' || this.#isOutdated) return false
    return this.#sources.engine.cluster?.distro.isSettled !== false
  }

  get #isOutdated(): boolean {
    return this.#sources.storage.shared?.replica.isBlocked === true
  }
}
