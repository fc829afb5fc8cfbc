import { isIP } from 'node:net'
import { checkTimeoutMs, type HealthCheck, type ProbeResult } from '../../core/health/check.ts'
import { NAME_NOT_FOUND } from '../../core/health/opinions.ts'
import { checkTypeOf } from '../../core/registry/checkers/check-types.ts'
import { KEEP_ALIVE, type ProbeAttempt, type EngineClock, type Prober } from '../../engine/ports.ts'
import type { CheckLookup, CheckResolver } from './check-resolver.ts'
import { ProbeEgressPolicy, type ProbeEgressSettings } from './egress-policy.ts'
import type { ResultCallback } from './endpoint.ts'
import { probeHttp } from './http.ts'
import { judgeDeniedName, LastAddresses } from './last-addresses.ts'
import { ProbeThread } from './probe-thread.ts'
import { probeTcp } from './tcp.ts'
import { canonicalHost } from '../../kernel/address.ts'

/** A check is not started if name resolution has left it less than this share of its timeout. */
const TIME_LEFT_MIN = 0.2

/**
 * Runs health checks, subject to the egress policy. Each check reports at most one result, and
 * never synchronously.
 */
export class NetworkProber implements Prober {
  readonly #policy: ProbeEgressPolicy
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #resolver: Pick<CheckResolver, 'lookUp'>
  readonly #lastAddresses = new LastAddresses()
  /** Databases have their own thread, so that many HTTPS checks cannot make roles expire. */
  readonly #databaseThread = new ProbeThread('databases')
  readonly #webThread = new ProbeThread('web-checks')

  constructor(
    settings: ProbeEgressSettings,
    clock: Pick<EngineClock, 'now'>,
    resolver: Pick<CheckResolver, 'lookUp'>,
  ) {
    this.#policy = new ProbeEgressPolicy(settings, clock)
    this.#clock = clock
    this.#resolver = resolver
  }

  probe(
    check: HealthCheck,
    onResult: ResultCallback,
    persistence?: typeof KEEP_ALIVE,
  ): ProbeAttempt {
    const host = canonicalHost(check.ip)
    if (isIP(host) === 0) return this.#resolve(check, onResult)
    return this.#start(check, [host], checkTimeoutMs(check), onResult, persistence)
  }

  prepare({ checker: { type } }: HealthCheck): Promise<void> | undefined {
    return type === 'TCP' || type === 'HTTP' ? undefined : this.#threadFor(type).prepare(type)
  }

  #threadFor(type: HealthCheck['checker']['type']): ProbeThread {
    return checkTypeOf(type).readsRole === true ? this.#databaseThread : this.#webThread
  }

  /** Resolves a host name for every check. Resolution counts towards the check's timeout. */
  #resolve(check: HealthCheck, onResult: ResultCallback): ProbeAttempt {
    const timeoutMs = checkTimeoutMs(check)
    const endsAt = this.#clock.now() + timeoutMs
    let attempt: ProbeAttempt | undefined
    let isAborted = false
    const onResolved = ({ addresses, isDenied, isOwn }: CheckLookup): void => {
      if (addresses.length > 0) this.#lastAddresses.remember(check, addresses)
      if (isAborted) return
      const leftMs = endsAt - this.#clock.now()
      const hasTime = leftMs >= timeoutMs * TIME_LEFT_MIN
      const known = isDenied === true ? this.#lastAddresses.find(check) : undefined
      if (hasTime && addresses.length > 0) attempt = this.#start(check, addresses, leftMs, onResult)
      else if (isOwn === true && addresses.length === 0)
        attempt = untriedAttempt(NAME_NOT_FOUND, onResult)
      else if (hasTime && known) attempt = this.#connectToLast(check, known, leftMs, onResult)
      else attempt = untriedAttempt('unknown_name', onResult)
    }
    void this.#resolver.lookUp(check.ip, timeoutMs).then(onResolved)
    return {
      abort() {
        isAborted = true
        return attempt?.abort() ?? { outcome: 'untried', error: 'unknown_name' }
      },
    }
  }

  /** Connects without sending credentials, because the addresses may belong to another host now. */
  #connectToLast(
    check: HealthCheck,
    addresses: readonly string[],
    timeoutMs: number,
    onResult: ResultCallback,
  ): ProbeAttempt {
    const tcp: HealthCheck = { ...check, checker: { type: 'TCP' } }
    const attempt = this.#start(tcp, addresses, timeoutMs, (result) =>
      onResult(judgeDeniedName(result)),
    )
    return { abort: () => judgeDeniedName(attempt.abort()) }
  }

  isProhibited(host: string): boolean {
    const address = canonicalHost(host)
    return isIP(address) !== 0 && !this.#policy.isAllowed(address)
  }

  /** Starts a check on those of the candidate addresses that the egress policy allows. */
  #start(
    { checker, ip, port, reportsRole }: HealthCheck,
    candidates: readonly string[],
    timeoutMs: number,
    onResult: ResultCallback,
    persistence?: typeof KEEP_ALIVE,
  ): ProbeAttempt {
    const denials = candidates.map((address) => this.#policy.denialReason(address))
    const addresses = candidates.filter((_, index) => denials[index] === undefined)
    if (addresses.length === 0) return untriedAttempt(denials[0] ?? '', onResult)
    const endpoint = { host: canonicalHost(ip), addresses, port, timeoutMs }
    if (checker.type === 'TCP') return probeTcp(endpoint, onResult)
    if (checker.type === 'HTTP') {
      return probeHttp({ ...endpoint, keepsAlive: persistence === KEEP_ALIVE }, checker, onResult)
    }
    const thread = this.#threadFor(checker.type)
    return thread.probe({ endpoint, checker, needsRole: reportsRole === true }, onResult)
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
