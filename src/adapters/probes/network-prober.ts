import { Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import type { HealthCheck, CheckedType, ProbeResult } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt, EngineClock, Prober } from '../../engine/ports.ts'
import { ProbeEgressPolicy, type ProbeEgressSettings } from './egress-policy.ts'
import { probeHttp } from './http.ts'
import { MysqlThread } from './mysql-thread.ts'
import { runTcpCheck } from './tcp.ts'

type ResultCallback = (result: ProbeResult) => void
type ProbeFunction<Config> = (
  address: string,
  port: number,
  checker: Config,
  onResult: ResultCallback,
) => ProbeAttempt

/** Timeout for resolving an instance's host name. Shorter than the timeout of a health check. */
const RESOLVE_MS = 400

/**
 * Runs TCP, HTTP and MySQL health checks, subject to the egress policy. Each check reports at most
 * one result, and never synchronously.
 */
export class NetworkProber implements Prober {
  readonly #policy: ProbeEgressPolicy
  readonly #databases = new MysqlThread()
  readonly #probes: { readonly [Type in CheckedType]: ProbeFunction<Checker<Type>> } = {
    TCP: (address, port, _, onResult) => runTcpCheck(address, port, onResult),
    HTTP: probeHttp,
    HTTPS: (_address, _port, _checker, onResult) => untriedAttempt('unsupported', onResult),
    GRPC: (_address, _port, _checker, onResult) => untriedAttempt('unsupported', onResult),
    POSTGRES: (_address, _port, _checker, onResult) => untriedAttempt('unsupported', onResult),
    REDIS: (_address, _port, _checker, onResult) => untriedAttempt('unsupported', onResult),
    MYSQL: (...args) => this.#databases.probe(...args),
  }
  /**
   * Queries DNS directly. `getaddrinfo` uses the thread pool, where slow lookups would block file
   * I/O.
   */
  readonly #resolver = new Resolver({ timeout: RESOLVE_MS, tries: 1 })

  constructor(settings: ProbeEgressSettings, clock: Pick<EngineClock, 'now'>) {
    this.#policy = new ProbeEgressPolicy(settings, clock)
  }

  probe(check: HealthCheck, onResult: ResultCallback): ProbeAttempt {
    if (isIP(check.ip) === 0) return this.#resolve(check, onResult)
    const denial = this.#policy.denialReason(check.ip)
    return denial === undefined
      ? this.#start(check, check.ip, onResult)
      : untriedAttempt(denial, onResult)
  }

  /**
   * Resolves a host name for every check, and applies the egress policy to the resolved address.
   */
  #resolve(check: HealthCheck, onResult: ResultCallback): ProbeAttempt {
    let attempt: ProbeAttempt | undefined
    let isDone = false
    const begin = (address: string | undefined): void => {
      if (isDone) return
      const denial = address === undefined ? 'unknown_name' : this.#policy.denialReason(address)
      attempt =
        address !== undefined && denial === undefined
          ? this.#start(check, address, onResult)
          : untriedAttempt(denial ?? '', onResult)
    }
    void this.#lookUp(check.ip).then(begin)
    return {
      abort() {
        isDone = true
        return attempt?.abort() ?? { outcome: 'untried', error: 'unknown_name' }
      },
    }
  }

  #start<Type extends CheckedType>(
    { checker, port }: { readonly checker: Checker<Type>; readonly port: number },
    address: string,
    onResult: ResultCallback,
  ): ProbeAttempt {
    return this.#probes[checker.type](address, port, checker, onResult)
  }

  async #lookUp(name: string): Promise<string | undefined> {
    const [v4, v6] = await Promise.allSettled([
      this.#resolver.resolve4(name),
      this.#resolver.resolve6(name),
    ])
    const address = v4.status === 'fulfilled' ? v4.value[0] : undefined
    return address ?? (v6.status === 'fulfilled' ? v6.value[0] : undefined)
  }
}

/**
 * Returns a placeholder attempt for a health check that could not be started. It calls `onResult`
 * asynchronously with `{ outcome: 'untried', error }`.
 */
function untriedAttempt(error: string, onResult: ResultCallback): ProbeAttempt {
  const result: ProbeResult = { outcome: 'untried', error }
  const timer = setImmediate(onResult, result)
  return {
    abort() {
      clearImmediate(timer)
      return result
    },
  }
}
