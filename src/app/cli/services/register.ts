import { NACOS_ERROR_CODES } from '../../../adapters/bridge/error-mapping.ts'
import type { TokenProvider } from '../../../client/token-provider.ts'
import { NacosError } from '../../../client/errors.ts'
import { grpcTransport } from '../../../client/grpc/transport.ts'
import { sendNacosRequest } from '../../../client/http.ts'
import { HttpNaming } from '../../../client/http1/naming.ts'
import { Nacos, type RegisterOptions } from '../../../client/index.ts'
import { NODE_RUNTIME } from '../../../client/node-runtime.ts'
import type { Transport } from '../../../client/transport.ts'
import type { ClientRuntime } from '../../../client/runtime.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { withSameKey, isLocalServerUrl } from '../../server/operator-key.ts'
import { errorWithAdvice, requestOrThrow } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { asObject } from '../../../kernel/json.ts'

export interface InstanceToRegister {
  readonly namespace: string
  readonly service: string
  readonly instance: RegisterOptions
}

/**
 * Keeps an ephemeral instance registered until the command is stopped, registering it again after a
 * server restart or failover.
 */
export async function keepRegistered(
  { namespace, service, instance }: InstanceToRegister,
  context: ClientCommandContext,
): Promise<void> {
  const { url, write } = context
  let isRegistered = false
  const log = (line: string): void => {
    if (isRegistered) write(`${line.replace('nacos: ', '')}\n`)
  }
  const servers = (await discoverServers(url)).map((server) => new URL(server))
  const nacos = new Nacos(servers.map(withExplicitPort), { namespace, log }, createRuntime(context))
  try {
    await nacos.register(service, instance)
    isRegistered = true
    write('registered; press Ctrl+C to deregister\n')
    await context.waitForSignal()
    isRegistered = false
  } catch (error) {
    throw await toCairnError(error, url)
  } finally {
    await nacos.close()
  }
}

/**
 * Formats a server URL with an explicit port, because Nacos clients use a different default port
 * than browsers.
 */
function withExplicitPort({ protocol, hostname, port }: URL): string {
  return `${protocol}//${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`
}

/**
 * Builds a client runtime that authenticates with this command's API key and falls back to HTTP if
 * the gRPC port is unreachable.
 */
function createRuntime(command: ClientCommandContext): ClientRuntime {
  const access: TokenProvider = {
    run(server, _signal, request) {
      // Re-read the URL, because a restarted server has a new key for local commands.
      const { url } = command
      const own = new URL(url)
      const isOwn = own.hostname.replace(/^\[(.*)\]$/, '$1') === server.host
      const { password } = isOwn ? own : new URL(withSameKey(own.origin, url))
      return request(password === '' ? undefined : decodeURIComponent(password))
    },
  }
  return {
    ...NODE_RUNTIME,
    // Start with the specified server, because the other members may not accept the key.
    firstServerIndex: () => 0,
    transports(settings) {
      const deps = { settings, access, clock: NODE_RUNTIME }
      const httpTransport: Transport = {
        async openNaming(server, listener, signal) {
          const probe = { method: 'GET', path: '/serverlist' } as const
          const { localAddress } = await sendNacosRequest(server, probe, settings.httpTls, signal)
          return new HttpNaming(server, localAddress, deps, listener)
        },
        openConfigs: () => Promise.reject(new Error('this command reads no configs')),
      }
      return [grpcTransport(deps), httpTransport]
    },
  }
}

/**
 * Converts a client error to a `CairnError`. A denial gets the same API key advice as denials over
 * HTTP.
 */
async function toCairnError(error: unknown, url: string): Promise<unknown> {
  if (!(error instanceof NacosError)) return error
  const { cause, code } = error
  const message = cause instanceof Error ? cause.message : error.message
  if (code !== 'DENIED') return new CairnError(NACOS_ERROR_CODES[code], message)
  return errorWithAdvice(new Response(JSON.stringify({ message }), { status: 403 }), url)
}

/**
 * Returns the specified server followed by the other members of its cluster. Throws if that server
 * is unreachable.
 */
export async function discoverServers(url: string): Promise<readonly string[]> {
  // The local operator key is valid only on this server, so skip the other members if
  // authentication is required.
  if (isLocalServerUrl(url) && (await requiresAuth(url))) return [url]
  const listed = await fetchText('/nacos/serverlist', url)
  const members = listed.split('\n').filter((member) => member !== '')
  const own = new URL(url)
  const others = members
    .filter((member) => member !== own.host)
    .map((member) => withSameKey(`${own.protocol}//${member}`, url))
  return members.length < 2 ? [url] : [url, ...others]
}

async function requiresAuth(url: string): Promise<boolean> {
  const text = await fetchText('/nacos/v1/console/server/state', url)
  return text !== '' && asObject(JSON.parse(text))['auth_enabled'] === 'true'
}

/**
 * Returns a response body, or '' if the server responds with an error. Throws if the server is
 * unavailable.
 */
async function fetchText(path: string, url: string): Promise<string> {
  try {
    return await (await requestOrThrow(new URL(path, url), {})).text()
  } catch (error) {
    if (error instanceof CairnError && error.code === 'unavailable') throw error
    return ''
  }
}
