import { checkToJson } from '../registry/checkers/check-json.ts'
import { nacosTypeOf, type Checker } from '../registry/checkers/checker.ts'
import { hideSecretHeaders } from '../registry/checkers/secret-headers.ts'
import { checkerOf, DEFAULT_CLUSTER_SETTINGS } from '../registry/clusters.ts'
import type { ClusterName } from '../registry/ids.ts'
import type { ServiceSettings } from '../registry/state.ts'
import { metadataJson } from './json.ts'

/** Encodes a cluster's `healthChecker` and `metadata` fields, without enclosing braces. */
export function clusterJson(name: ClusterName, settings: ServiceSettings): string {
  const { metadata } = settings.clusters.get(name) ?? DEFAULT_CLUSTER_SETTINGS
  const healthChecker = JSON.stringify(checkerToJson(checkerOf(settings, name).checker))
  return `"healthChecker":${healthChecker},"metadata":${metadataJson(metadata)}`
}

/** Returns a check in Nacos' JSON format, without its password and the values of secret headers. */
function checkerToJson(checker: Checker): object {
  const { interval, timeout, rise, fall } = checkToJson(checker)
  return { type: nacosTypeOf(checker), ...nacosFields(checker), interval, timeout, rise, fall }
}

function nacosFields(checker: Checker): object {
  if (checker.type === 'MYSQL') return { user: checker.user, pwd: '', cmd: checker.command }
  if (checker.type !== 'HTTP' && checker.type !== 'HTTPS') return {}
  return {
    path: checker.path,
    headers: hideSecretHeaders(checker.headers)
      .map((header) => header.join(':'))
      .join('|'),
    expectedResponseCode: checker.expected,
    tls: checker.type === 'HTTPS' || undefined,
  }
}

/** Nacos' checker types, each with its fields and their defaults. */
export const CHECKER_TEMPLATES: Readonly<Record<string, object>> = {
  TCP: {},
  HTTP: { path: '', headers: '', expectedResponseCode: 200 },
  MYSQL: { user: null, pwd: null, cmd: null },
  NONE: {},
}

/** The response of GET /health/checkers. */
export const CHECKERS_JSON: string = JSON.stringify(CHECKER_TEMPLATES)
