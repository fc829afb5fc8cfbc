import { once } from 'node:events'
import { connect as openSession } from 'node:http2'
import { connect } from 'node:net'
import { setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { RawGrpc } from './raw-grpc.ts'

/**
 * The kind of request that one address repeats on all its connections, as soon as each response
 * arrives.
 */
export type FloodKind =
  | 'polls'
  | 'lists'
  | 'short requests'
  | 'connections'
  | 'calls'
  | 'listens'
  | 'acks'

/** Parameters of the flooding worker thread. */
export interface FloodOptions {
  readonly http: number
  readonly grpc: number
  readonly connections: number
  readonly greed: FloodKind
}

const ADDRESS = '127.0.2.1'
/** Lowest thread priority, so that the flood uses none of the server's CPU, as if remote. */
const NICE = 19
const KEYS = 2_900

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`
const keys = Array.from({ length: KEYS }, (_, i) => `k${i}%02G%02%01`).join('')
const poll =
  'POST /nacos/v1/cs/configs/listener HTTP/1.1\r\nHost: 127.0.0.1\r\nLong-Pulling-Timeout: 30000\r\n' +
  `Content-Length: ${keys.length + 18}\r\n\r\nListening-Configs=${keys}`
const listen = JSON.stringify({
  listen: true,
  configListenContexts: Array.from({ length: KEYS }, (_, i) => ({ dataId: `k${i}`, group: 'G' })),
})

const REQUESTS: Partial<Record<FloodKind, string>> = {
  polls: poll,
  lists: get('/nacos/v1/ns/instance/list?serviceName=plain'),
  'short requests': get('/livez').repeat(6),
  connections: get('/livez'),
}

async function floodHttp({ http: port, greed }: FloodOptions): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port, localAddress: ADDRESS, noDelay: true })
  socket.on('error', () => undefined)
  const request = REQUESTS[greed] ?? ''
  socket.write(request)
  socket.on('data', () => {
    if (greed === 'connections') socket.destroy()
    else socket.write(request)
  })
  await once(socket, 'close')
}

async function floodGrpc({ grpc, greed }: FloodOptions): Promise<void> {
  const client = await RawGrpc.open(grpc, ADDRESS)
  const isListen = greed === 'listens'
  const message = isListen
    ? encodeGrpcFrame('ConfigBatchListenRequest', listen)
    : encodeGrpcFrame('HealthCheckRequest', '{}')
  for (;;) await client.call(message, isListen ? 1 : 50)
}

/** Acknowledges pushes that were never sent, as fast as the server reads. */
async function acknowledge({ grpc: port }: FloodOptions): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port, localAddress: ADDRESS, noDelay: true })
  const session = openSession('http://127.0.0.1', { createConnection: () => socket })
  session.on('error', () => undefined)
  const path = '/BiRequestStream/requestBiStream'
  const stream = session.request({ ':method': 'POST', ':path': path })
  stream.on('error', () => undefined).resume()
  stream.write(encodeGrpcFrame('ConnectionSetupRequest', '{"abilityTable":{}}'))
  const acks = Buffer.concat(Array.from({ length: 1_000 }, () => encodeGrpcFrame('', '{}')))
  while (!stream.destroyed) if (!stream.write(acks)) await once(stream, 'drain')
}

async function flood(options: FloodOptions): Promise<void> {
  if (options.greed === 'acks') for (;;) await acknowledge(options).catch(() => undefined)
  const isGrpc = options.greed === 'calls' || options.greed === 'listens'
  for (;;) await (isGrpc ? floodGrpc(options) : floodHttp(options)).catch(() => undefined)
}

if (parentPort !== null) {
  setPriority(NICE)
  const options = workerData as FloodOptions
  for (let i = 0; i < options.connections; i++) void flood(options)
}
