import { encodeServerList } from '../../../core/nacos/encode-operator.ts'
import { simpleGet, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { liveMemberAddresses, serverStateJson } from './members.ts'
import { errorResultReply, resultReply } from '../messages/send.ts'
import { rawJsonReply, textReply, type HttpReply } from '../messages/send.ts'
import { metrics, readsOwnAccount, open } from '../auth-actions.ts'

/**
 * Path prefixes of the liveness and readiness endpoints in Nacos 2 and 3. The last belongs to the
 * Nacos 3 console.
 */
const HEALTH_PREFIXES = [
  '/nacos/v2/console/health',
  '/nacos/v3/admin/core/state',
  '/v3/console/health',
] as const

const DEAD = 'Naming is not alive'
const UNREADY = 'Naming is not in readiness'

/** Returns the server's liveness, readiness, state and metrics endpoints. */
export function probeEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const isLive = (): boolean => deps.livez()
  const isReady = (): boolean => deps.readiness().ready
  return [
    simpleGet('/livez', () => (isLive() ? textReply('ok') : textReply('not live', 503))),
    endpoint({
      route: 'GET /readyz',
      parse: ({ params }) => params.has('verbose'),
      access: open,
      handle: (isVerbose) => readyz(deps, isVerbose),
    }),
    simpleGet('/metrics', (_, grant) => metricsReply(deps, grant), metrics),
    simpleGet('/nacos/serverlist', () => textReply(encodeServerList(liveMemberAddresses(deps)))),
    simpleGet(
      '/nacos/v1/console/server/state',
      (_, grant) => rawJsonReply(serverStateJson(deps, grant)),
      readsOwnAccount,
    ),
    simpleGet('/nacos/v1/console/health/liveness', () => {
      return isLive() ? textReply('OK') : textReply(DEAD, 500)
    }),
    simpleGet('/nacos/v1/console/health/readiness', () => {
      return isReady() ? textReply('OK') : textReply(UNREADY, 500)
    }),
    simpleGet(
      '/nacos/v3/admin/core/state',
      (_, grant) => resultReply(serverStateJson(deps, grant)),
      readsOwnAccount,
    ),
    // The Nacos maintainer client uses this path.
    simpleGet('/nacos/v3/admin/core/ops/readiness', () => nacosHealth(isReady(), UNREADY)),
    ...HEALTH_PREFIXES.flatMap((base) => [
      simpleGet(`${base}/liveness`, () => nacosHealth(isLive(), DEAD)),
      simpleGet(`${base}/readiness`, () => nacosHealth(isReady(), UNREADY)),
    ]),
    simpleGet('/nacos/actuator/prometheus', (_, grant) => metricsReply(deps, grant), metrics),
    simpleGet('/nacos/actuator/health', () => actuatorHealth(isReady(), 'OUT_OF_SERVICE')),
    simpleGet('/nacos/actuator/health/liveness', () => actuatorHealth(isLive(), 'DOWN')),
    simpleGet('/nacos/actuator/health/readiness', () =>
      actuatorHealth(isReady(), 'OUT_OF_SERVICE'),
    ),
  ]
}

function readyz(deps: HttpDeps, isVerbose: boolean): HttpReply {
  const { ready, reasons, readyMs = 0 } = deps.readiness()
  const lines = !ready || isVerbose ? reasons.map((reason) => `[-] ${reason}\n`).join('') : ''
  if (!ready) return textReply(`${lines}not ready`, 503)
  if (!isVerbose) return textReply('ok')
  return { ...textReply(`${lines}ok`), headers: { 'cairn-ready-ms': String(Math.floor(readyMs)) } }
}

async function metricsReply(
  deps: HttpDeps,
  grant: Parameters<HttpDeps['metrics']>[0],
): Promise<HttpReply> {
  const { contentType, body } = await deps.metrics(grant)
  return { status: 200, type: contentType, body }
}

/** Builds a health response in the Nacos result envelope. */
function nacosHealth(isUp: boolean, message: string): HttpReply {
  return isUp ? resultReply('"ok"') : errorResultReply(500, 30000, message)
}

/** Builds a health response in the format of Spring Boot Actuator, which Nacos uses. */
function actuatorHealth(isUp: boolean, downStatus: string): HttpReply {
  return rawJsonReply(`{"status":"${isUp ? 'UP' : downStatus}"}`, isUp ? 200 : 503)
}
