import { NacosError } from '../../../client/errors.ts'
import { NODE_RUNTIME } from '../../../client/node-runtime.ts'
import { formatServer, parseServers } from '../../../client/servers.ts'
import { PUBLIC_NAMESPACE, type NamespaceId } from '../../../core/registry/ids.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import type { RemoteNacosOptions } from '../../../adapters/bridge/remote-nacos.ts'
import { CairnError, ignore, invalid, errorMessage } from '../../../kernel/errors.ts'
import { formatJson, formatRows, type OutputRow } from '../format-output.ts'
import { InvalidSettingsError } from '../exit-codes.ts'
import { LOGIN_ADVICE, PERMISSION_ADVICE } from '../../remote/nacos-auth-hints.ts'
import type { CommandContext } from '../command-types.ts'
import { PASSWORD_ADVICE } from '../../remote/nacos-session.ts'
import { RemoteLoginError } from '../../../core/bridge/login-error.ts'
import { NacosRegistry } from '../../remote/nacos-registry.ts'
import type { BridgeSettings } from '../../settings/sections/bridge.ts'
import { readBridgeFiles, type BridgeFiles } from '../../server/bridge-credentials.ts'
import type { BridgeArgs } from './usage.ts'

type CheckArgs = Extract<BridgeArgs, { readonly verb: 'check' }>

/** A remote registry to check. */
interface Target extends RemoteNacosOptions {
  /** The namespaces to check. Empty means all. */
  readonly namespaces: readonly NamespaceId[]
  readonly configs: 'no' | 'follow'
}

const GRPC_ADVICE =
  'make sure that the gRPC port (the HTTP port plus 1000) is reachable. ' +
  'Behind a proxy, set grpc_port and grpc_tls, or use --grpc-port and --grpc-tls'
const PORT_ADVICE =
  'a URL without a port means port 8848, so write :443 for HTTPS on its usual port'
const HTTP_ADVICE = 'check that this is a Nacos server and that this host can reach its port'
const CA_ADVICE =
  'set ca = "FILE" in [bridge.NAME] to the CA certificate that signed the server certificate'

/**
 * Runs `cairn bridge check`, which tests that a bridge could connect to a remote Nacos, list its
 * services and subscribe to one. Returns exit code 1 if any test fails.
 */
export async function checkBridge(args: CheckArgs, context: CommandContext): Promise<number> {
  const { url } = args
  const targets =
    url === undefined ? configuredTargets(context.local) : [targetForUrl({ ...args, url }, context)]
  if (targets.length === 0) {
    throw invalid('no [bridge.NAME] is configured; pass a URL such as http://HOST:8848')
  }
  // The Nacos client does not keep the process alive by itself.
  const release = NODE_RUNTIME.hold()
  try {
    const rows: CheckResult[] = []
    for (const target of targets) {
      for (const url of splitServers(target.url))
        rows.push(...(await checkServer({ ...target, ...args.grpc, url })))
    }
    context.write(
      args.output === 'json'
        ? formatJson(rows)
        : formatRows(rows.map(rowOf), 'table', { what: 'check', found: 'result' }),
    )
    return rows.every(({ advice }) => advice === undefined) ? 0 : 1
  } finally {
    release()
  }
}

function configuredTargets({ settings }: CommandContext['local']): readonly Target[] {
  return settings.bridge.map((section) => {
    const { url, username, namespaces, configs, grpcPort, grpcTls } = section
    return { url, username, namespaces, configs, grpcPort, grpcTls, ...requireFiles(section) }
  })
}

/**
 * Builds the connection options for checking a Nacos URL given on the command line. If a
 * `[bridge.NAME]` section of the settings names the same server, its settings are used, except for
 * the username and password.
 */
function targetForUrl(
  { url, username, password }: Omit<RemoteNacosOptions, 'ca'>,
  context: CommandContext,
): Target {
  const section = sectionFor(url, context)
  const ca = section === undefined ? '' : requireFiles({ ...section, passwordFile: '' }).ca
  const { namespaces = [], configs = 'no', grpcPort, grpcTls } = section ?? {}
  return { url, username, password, ca, namespaces, configs, grpcPort, grpcTls }
}

function sectionFor(url: string, context: CommandContext): BridgeSettings | undefined {
  const requested = new Set(splitServers(url).map(firstServerName))
  try {
    return context.local.settings.bridge.find(({ url: configured }) => {
      return splitServers(configured).some((server) => requested.has(firstServerName(server)))
    })
  } catch (error) {
    // The server can be checked without valid settings.
    if (error instanceof InvalidSettingsError) return undefined
    throw error
  }
}

function requireFiles(section: BridgeSettings): BridgeFiles {
  const files = readBridgeFiles(section)
  if (files.fault !== undefined) throw invalid(files.fault)
  return files
}

function firstServerName(url: string): string {
  const [first] = parseServers(url).servers
  return first === undefined ? url : formatServer(first)
}

/**
 * Splits a comma-separated server list. Each server is checked separately so that failover cannot
 * hide an unreachable one.
 */
function splitServers(url: string): readonly string[] {
  try {
    parseServers(url)
  } catch (error) {
    throw error instanceof NacosError ? invalid(error.message) : error
  }
  return url.split(',').filter((server) => server.trim() !== '')
}

interface CheckResult {
  readonly server: string
  readonly what: string
  readonly found: string
  /**
   * Advice on fixing a failed check, printed after the check's result text. Undefined if the check
   * passed. An empty string marks a failure that needs no further advice.
   */
  readonly advice?: string | undefined
}

function rowOf({ server, what, found, advice }: CheckResult): OutputRow {
  return { server, what, found: advice ? `${found}: ${advice}` : found }
}

async function checkServer(target: Target): Promise<readonly CheckResult[]> {
  const server = firstServerName(target.url)
  using registry = new NacosRegistry(target)
  const results: CheckResult[] = []
  const record = (what: string, found: string, advice?: string): void => {
    results.push({ server, what, found, advice })
  }
  let namespaces = target.namespaces
  // A bridge lists the remote namespaces only if the settings name none.
  if (namespaces.length === 0) {
    try {
      namespaces = await registry.namespaces()
      record('HTTP', 'ok')
    } catch (error) {
      const isListed = !(error instanceof CairnError && error.code === 'not_found')
      record('HTTP', errorMessage(error), isListed ? adviceFor(error, target) : '')
      if (isListed) return results
      namespaces = [PUBLIC_NAMESPACE]
    }
  }
  for (const namespace of namespaces) {
    try {
      const services = await registry.services(namespace)
      const failure = await checkSubscription(registry, namespace, services[0]?.ref)
      const configs = target.configs === 'no' ? '' : await describeConfigCount(registry, namespace)
      record(namespace, failure?.found ?? `${services.length} services${configs}`, failure?.advice)
    } catch (error) {
      record(namespace, errorMessage(error), adviceFor(error, target))
    }
  }
  const hasResponded = results.some(({ advice }) => advice === undefined)
  const doubt = hasResponded ? await registry.checkServer() : undefined
  if (doubt !== undefined) record('cluster', doubt, 'run cairn cluster status there')
  return results
}

async function describeConfigCount(
  registry: NacosRegistry,
  namespace: NamespaceId,
): Promise<string> {
  using source = registry.mirrorConfigs(namespace, { opened: ignore, changed: ignore })
  return `, ${(await source.names()).length} configs`
}

function adviceFor(error: unknown, { url, username }: Target): string {
  const isDenied = error instanceof CairnError && error.code === 'permission_denied'
  if (!isDenied) {
    if (isUnknownIssuer(errorMessage(error))) return CA_ADVICE
    return /^https:\/\/(?![^/]*:\d+(?:\/|$))/i.test(url.trim()) ? PORT_ADVICE : HTTP_ADVICE
  }
  if (username === '') return LOGIN_ADVICE
  return error instanceof RemoteLoginError ? PASSWORD_ADVICE : PERMISSION_ADVICE
}

/** Returns true if an OpenSSL error message indicates a certificate from an unknown issuer. */
function isUnknownIssuer(message: string): boolean {
  return /self-signed certificate|unable to (?:get|verify)/.test(message)
}

/**
 * Connects over gRPC and subscribes to one service. Returns the failure, or undefined on success.
 */
async function checkSubscription(
  registry: NacosRegistry,
  namespace: NamespaceId,
  service: ServiceRef | undefined,
): Promise<Pick<CheckResult, 'found' | 'advice'> | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>()
  using connection = registry.connect(namespace, {
    opened: async () => resolve(undefined),
    lost: resolve,
    denied: () => undefined,
    listed: () => undefined,
  })
  const disconnectReason = await promise
  if (disconnectReason !== undefined)
    return {
      found: disconnectReason,
      advice: isUnknownIssuer(disconnectReason) ? CA_ADVICE : GRPC_ADVICE,
    }
  if (service === undefined) return undefined
  try {
    await connection.subscribe(service)
    return undefined
  } catch (error) {
    return { found: errorMessage(error), advice: PERMISSION_ADVICE }
  }
}
