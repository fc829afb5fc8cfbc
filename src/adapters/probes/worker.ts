import { parentPort } from 'node:worker_threads'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

export interface ThreadCheck {
  readonly endpoint: Endpoint
  readonly checker: Checker<'HTTPS' | 'GRPC' | 'MYSQL' | 'POSTGRES' | 'REDIS' | 'PATRONI'>
  readonly needsRole: boolean
}

export interface ProbeRequest extends ThreadCheck {
  readonly id: number
  /** The value of `process.hrtime.bigint()` when the request was sent. */
  readonly sentAt: bigint
}

/** A request to load the code for a type of check. The response only signals completion. */
export interface LoadRequest {
  readonly id: number
  readonly load: ThreadCheck['checker']['type']
}

export interface ProbeResponse {
  readonly id: number
  readonly result: ProbeResult
}

/**
 * The worker's timeout is shorter than the check's by a fifth, up to this margin, so that its
 * result arrives in time.
 */
const MARGIN_MAX_MS = 200
/** A worker that is active for more than this share of the time is overloaded. */
const UTILIZATION_MAX = 0.9
/** A check is dropped if it has waited for the worker for more than this share of its timeout. */
const WAIT_MAX = 0.25
const BUSY: ProbeResult = { outcome: 'untried', error: 'busy' }

/** Returns a function that calls `load` once. Each `import()` resolves its path again. */
function lazy<Module>(load: () => Promise<Module>): () => Promise<Module> {
  let loaded: Promise<Module> | undefined
  return () => (loaded ??= load())
}

const MODULES = {
  HTTPS: lazy(() => import('./http.ts')),
  GRPC: lazy(() => import('./grpc.ts')),
  MYSQL: lazy(() => import('./mysql.ts')),
  POSTGRES: lazy(() => import('./postgres.ts')),
  REDIS: lazy(() => import('./redis.ts')),
  PATRONI: lazy(() => import('./patroni.ts')),
}

/** Loads the code for a check's type, and returns a function that starts the check. */
async function prepare(check: ThreadCheck): Promise<(onResult: ResultCallback) => ProbeAttempt> {
  const { endpoint, checker, needsRole } = check
  if (checker.type === 'HTTPS')
    return (await MODULES.HTTPS()).probeHttp.bind(null, endpoint, checker)
  if (checker.type === 'GRPC') return (await MODULES.GRPC()).probeGrpc.bind(null, endpoint, checker)
  if (checker.type === 'POSTGRES') {
    return (await MODULES.POSTGRES()).probePostgres.bind(null, endpoint, checker, needsRole)
  }
  if (checker.type === 'PATRONI') {
    return (await MODULES.PATRONI()).probePatroni.bind(null, endpoint, checker)
  }
  if (checker.type === 'MYSQL') {
    return (await MODULES.MYSQL()).probeMysql.bind(null, endpoint, checker, needsRole)
  }
  return (await MODULES.REDIS()).probeRedis.bind(null, endpoint, checker, needsRole)
}

async function runCheck(request: ProbeRequest): Promise<void> {
  const {
    id,
    sentAt,
    endpoint: { timeoutMs },
  } = request
  const respond = (result: ProbeResult): void => {
    parentPort?.postMessage({ id, result } satisfies ProbeResponse)
  }
  // An overloaded worker sheds new checks, so that the running ones can finish.
  if (Number(process.hrtime.bigint() - sentAt) / 1e6 > timeoutMs * WAIT_MAX) return respond(BUSY)
  const start = await prepare(request)
  const atStart = performance.eventLoopUtilization()
  const attempt = start((result) => {
    clearTimeout(timer)
    respond(result)
  })
  const onTimeout = (): void => {
    const result = attempt.abort()
    // The response may have arrived and be waiting for the worker.
    respond(performance.eventLoopUtilization(atStart).utilization > UTILIZATION_MAX ? BUSY : result)
  }
  const timer = setTimeout(
    onTimeout,
    Math.floor(timeoutMs - Math.min(MARGIN_MAX_MS, timeoutMs / 5)),
  )
}

async function loadModule({ id, load }: LoadRequest): Promise<void> {
  await MODULES[load]()
  parentPort?.postMessage({ id, result: PASSED } satisfies ProbeResponse)
}

parentPort?.on('message', (request: ProbeRequest | LoadRequest) => {
  void ('load' in request ? loadModule(request) : runCheck(request))
})
