import { encode } from 'dns-packet'
import { once } from 'node:events'
import type { ClientHttp2Session } from 'node:http2'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'

export function question(name: string): Buffer {
  return encode({ type: 'query', id: 0, flags: 0x100, questions: [{ name, type: 'A' }] })
}

export function framed(message: Buffer): Buffer {
  return Buffer.concat([Buffer.from([message.length >> 8, message.length & 255]), message])
}

export function portIn(banner: string, what: string): number {
  return Number(new RegExp(`dns +\\S+:(\\d+) ${what}\\b`).exec(banner)?.[1])
}

export async function handshake(port: number, how: ConnectionOptions = {}): Promise<TLSSocket> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...how })
  await once(socket, 'secureConnect')
  return socket
}

export interface Http2Response {
  readonly status: number
  readonly body: Buffer
}

export async function send(
  session: ClientHttp2Session,
  headers: Readonly<Record<string, string>>,
  body: Buffer,
): Promise<Http2Response> {
  const stream = session.request(headers, { endStream: body.length === 0 })
  const done = Promise.withResolvers<Http2Response>()
  const chunks: Buffer[] = []
  let status = 0
  stream.on('response', (got) => (status = Number(got[':status'])))
  stream.on('data', (chunk: Buffer) => chunks.push(chunk))
  // After a rejection the server may reset the stream instead of reading the rest of the body.
  stream.on('error', () => done.resolve({ status, body: Buffer.concat(chunks) }))
  stream.on('close', () => done.resolve({ status, body: Buffer.concat(chunks) }))
  if (body.length > 0) stream.end(body)
  return await done.promise
}
