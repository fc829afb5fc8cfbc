import { afterAll, beforeAll, expect, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { HANG_MS, TestServer } from '../../support/server.ts'

let server: TestServer
beforeAll(async () => void (server = await TestServer.start({ flags: ['--grpc.port=off'] })))
afterAll(async () => await server[Symbol.asyncDispose]())

test('a server without gRPC is accessed over HTTP', async () => {
  const nacos = new Nacos(`127.0.0.1:${server.http}`, { timeout: HANG_MS })
  await nacos.register('orders', { ip: '127.0.0.1', port: 8080 })
  expect(await nacos.pick('orders')).toMatchObject({ ip: '127.0.0.1', port: 8080 })
  expect(await nacos.publish('app.yaml', 'color: blue')).toBe(true)
  expect(await nacos.config('app.yaml')).toBe('color: blue')
  await nacos.close()
})
