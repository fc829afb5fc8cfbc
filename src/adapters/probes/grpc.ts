import { connect, type IncomingHttpHeaders } from 'node:http2'
import { PASSED } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { formatAddress } from '../../kernel/address.ts'

/** Maximum bytes read during a check, including HTTP/2 framing. */
const RESPONSE_BYTES_MAX = 65_536
/** A gRPC message starts with a compression flag and a 32-bit length. */
const PREFIX_BYTES = 5
/** Protobuf tags of field 1: `service` in the request and `status` in the response. */
const SERVICE_TAG = 0x0a
const STATUS_TAG = 0x08
const SERVING = 1

/** Calls `grpc.health.v1.Health/Check` on a new connection. Only SERVING passes. */
export function probeGrpc(
  endpoint: Endpoint,
  checker: Checker<'GRPC'>,
  onResult: ResultCallback,
): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  const tls = checker.tls === true ? { ...checker, protocols: ['h2'] } : undefined
  const authority = formatAddress(checker.serverName ?? endpoint.host, endpoint.port)
  const origin = `${tls === undefined ? 'http' : 'https'}://${authority}`
  return connection.open(tls, () => callCheck(connection, origin, checker))
}

function callCheck(
  connection: ProbeConnection,
  origin: string,
  { service, authority }: Checker<'GRPC'>,
): void {
  const session = connect(origin, {
    createConnection: () => connection.createStream(RESPONSE_BYTES_MAX),
    settings: { enablePush: false },
  })
  session.on('error', () => connection.fail('protocol'))
  const call = session.request({
    ':method': 'POST',
    // Node's default omits the brackets of an IPv6 address.
    ':authority': authority ?? new URL(origin).host,
    ':path': '/grpc.health.v1.Health/Check',
    'content-type': 'application/grpc',
    'user-agent': 'cairn-check',
    te: 'trailers',
  })
  const chunks: Buffer[] = []
  let isOk = false
  // An error status may be in the only header block ("Trailers-Only").
  const onStatus = ({ 'grpc-status': status }: IncomingHttpHeaders): void => {
    if (status === '0') isOk = true
    else if (status !== undefined) {
      connection.fail(/^\d{1,2}$/.test(String(status)) ? `grpc_${Number(status)}` : 'protocol')
    }
  }
  call.on('response', (headers) => {
    const status = headers[':status'] ?? 0
    if (status === 200) onStatus(headers)
    else connection.fail(`status_${status}`)
  })
  call.on('trailers', onStatus)
  call.on('data', (chunk: Buffer) => chunks.push(chunk))
  call.on('error', () => connection.fail('protocol'))
  call.once('close', () => {
    const error = isOk ? responseError(Buffer.concat(chunks)) : 'protocol'
    if (error === undefined) connection.finish(PASSED)
    else connection.fail(error)
  })
  call.end(encodeRequest(service))
}

function encodeRequest(service: string): Buffer {
  const name = Buffer.from(service)
  const field = name.length === 0 ? [] : [SERVICE_TAG, ...encodeVarint(name.length), ...name]
  const message = Buffer.from([0, 0, 0, 0, 0, ...field])
  message.writeUInt32BE(field.length, 1)
  return message
}

function encodeVarint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...encodeVarint(value >>> 7)]
}

/** Returns undefined if the body is a single SERVING message. An empty message means UNKNOWN. */
function responseError(body: Buffer): string | undefined {
  const length = body.length - PREFIX_BYTES
  if (length < 0 || body[0] !== 0 || body.readUInt32BE(1) !== length) return 'protocol'
  const [tag, status] = body.subarray(PREFIX_BYTES)
  return tag === STATUS_TAG && status === SERVING ? undefined : 'not_serving'
}
