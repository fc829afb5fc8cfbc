import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer, request, type RequestListener } from 'node:http'
import { connect, createServer as createTcp, type AddressInfo, type Server } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { RemoteNacos } from '../../../src/adapters/bridge/remote-nacos.ts'
import { v1Header } from '../../adapters/proxy/headers.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { expectClientsThrough, proxyProtocolFlags } from '../../support/proxied-clients.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

async function serve(listener: RequestListener): Promise<string> {
  return `http://127.0.0.1:${await listen(createServer(listener))}`
}

/** Starts a TCP proxy that sends the header in one packet with the client's first bytes. */
function startTcpProxy(port: number): Promise<number> {
  const proxy = createTcp((client) => {
    client.on('error', () => undefined)
    client.once('data', (first: Buffer) => {
      const upstream = connect({ host: '127.0.0.1', port, localAddress: '127.0.0.2' })
      upstream.on('error', () => client.destroy())
      upstream.write(
        Buffer.concat([v1Header(client.remoteAddress ?? '', client.remotePort), first]),
      )
      client.pipe(upstream).pipe(client)
    })
  })
  return listen(proxy)
}

test.skipIf(!hasOpenssl).each([
  ['lean', false],
  ['lean', true],
  ['node', false],
  ['node', true],
])('the PROXY protocol identifies clients (engine %s, TLS %s)', async (engine, hasTls) => {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const flags = [...proxyProtocolFlags(hasTls ? folder : undefined), `--grpc.engine=${engine}`]
  await using server = await TestServer.start({ flags })
  const ports = { http: await startTcpProxy(server.http), grpc: await startTcpProxy(server.grpc) }
  await expectClientsThrough(server, ports, hasTls)
  expect(await server.stop()).toBe(0)
})

/** Starts a reverse proxy that forwards `prefix` as `replacement`, and has a 404 page otherwise. */
function startPathProxy(target: string, prefix: string, replacement: string): Promise<string> {
  return serve((incoming, response) => {
    const { url = '', method, headers } = incoming
    if (!url.startsWith(prefix)) {
      response.writeHead(404).end('404 page not found')
      return
    }
    const forwarded = target + replacement + url.slice(prefix.length)
    const outgoing = request(forwarded, { method, headers }, (upstream) => {
      upstream.pipe(response.writeHead(upstream.statusCode ?? 502, upstream.headers))
    })
    incoming.pipe(outgoing)
  })
}

test('the console, commands and import work below a path', async () => {
  await using server = await TestServer.start({ flags: ['--http.context-path=/'] })
  const body = new URLSearchParams({ dataId: 'app', group: 'DEFAULT_GROUP', content: 'one' })
  expect((await sendRequest(`${server.url}/v1/cs/configs`, { method: 'POST', body })).status).toBe(
    200,
  )

  const onlyNacos = `${await startPathProxy(server.url, '/nacos/', '/nacos/')}/nacos`
  const page = await sendRequest(`${onlyNacos}/index.html`, { headers: { accept: 'text/html' } })
  const [, script = ''] = /<script[^>]* src="([^"]+)"/.exec(await page.text()) ?? []
  expect(script).toMatch(/^assets\//)
  for (const path of [script, 'cairn/v1/me', 'v3/admin/core/namespace/list']) {
    expect((await sendRequest(new URL(path, page.url))).status, path).toBe(200)
  }
  expect(
    (await sendRequest(`${onlyNacos}/nacos/v1/cs/configs`, { method: 'POST', body })).status,
  ).toBe(404)

  const prefixed = `${await startPathProxy(server.url, '/tools/', '/')}/tools/`
  for (const url of [onlyNacos, prefixed]) {
    const { stdout } = await runCairn(['config', 'get', 'app', '--server', url])
    expect(stdout.trim()).toBe('one')
    expect((await runCairn(['health', '--server', url])).code).toBe(0)
  }

  const rootNacos = await startPathProxy(server.url, '/v1/', '/v1/')
  const imported = await runCairn(['import', 'nacos', '--url', rootNacos, '--server', prefixed])
  expect(imported).toMatchObject({ code: 0 })

  using remote = new RemoteNacos({ url: `${rootNacos}/.`, username: '', password: '', ca: '' })
  expect(await remote.read('/v1/console/namespaces', {})).toMatchObject({ code: 200 })
})

test.each([
  [404, 'text/plain', ['config', 'get', 'app']],
  [200, 'text/html', ['config', 'get', 'app']],
  [502, 'text/html', ['services']],
  [200, 'text/plain', ['health']],
])("a proxy's %i page in %s is not taken for a response to %j", async (status, type, command) => {
  const url = await serve((_, response) => {
    response.writeHead(status, { 'content-type': type }).end('another site')
  })
  const { code, stdout, stderr } = await runCairn([...command, '--server', url])
  expect(stdout + stderr).toContain(`(HTTP ${status}) is not from Cairn`)
  expect(code).toBe(command[0] === 'health' ? 1 : 75)
})
