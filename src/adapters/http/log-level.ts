import { optionalParam } from '../../core/nacos/params.ts'
import { ResultError } from '../../core/nacos/result.ts'
import type { LogLevel } from '../../engine/ports.ts'
import { endpoint, type AnyEndpoint } from './endpoint.ts'
import type { HttpDeps } from './dependencies.ts'
import type { ApiRequest } from './messages/request.ts'
import { resultReply } from './messages/send.ts'
import { requiredFormOrJson } from './form-or-json.ts'
import { admin } from './auth-actions.ts'

/** Maps Nacos log level names to Cairn's log levels. No level turns off the logging of errors. */
const LEVELS: Readonly<Record<string, LogLevel>> = {
  ALL: 'debug',
  TRACE: 'debug',
  DEBUG: 'debug',
  INFO: 'info',
  WARN: 'warn',
  ERROR: 'error',
}

/**
 * Returns the endpoint that sets the log level. Cairn has a single log, so `logName` is ignored.
 */
export function logLevelEndpoint({ setLogLevel }: Pick<HttpDeps, 'setLogLevel'>): AnyEndpoint {
  return endpoint({
    route: 'PUT /ops/log',
    parse: parseLevel,
    access: admin,
    handle(level, grant) {
      setLogLevel(grant, level)
      return resultReply('"ok"')
    },
  })
}

function parseLevel(request: ApiRequest): LogLevel {
  optionalParam(request.params, 'logName')
  const name = requiredFormOrJson(request, 'logLevel')
  const level = LEVELS[name.toUpperCase()]
  if (level !== undefined) return level
  throw new ResultError(
    20002,
    `logLevel must be one of ${Object.keys(LEVELS).join(', ')}; got ${name}`,
  )
}
