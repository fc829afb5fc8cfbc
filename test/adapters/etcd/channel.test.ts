import { once } from 'node:events'
import { createServer, type Http2Server } from 'node:http2'
import { afterEach, expect, test } from 'vitest'
import { EtcdChannel } from '../../../src/adapters/etcd/channel.ts'
import { RANGE } from '../../../src/adapters/etcd/proto/kv.ts'
import { decodeWatch, WATCH_PATH } from '../../../src/adapters/etcd/proto/watch.ts'
import { HANG_MS } from '../../support/eventually.ts'

const servers = new Set<Http2Server>()
afterEach(() => {
  for (const server of servers) server.close()
  servers.clear()
})

/** Starts a server that is not etcd, such as a proxy, and returns its URL. */
async function answering(body: Buffer): Promise<string> {
  const server = createServer((_request, response) => {
    response.writeHead(200, { 'content-type': 'text/html' })
    response.end(body)
  })
  servers.add(server)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  return `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
}

const GET = RANGE.encode({ from: 'a' })

test.each([
  { what: 'a web page', body: Buffer.from('<html>no etcd</html>') },
  { what: 'a truncated message', body: Buffer.from([0, 0, 0, 0, 2, 0x5a, 0x7f]) },
])('$what instead of a response counts as a timeout and does not crash', async ({ body }) => {
  using channel = await EtcdChannel.open(await answering(body), {}, 2 * HANG_MS)
  const call = channel.call(RANGE.path, GET, { token: '', deadlineMs: 2 * HANG_MS })
  await expect(call).rejects.toMatchObject({ code: 'timeout' })
  const ended = Promise.withResolvers<unknown>()
  channel.watch(WATCH_PATH, GET, '', { onMessage: decodeWatch, onEnd: ended.resolve })
  await expect(ended.promise).resolves.toMatchObject({ code: 'timeout' })
})
