import { parentPort } from 'node:worker_threads'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import type { DatabaseAttempt } from './connection.ts'
import { DatabaseConnections, type Connect } from './database-connections.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

/** The types of checks that run in a worker. */
type ThreadType = Exclude<Checker['type'], 'NONE' | 'TCP' | 'HTTP'>

export interface ThreadCheck {
  readonly endpoint: Endpoint
  readonly checker: Checker<ThreadType>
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
  readonly load: ThreadType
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

type Probe<Type extends ThreadType, Attempt extends ProbeAttempt> = (
  endpoint: Endpoint,
  checker: Checker<Type>,
  onResult: ResultCallback,
  needsRole: boolean,
) => Attempt

/** Starts a check. The caller aborts the returned attempt at the check's timeout. */
type Starter<Type extends ThreadType> = Probe<Type, ProbeAttempt>

const databases = new DatabaseConnections()

/** Makes the checks of a type of database keep to the limits of `DatabaseConnections`. */
function limited<Type extends ThreadType>(probe: Probe<Type, DatabaseAttempt>): Starter<Type> {
  return (endpoint, checker, onResult, needsRole) => {
    const connect: Connect = (target, report) => probe(target, checker, report, needsRole)
    return databases.check({ endpoint, settings: [checker, needsRole], connect }, onResult)
  }
}

const PROBES: { readonly [Type in ThreadType]: () => Promise<Starter<Type>> } = {
  HTTPS: lazy(async () => (await import('./http.ts')).probeHttp),
  GRPC: lazy(async () => (await import('./grpc.ts')).probeGrpc),
  MYSQL: lazy(async () => limited((await import('./mysql.ts')).probeMysql)),
  POSTGRES: lazy(async () => limited((await import('./postgres.ts')).probePostgres)),
  REDIS: lazy(async () => limited((await import('./redis.ts')).probeRedis)),
  PATRONI: lazy(async () => limited((await import('./patroni.ts')).probePatroni)),
}

function loadProbe<Type extends ThreadType>(type: Type): Promise<Starter<Type>> {
  return PROBES[type]()
}

async function runCheck(request: ProbeRequest): Promise<void> {
  const { id, sentAt, endpoint, checker, needsRole } = request
  const { timeoutMs } = endpoint
  const respond = (result: ProbeResult): void => {
    parentPort?.postMessage({ id, result } satisfies ProbeResponse)
  }
  // An overloaded worker sheds new checks, so that the running ones can finish.
  if (Number(process.hrtime.bigint() - sentAt) / 1e6 > timeoutMs * WAIT_MAX) return respond(BUSY)
  const probe = await loadProbe(checker.type)
  const atStart = performance.eventLoopUtilization()
  const onResult = (result: ProbeResult): void => {
    clearTimeout(timer)
    respond(result)
  }
  const attempt = probe(endpoint, checker, onResult, needsRole)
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
  await loadProbe(load)
  parentPort?.postMessage({ id, result: PASSED } satisfies ProbeResponse)
}

parentPort?.on('message', (request: ProbeRequest | LoadRequest) => {
  void ('load' in request ? loadModule(request) : runCheck(request))
})
