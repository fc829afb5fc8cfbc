import { parentPort } from 'node:worker_threads'
import type { ProbeResult } from '../../core/health/check.ts'
import type { MysqlChecker } from '../../core/registry/checkers/checker.ts'
import { probeMysql } from './mysql.ts'

/**
 * Timeout of a MySQL check in the worker. Shorter than the health check driver's timeout, so that
 * the worker's result arrives in time.
 */
const TIMEOUT_MS = 1_300

export interface MysqlProbeRequest {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly checker: MysqlChecker
}

export interface MysqlProbeResponse {
  readonly id: number
  readonly finding: ProbeResult
}

parentPort?.on('message', ({ id, host, port, checker }: MysqlProbeRequest) => {
  const respond = (result: ProbeResult): void => {
    clearTimeout(timer)
    parentPort?.postMessage({ id, finding: result } satisfies MysqlProbeResponse)
  }
  const attempt = probeMysql(host, port, checker, respond)
  const timer = setTimeout(() => respond(attempt.abort()), TIMEOUT_MS)
})
