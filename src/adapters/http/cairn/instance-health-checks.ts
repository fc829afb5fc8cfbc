import type { ChecksResponse } from '../../../api/services.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import type { InstanceCheckStatus } from '../../../engine/health/probe-driver.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { requireInstance } from './instance-params.ts'
import { readsService } from '../auth-actions.ts'
import { jsonReply } from './json-replies.ts'

/** Returns the endpoint that reports an instance's health check settings and latest results. */
export function checksEndpoint({ naming, probes }: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'GET /instance/checks',
    parse: ({ params }) => parseInstanceAddress(params),
    access: readsService,
    handle(address, grant) {
      const instance = requireInstance(naming.find(grant), address)
      const checked = probes.find(grant, instance.key)
      return jsonReply({ ...healthToJson(instance), ...checksToJson(checked) })
    },
  })
}

function healthToJson({ healthy, down, since }: Instance): object {
  return { healthy, downBy: down, since: new Date(since).toISOString() }
}

function checksToJson(checked: InstanceCheckStatus | undefined): ChecksResponse {
  if (checked === undefined) return { checker: 'NONE', results: [] }
  const { check, results, nextInMs } = checked
  return {
    checker: check.checker.type,
    port: check.port,
    nextInMs: Math.round(nextInMs),
    results: results.map(({ at, tookMs, outcome, error }) => {
      return { at: new Date(at).toISOString(), ms: tookMs, result: outcome, error }
    }),
  }
}
