// Node's HTTP/2 client sends an IPv6 address without brackets, which nginx rejects.

import { once } from 'node:events'
import { createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { EtcdChannel } from '../../src/adapters/etcd/channel.ts'
import { probeGrpc } from '../../src/adapters/probes/grpc.ts'
import { GrpcChannel } from '../../src/client/grpc/channel.ts'
import { ignore } from '../../src/kernel/errors.ts'
import { HANG_MS } from '../support/eventually.ts'
import { HAS_IPV6 } from '../support/sockets.ts'

const NEVER = new AbortController().signal

async function runCheck(port: number): Promise<void> {
  const endpoint = { host: '::1', addresses: ['::1'], port, timeoutMs: HANG_MS }
  await new Promise((resolve) => void probeGrpc(endpoint, { type: 'GRPC', service: '' }, resolve))
}

async function callEtcd(port: number): Promise<void> {
  using channel = await EtcdChannel.open(`http://[::1]:${port}`, {}, HANG_MS)
  await channel.call('/a', new Uint8Array(), { token: '', deadlineMs: HANG_MS }).catch(ignore)
}

async function callNacos(port: number): Promise<void> {
  const listener = { onMessage: ignore, onGoaway: ignore, onEnd: ignore }
  const address = { host: '::1', port: port - 1_000, path: '' }
  const channel = await GrpcChannel.open(address, undefined, listener, NEVER)
  await channel.request('ServerCheckRequest', {}, {}, NEVER).catch(ignore)
  channel.close(new Error('over'))
}

test.skipIf(!HAS_IPV6).each([
  ['a gRPC check', runCheck],
  ['the etcd client', callEtcd],
  ['the Nacos client', callNacos],
])('%s puts an IPv6 authority in brackets (skipped without IPv6)', async (_, call) => {
  const authorities: unknown[] = []
  await using server = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    authorities.push(headers[':authority'])
    stream.on('error', ignore).respond({ ':status': 200, 'grpc-status': '12' }, { endStream: true })
  })
  await once(server.listen(0, '::1'), 'listening')
  const { port } = server.address() as AddressInfo
  await call(port)
  expect(authorities).toEqual([`[::1]:${port}`])
})
