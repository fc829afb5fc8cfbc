import { choice, integer, MIB, OPTIONAL_PATH, PORT_OR_OFF, size } from '../value-types.ts'
import type { DefineSetting } from '../define-setting.ts'
import type { MemoryDefaults } from '../memory-defaults.ts'
import { listType } from '../collection-types.ts'
import { NETWORK } from '../network.ts'

/**
 * Declares the `[grpc]` settings for Nacos 2.x and 3.x clients. `port` is the default for
 * `grpc.port`; those clients expect the HTTP port plus 1000.
 */
export function describeGrpc(define: DefineSetting, port: number, memory: MemoryDefaults) {
  return {
    /** The gRPC port. 0 selects `http.port` + 1000 if it is free, otherwise any free port. */
    port: define('grpc.port', PORT_OR_OFF, port, {
      doc: 'Port for Nacos 2.x and 3.x clients, which expect http.port + 1000. off: no gRPC.',
    }),
    /** The HTTP/2 implementation that serves gRPC. */
    engine: define('grpc.engine', choice(['auto', 'lean', 'node']), 'auto', {
      doc: 'HTTP/2 implementation: lean (fast), node (built into Node.js) or auto.',
    }),
    /** The path of the TLS certificate file. Empty disables TLS. */
    tlsCert: define('grpc.tls_cert', OPTIONAL_PATH, '', {
      doc: 'Certificate chain file (PEM). If set, the gRPC port also accepts TLS.',
    }),
    tlsKey: define('grpc.tls_key', OPTIONAL_PATH, '', {
      doc: 'Private key file (PEM) for grpc.tls_cert.',
    }),
    proxyProtocolFrom: define('grpc.proxy_protocol_from', listType(NETWORK, 0), [], {
      doc: 'TCP proxies that must send a PROXY protocol header (v1 or v2) to this port.',
    }),
    ...describeMessages(define, memory),
    unreadBytesMax: define('grpc.unread_max', size('1MiB', '16GiB'), memory.size(256 * MIB), {
      doc: 'Memory for unread responses. When full, the client using the most is disconnected.',
    }),
    watchesMax: define('grpc.watches_max', integer(1, 100_000_000), memory.count(500_000), {
      doc: 'Maximum subscriptions in total. Beyond it, the client with the most is disconnected.',
    }),
    connectionsMax: define('grpc.connections_max', integer(1, 1_000_000), memory.count(20_000), {
      doc: 'Maximum gRPC connections. At the limit, new connections are closed.',
    }),
    connectionsPerClientMax: define(
      'grpc.connections_per_client_max',
      integer(1, 1_000_000),
      memory.count(5_000),
      {
        doc: 'Maximum gRPC connections from one IPv4 address or IPv6 /64.',
      },
    ),
    requestsMax: define('grpc.requests_max', integer(1, 10_000), 2_000, {
      doc: 'Maximum concurrent requests per connection. Beyond it, clients wait, but C# fails.',
    }),
  }
}

function describeMessages(define: DefineSetting, memory: MemoryDefaults) {
  const messageBytesMax = define('grpc.message_max', size('64KiB', '64MiB'), 10 * MIB, {
    doc: 'Maximum size of a gRPC message from a client.',
  })
  const totalBytes = Math.max(memory.size(128 * MIB), 2 * messageBytesMax)
  const arrivingBytesMax = define('grpc.arriving_max', size('1MiB', '16GiB'), totalBytes, {
    doc: 'Memory for incoming gRPC messages. When full, large messages are rejected.',
  })
  return { messageBytesMax, arrivingBytesMax }
}
