/** A proxy on the host of a server without authentication must not open it to the network. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const LISTED = '--http.proxies=127.0.0.1'
/** Test servers allow everybody by default. */
const AS_INSTALLED = '--access.allow-unauthenticated=false'
const FROM_NETWORK = { 'x-forwarded-for': '192.0.2.7' }

async function statusOf(server: TestServer, path: string, headers: Record<string, string>) {
  return (await sendRequest(server.url + path, { headers })).status
}

test('what a proxy forwards for another host is refused, even if the proxy is not listed', async () => {
  await using server = await TestServer.start({ flags: [AS_INSTALLED] })
  const services = (headers: Record<string, string>) =>
    statusOf(server, '/cairn/v1/services', headers)
  expect(await services({})).toBe(200)
  expect(await services({ 'x-forwarded-for': '127.0.0.1, ::1' })).toBe(200)
  expect(await services({ 'x-forwarded-for': '127.0.0.1, 192.0.2.7' })).toBe(403)
  expect(await services({ 'x-forwarded-for': '127.0.0.1', 'x-real-ip': '192.0.2.7' })).toBe(403)
  expect(await services({ forwarded: 'for=unknown' })).toBe(403)
  expect(await statusOf(server, '/readyz', FROM_NETWORK)).toBe(200)
  const refusal = await sendRequest(`${server.url}/`, { headers: FROM_NETWORK })
  expect(await refusal.text()).toContain('cairn auth enable')
})

test('so is the client in a PROXY header', async () => {
  await using server = await TestServer.start({
    flags: [AS_INSTALLED, '--http.proxy-protocol-from=127.0.0.2'],
  })
  const port = Number(new URL(server.url).port)
  const socket = connect({ host: '127.0.0.1', port, localAddress: '127.0.0.2' })
  socket.write('PROXY TCP4 192.0.2.7 192.0.2.1 1234 80\r\n')
  socket.write('GET /cairn/v1/services HTTP/1.1\r\nHost: localhost\r\n\r\n')
  const [response] = await once(socket, 'data')
  socket.destroy()
  expect(String(response)).toContain('403 Forbidden')
})

test("an upgrade's check of the settings stops at a listed proxy, unless that is allowed", async () => {
  const folder = makeDirectory()
  const flags = [LISTED, '--server.data-dir=data']
  const allowed = [...flags, '--access.allow-unauthenticated=true']
  await using server = await TestServer.start({ flags: allowed }, folder)
  expect(await statusOf(server, '/cairn/v1/services', FROM_NETWORK)).toBe(200)
  const check = (words: string[]) => runCairn(['server', '--check-config', ...words], { folder })
  expect(await check(allowed)).toMatchObject({ code: 0 })
  const advice = expect.stringContaining('cairn auth enable')
  expect(await check(flags)).toMatchObject({ code: 78, stderr: advice })
})
