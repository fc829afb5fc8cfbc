import { parseJsonObject } from '../../core/nacos/json.ts'
import { sendNacosRequest } from '../http.ts'
import type { NacosServerAddress } from '../servers.ts'
import type { Transport } from '../transport.ts'
import { unreachableError } from '../unreachable.ts'
import type { TransportDeps } from '../runtime.ts'
import { HttpConfigs } from './configs.ts'
import { HttpNaming, type IsForeignInstance } from './naming.ts'

/**
 * Creates the HTTP transport, used for Nacos 1.x and for Cairn without gRPC. `isForeign` identifies
 * instances that other clients registered, which the transport must not change or remove.
 */
export function httpTransport(deps: TransportDeps, isForeign?: IsForeignInstance): Transport {
  return {
    async openNaming(server, listener, signal) {
      return new HttpNaming(
        server,
        await probeServer(server, deps, signal),
        deps,
        listener,
        isForeign,
      )
    },
    async openConfigs(server, listener, signal) {
      return new HttpConfigs(server, await probeServer(server, deps, signal), deps, listener)
    },
  }
}

/**
 * Checks that the server is ready and offers only HTTP, and throws otherwise. Returns the local IP
 * address used to reach it. The check reads `/v1/ns/operator/metrics`. Nacos 1.x returns
 * `serviceCount` there, and later versions return only a status or nothing. Cairn adds
 * `clientCount`, and is accepted only if it reports that gRPC is off.
 */
async function probeServer(
  server: NacosServerAddress,
  { settings }: TransportDeps,
  signal: AbortSignal,
): Promise<string> {
  const request = { method: 'GET', path: '/v1/ns/operator/metrics' } as const
  const response = await sendNacosRequest(server, request, settings.httpTls, signal)
  const state = parseJsonObject(response.text)
  const hasGrpc = state?.has('clientCount') === true && state.get('grpc') !== 'off'
  if (state?.has('serviceCount') !== true || hasGrpc) {
    throw unreachableError(server, new Error('not a Nacos 1.x server'))
  }
  if (state.get('status') !== 'UP')
    throw unreachableError(server, new Error('the server is not ready yet'))
  return response.localAddress
}
