import { invalid } from '../../../kernel/errors.ts'
import type { JsonObject } from '../../../kernel/json.ts'
import {
  checkerOf,
  DEFAULT_CLUSTER_SETTINGS,
  hasOwnCheck,
  ownCheckerOf,
  type ServiceClusterSettings,
} from '../clusters.ts'
import type { ClusterName } from '../ids.ts'
import type { ServiceSettings } from '../state.ts'
import { CHECKER_FIELDS, type CheckInput } from './check-json.ts'
import {
  coversAll,
  headersOf,
  isSameChecker,
  nacosTypeOf,
  secretOf,
  type Checker,
} from './checker.ts'
import { isHiddenHeader, withStoredValues } from './secret-headers.ts'
import { loadChecker } from './stored-checker.ts'

// How a write through Cairn's or Nacos' API changes the health checks of a service.

export interface CheckChange {
  /** The new settings. They are the same object as before if nothing changed. */
  readonly settings: ServiceSettings
  /** The check that is now set. Undefined if it was removed. */
  readonly checker: Checker | undefined
  readonly isPasswordChanged: boolean
}

/**
 * Replaces the check of a cluster, or of the service if `cluster` is undefined. Removes the check
 * if `input` is undefined.
 */
export function setCheck(
  before: ServiceSettings,
  cluster: ClusterName | undefined,
  input: CheckInput | undefined,
): CheckChange {
  const existing = cluster === undefined ? before.check : ownCheckerOf(before.clusters.get(cluster))
  // A cluster without a check of its own has inherited the service's.
  const replaced = existing ?? before.check
  const wasOnAll = replaced !== undefined && coversAll(replaced)
  const checker = input && withScope(replaceChecker(input, existing), existing, input, wasOnAll)
  const result = { checker, isPasswordChanged: secretOf(checker) !== secretOf(existing) }
  if (isSameChecker(checker, existing)) return { ...result, settings: before }
  if (cluster === undefined) return { ...result, settings: { ...before, check: checker } }
  const clusters = new Map(before.clusters)
  const after = withOwnChecker(clusters.get(cluster) ?? DEFAULT_CLUSTER_SETTINGS, checker)
  if (checker === undefined && after.metadata.size === 0) clusters.delete(cluster)
  else clusters.set(cluster, after)
  return { ...result, settings: { ...before, clusters } }
}

function replaceChecker({ checker: given, hasPassword }: CheckInput, existing?: Checker): Checker {
  const checker = hasPassword ? given : withKeptHeaders(given, existing)
  if (checker.type !== existing?.type) return checker
  const ofNewerVersion = Object.entries(existing).filter(([name]) => !CHECKER_FIELDS.has(name))
  const password = hasPassword ? {} : keptPassword(checker, existing)
  return loadChecker({ ...Object.fromEntries(ofNewerVersion), ...checker, ...password })
}

/**
 * Decides on which instances a check runs. The cases, in the order in which they are tested:
 *
 * - A check whose value is the stored one stays as it is, so that an unchanged file has no effect.
 * - A registration's check runs on other instances only if the check that it replaces did.
 * - Any other check runs on all instances, unless its option `all_instances` says otherwise.
 */
function withScope(
  given: Checker,
  existing: Checker | undefined,
  input: CheckInput,
  wasOnAll: boolean,
): Checker {
  if (given.type === 'NONE') return given
  const keepsScope = input.keepsScope === true && given.allInstances === undefined
  const { defaultsToAll: _, ...stored } = existing ?? given
  const { allInstances } = stored
  const checker = keepsScope && allInstances !== undefined ? { ...given, allInstances } : given
  if (existing !== undefined && isSameChecker(checker, stored)) return existing
  if (keepsScope && !wasOnAll) return { ...checker, allInstances: false }
  return { ...checker, defaultsToAll: true }
}

/**
 * Returns the stored password for an update of the same type that omits it. The password is kept
 * only for the same user. Throws if the update changes the TLS options, because a caller who does
 * not know the password could otherwise have it sent unencrypted or to an unverified server.
 */
function keptPassword(input: Checker, existing: Checker): JsonObject {
  const [after, before]: [JsonObject, JsonObject] = [{ ...input }, { ...existing }]
  const password = 'password' in existing ? existing.password : ''
  if (password === '' || after['user'] !== before['user']) return {}
  if (hasSameTls(input, existing)) return { password }
  const message = "to change a health check's TLS options, send the password again"
  throw invalid(message, { reason: 'needs_password' })
}

/**
 * Puts the stored values into the headers that an update sends as `HIDDEN_VALUE`. Throws if there
 * is no such value, because the check would fail on every instance without it. As for a password,
 * it also throws if the update changes the TLS options, unless the stored check has no TLS to lose.
 */
function withKeptHeaders(input: Checker, existing: Checker | undefined): Checker {
  if (!('headers' in input)) return input
  const hidden = input.headers.find(isHiddenHeader)
  if (hidden === undefined) return input
  const headers = withStoredValues(input.headers, headersOf(existing), isHiddenHeader)
  const missing = headers.find(isHiddenHeader)
  if (missing !== undefined) {
    const [name] = missing
    const problem = `the check's header ${name} is hidden, and no value is stored for it`
    const remedy = `send the value, for example with ${name.toLowerCase()}_file`
    throw invalid(`${problem}: ${remedy}`, { reason: 'needs_header', values: [name] })
  }
  if (existing?.type === 'HTTPS' && !hasSameTls(input, existing)) {
    const message = `to change a health check's TLS options, send the header ${hidden[0]} again`
    throw invalid(message, { reason: 'needs_header', values: [hidden[0]] })
  }
  return { ...input, headers }
}

function hasSameTls(input: Checker, existing: Checker): boolean {
  const [after, before]: [JsonObject, JsonObject] = [{ ...input }, { ...existing }]
  return ['type', 'tls', 'verify', 'ca', 'serverName'].every((name) => after[name] === before[name])
}

/** Stores the port as Nacos' check port, which MySQL checks ignore, so they keep their own. */
function withOwnChecker(
  cluster: ServiceClusterSettings,
  own: Checker | undefined,
): ServiceClusterSettings {
  const { port, ...rest } = own ?? DEFAULT_CLUSTER_SETTINGS.checker
  const check =
    own?.type === 'MYSQL'
      ? { checker: own, checkPort: undefined }
      : { checker: rest, checkPort: port }
  const after = { ...cluster, ...check, ownCheck: undefined }
  return own === undefined || hasOwnCheck(after) ? after : { ...after, ownCheck: true }
}

/** A cluster's settings as a Nacos client sent them. */
export interface NacosClusterUpdate extends ServiceClusterSettings {
  /** True if the client sent `"tls":false`, which turns an HTTPS check into an HTTP check. */
  readonly disablesTls?: boolean
}

/**
 * Applies Nacos' PUT /cluster. Nacos clients drop the fields that they do not know, so omitted
 * options are kept, and an update that repeats what Nacos' API returned changes only the metadata.
 * In particular, the cluster then still inherits the service's check.
 */
export function updateNacosCluster(
  before: ServiceSettings,
  name: ClusterName,
  update: NacosClusterUpdate,
): ServiceSettings {
  const { checkPort, metadata } = update
  const current = checkerOf(before, name)
  const merged = withKeptHeaders(mergeNacosChecker(update, current.checker), current.checker)
  const isSamePort = checkPort === (current.checker.port ?? current.checkPort)
  let after = { ...(before.clusters.get(name) ?? DEFAULT_CLUSTER_SETTINGS), metadata }
  if (!isSamePort || !isSameChecker(merged, current.checker)) {
    const { port: _, ...withoutPort } = merged
    const checker = merged.type === 'MYSQL' && isSamePort ? merged : withoutPort
    after = { ...after, checker, checkPort, ownCheck: undefined }
    if (before.check !== undefined && !hasOwnCheck(after)) after = { ...after, ownCheck: true }
  }
  return { ...before, clusters: new Map(before.clusters).set(name, after) }
}

function mergeNacosChecker(update: NacosClusterUpdate, existing: Checker): Checker {
  const { checker: input, disablesTls = false } = update
  if (nacosTypeOf(input) !== nacosTypeOf(existing)) return input
  const merged: Record<string, unknown> = { ...existing, ...input }
  if (input.type === 'TCP' || (input.type === 'HTTP' && !disablesTls))
    merged['type'] = existing.type
  if (merged['type'] === 'HTTP') merged['serverName'] = merged['ca'] = merged['verify'] = undefined
  if ('expected' in input && 'expected' in existing && input.expected !== existing.expected) {
    merged['statuses'] = undefined
  }
  const isPasswordOmitted = input.type === 'MYSQL' && input.password === ''
  return loadChecker({ ...merged, ...(isPasswordOmitted ? keptPassword(input, existing) : {}) })
}
