import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import { expect } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { GOOD } from '../../support/tls-fixture.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

/** The replies of a Redis primary to PING and ROLE. */
const REPLIES = '+PONG\r\n*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n'

/**
 * Starts a server that checks a service with two Redis instances over TLS. Both instances claim to
 * be the primary. `disposables` stops the server and the instances.
 */
export async function startContestedService(
  disposables: AsyncDisposableStack,
): Promise<TestServer> {
  const ports = [await startPrimary(disposables), await startPrimary(disposables)]
  const server = disposables.use(await TestServer.start({ flags: ['--health.checks=true'] }))
  const api = new NacosApi(server.url)
  for (const port of ports) await api.register('db', '127.0.0.1', port, '&ephemeral=false')
  const put = async (path: string, fields: Record<string, string>): Promise<void> => {
    const body = new URLSearchParams(fields)
    const response = await sendRequest(`${server.url}${path}?serviceName=db`, {
      method: 'PUT',
      body,
    })
    expect(response.status, await response.text()).toBe(200)
  }
  await put('/cairn/v1/service/check', { check: JSON.stringify({ type: 'redis', tls: true }) })
  const metadata = JSON.stringify({ 'dns.route': 'role=primary' })
  await put('/nacos/v1/ns/service', { metadata, protectThreshold: '0' })
  return server
}

/** Starts a fake Redis primary and returns its port. */
async function startPrimary(disposables: AsyncDisposableStack): Promise<number> {
  const primary = createServer(GOOD, (socket) => {
    socket.on('error', () => {}).once('data', () => socket.end(REPLIES))
  })
  await once(disposables.use(primary).listen(0, '127.0.0.1'), 'listening')
  return (primary.address() as AddressInfo).port
}
