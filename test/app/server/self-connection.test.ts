import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { findUnreachableListener } from '../../../src/app/server/self-connection.ts'
import { SELF_TEST_SOURCE } from '../../../src/kernel/self-test-source.ts'

test.runIf(process.platform === 'linux')('a listener is reported once it is closed', async () => {
  const host = '127.0.85.1'
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const listeners = { disabled: undefined, gRPC: { addresses: ['::1', host], port } }
  const accepted = once(server, 'connection')
  expect(await findUnreachableListener(listeners)).toBeUndefined()
  const [socket] = (await accepted) as [Socket]
  expect(socket.remoteAddress).toBe(SELF_TEST_SOURCE)
  socket.destroy()
  await once(server.close(), 'close')
  expect(await findUnreachableListener(listeners, 1)).toContain(`gRPC: ${host}:${port} accepts no`)
})
