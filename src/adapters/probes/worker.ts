import { parentPort } from 'node:worker_threads'
import type { ProbeResult } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

export interface ThreadCheck {
  readonly endpoint: Endpoint
  readonly checker: Checker<'HTTPS' | 'GRPC' | 'MYSQL' | 'POSTGRES' | 'REDIS'>
  readonly needsRole: boolean
}

export interface ProbeRequest extends ThreadCheck {
  readonly id: number
  /** The value of `process.hrtime.bigint()` after which the result is no longer needed. */
  readonly deadline: bigint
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

/** Returns a function that calls `load` once. A repeated `import()` would resolve the path again. */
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
}

/** Loads the code for a check's type, and returns a function that starts the check. */
async function prepare(check: ThreadCheck): Promise<(onResult: ResultCallback) => ProbeAttempt> {
  const { endpoint, checker, needsRole } = check
  if (checker.type === 'HTTPS')
    return (await MODULES.HTTPS()).probeHttp.bind(null, endpoint, checker)
  if (checker.type === 'GRPC') return (await MODULES.GRPC()).probeGrpc.bind(null, endpoint, checker)
  if (checker.type === 'POSTGRES') {
    return (await MODULES.POSTGRES()).probePostgres.bind(null, endpoint, checker)
  }
  if (checker.type === 'MYSQL') {
    return (await MODULES.MYSQL()).probeMysql.bind(null, endpoint, checker, needsRole)
  }
  return (await MODULES.REDIS()).probeRedis.bind(null, endpoint, checker, needsRole)
}

async function runCheck(request: ProbeRequest): Promise<void> {
  const start = await prepare(request)
  // An overloaded worker catches up by dropping the checks that the main thread has aborted.
  if (process.hrtime.bigint() > request.deadline) return
  const respond = (result: ProbeResult): void => {
    clearTimeout(timer)
    parentPort?.postMessage({ id: request.id, result } satisfies ProbeResponse)
  }
  const attempt = start(respond)
  const { timeoutMs } = request.endpoint
  const marginMs = Math.min(MARGIN_MAX_MS, timeoutMs / 5)
  const timer = setTimeout(() => respond(attempt.abort()), Math.floor(timeoutMs - marginMs))
}

parentPort?.on('message', (request: ProbeRequest) => void runCheck(request))
