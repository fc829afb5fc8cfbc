import type { HttpAdmissionLimits } from '../../../adapters/http/admission/http-admission.ts'
import { integer, MIB, OPTIONAL_PATH, PORT, size, textType } from '../value-types.ts'
import { listType } from '../collection-types.ts'
import { NETWORK, type Network } from '../network.ts'
import type { DefineSetting } from '../define-setting.ts'

export interface HttpSettings extends HttpAdmissionLimits {
  /** The HTTP port. 0 means any free port. */
  readonly port: number
  readonly tlsCert: string
  readonly tlsKey: string
  readonly hosts: readonly string[]
  readonly proxies: readonly Network[]
  readonly bodyMaxBytes: number
  readonly eventStreamsMax: number
  readonly subscriptionsMax: number
  readonly subscriptionsPerClientMax: number
}

export function describeHttp(define: DefineSetting): HttpSettings {
  return {
    port: define('http.port', PORT, 8848, {
      doc: 'Port for the Nacos API, /metrics, /livez and /readyz. 0: any free port.',
    }),
    tlsCert: define('http.tls_cert', OPTIONAL_PATH, '', {
      doc: 'File with the certificate chain (PEM). With it, clients can also use HTTPS.',
    }),
    tlsKey: define('http.tls_key', OPTIONAL_PATH, '', {
      doc: 'File with the private key (PEM) of http.tls_cert.',
    }),
    hosts: define('http.hosts', listType(textType('a name', 255), 0), [], {
      doc: 'Host names that HTTP requests may use. Empty: all; on loopback only localhost.',
    }),
    proxies: define('http.proxies', listType(NETWORK, 0), [], {
      doc: 'Reverse proxies in front of this server. Their X-Forwarded-For names the client.',
    }),
    bodyMaxBytes: define('http.body_max', size('1KiB', '64MiB'), 10 * MIB, {
      doc: 'Largest request body. Forms for services are smaller: naming.metadata_bytes_max.',
    }),
    bodiesBytesMax: define('http.bodies_max', size('1MiB', '16GiB'), 128 * MIB, {
      doc: 'Memory for all incoming request bodies. Above it, large ones are answered 503.',
    }),
    answersBytesMax: define('http.responses_max', size('1MiB', '16GiB'), 256 * MIB, {
      doc: 'Memory for responses that clients have not read. When full, the oldest is aborted.',
      formerKey: 'http.answers_max',
    }),
    pipelinedMax: define('http.pipelined_max', integer(1, 1_000), 8, {
      doc: 'Pipelined requests that may wait on one connection. With more, it is closed.',
    }),
    connectionsMax: define('http.connections_max', integer(1, 1_000_000), 10_000, {
      doc: 'Open HTTP connections. Above it, a new connection replaces an idle one.',
    }),
    connectionsPerClientMax: define(
      'http.connections_per_client_max',
      integer(1, 1_000_000),
      2_000,
      {
        doc: 'Open HTTP connections from one IPv4 address or one IPv6 /64.',
      },
    ),
    eventStreamsMax: define('http.event_streams_max', integer(0, 100_000), 500, {
      doc: 'Windows of the web console that hear of changes at once, some KB each.',
    }),
    subscriptionsMax: define('http.subscriptions_max', integer(0, 10_000_000), 100_000, {
      doc: 'Subscriptions of Nacos 1.x clients over UDP, 1.4 KB each. Above it, clients poll.',
    }),
    subscriptionsPerClientMax: define(
      'http.subscriptions_per_client_max',
      integer(0, 10_000_000),
      10_000,
      { doc: 'Subscriptions over UDP from one IPv4 address or one IPv6 /64.' },
    ),
  }
}
