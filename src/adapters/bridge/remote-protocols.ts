import { grpcTransport } from '../../client/grpc/transport.ts'
import { HttpClientConnection } from '../../client/http1/connection.ts'
import { httpTransport } from '../../client/http1/transport.ts'
import type { TransportDeps } from '../../client/runtime.ts'
import type { NacosServerAddress } from '../../client/servers.ts'
import { ignore } from '../../kernel/errors.ts'

/** The ways in which a bridge reaches a remote server. The bridge's simulator replaces them. */
export interface RemoteProtocols {
  readonly grpc: typeof grpcTransport
  /** Subscriptions over HTTP, for a server without gRPC. */
  readonly http: typeof httpTransport
  /** Single HTTP requests, such as those for lists of names. */
  requests(server: NacosServerAddress, deps: TransportDeps): Pick<HttpClientConnection, 'request'>
}

export const NETWORK_PROTOCOLS: RemoteProtocols = {
  grpc: grpcTransport,
  http: httpTransport,
  requests: (server, deps) =>
    new HttpClientConnection(server, '', deps, { onEnd: ignore, onRedirect: ignore }),
}
