import { once } from 'node:events'
import { connect, createServer, Socket, type AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { CloseQueue } from '../../../src/adapters/http2/close-queue.ts'
import { whenClosed } from '../../support/sockets.ts'

const turn = (): Promise<unknown> => new Promise((next) => void setImmediate(next))

test('a thousand simultaneous closes are reported at once and torn down in batches', async () => {
  const closings = new CloseQueue()
  let reported = 0
  let closed = 0
  let most = 0
  const sockets = Array.from({ length: 1_000 }, () => new Socket())
  for (const socket of sockets) {
    closings.watch({ socket, destroy: () => socket.destroy() }, () => reported++)
    socket.on('close', () => closed++)
  }
  for (const socket of sockets) socket.destroy()
  expect(reported).toBe(1_000)
  for (let before = 0; before < 1_000; before = closed) {
    await turn()
    most = Math.max(most, closed - before)
  }
  expect(most).toBeLessThan(50)
})

test('data that arrives before the teardown causes no uncaught exception', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const arrival = once(server, 'connection') as Promise<[Socket]>
  const client = connect(port, '127.0.0.1').on('error', () => undefined)
  const [[socket]] = await Promise.all([arrival, once(client, 'connect')])
  socket.resume()
  const closings = new CloseQueue()
  closings.watch({ socket, destroy: () => socket.destroy() }, () => undefined)
  const faults: unknown[] = []
  const record = (error: unknown): unknown => faults.push(error)
  process.on('uncaughtException', record)
  for (let n = 0; n < 100; n++) closings.add(() => undefined)
  client.write('a late message')
  socket.destroy()
  await whenClosed(socket)
  process.off('uncaughtException', record)
  client.destroy()
  server.close()
  expect(faults).toEqual([])
})
