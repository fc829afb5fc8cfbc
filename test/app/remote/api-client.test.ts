import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import {
  ConfigApi,
  callRoute,
  sendRoute,
  fetchVisibleNamespaces,
} from '../../../src/app/remote/api-client.ts'

/** Starts an HTTP server that is not Cairn and returns its URL. */
async function serve(handler: RequestListener): Promise<string> {
  const server = createServer(handler).listen(0, '127.0.0.1')
  onTestFinished(() => {
    server.close()
    server.closeAllConnections()
  })
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const reset: RequestListener = ({ socket }) => void socket.resetAndDestroy()

test('a connection reset after a small body is reported as an unavailable server', async () => {
  const url = await serve(reset)
  const forms: object[] = [{}, { serviceName: 'orders', ip: '10.0.0.7', port: 80 }]
  for (const form of forms) {
    await expect(sendRoute(url, 'POST /instance/drain', form)).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining(`cannot connect to ${url}: `) as unknown,
    })
  }
})

test('a connection reset during a large form or file upload names the size limit', async () => {
  const api = new ConfigApi(await serve(reset), '')
  const content = 'x'.repeat(100_000)
  const form = new FormData()
  form.set('file', new Blob([content]), 'configs.zip')
  const advice = { code: 'too_large', message: expect.stringContaining('http.body_max') as unknown }
  await expect(api.post('config', { content })).rejects.toMatchObject(advice)
  await expect(api.upload('config/import', form)).rejects.toMatchObject(advice)
})

test.each([
  ['{"code":"timeout","message":"the write timed out"}', 'the write timed out'],
  ['upstream request timeout', 'A proxy timed out waiting for Cairn'],
])('status 504 with the body %s is reported as "%s"', async (body, message) => {
  const url = await serve((_, response) => void response.writeHead(504).end(body))
  await expect(sendRoute(url, 'POST /instance/drain', {})).rejects.toThrow(message)
})

test.each([
  ['as late is sent again', 'late', 1, 2, 'fulfilled'],
  ['as late is sent at most three times', 'late', 9, 3, 'rejected'],
  ['for another reason is sent once', 'limit', 1, 1, 'rejected'],
])('a write that is refused %s', async (_, reason, refusals, sent, status) => {
  const bodies: Promise<string>[] = []
  const url = await serve((request, response) => {
    if (bodies.push(text(request)) > refusals) response.end('{"changes":[]}')
    else response.writeHead(503, { 'cairn-reason': reason }).end('{"code":30000}')
  })
  const writing = sendRoute(url, 'PUT /service/definition', { serviceName: 'db' })
  expect(await Promise.allSettled([writing])).toMatchObject([{ status }])
  expect(await Promise.all(bodies)).toEqual(Array(sent).fill('serviceName=db'))
})

test("a proxy's empty JSON object is no result of a Nacos route", async () => {
  const api = new ConfigApi(await serve((_, response) => void response.end('{}')), '')
  await expect(api.find('app.yaml')).rejects.toThrow('is not from Cairn')
  await expect(api.delete('config', { dataId: 'app.yaml' })).rejects.toThrow('is not from Cairn')
})

test('an https URL for a plain HTTP port suggests http', async () => {
  const url = (await serve((_, response) => void response.end())).replace('http:', 'https:')
  await expect(callRoute(url, 'GET /cluster')).rejects.toThrow(
    `${url} does not use TLS; try http://`,
  )
})

test.each([
  ['', 'unknown user!', 'authentication required. Use sudo'],
  ['', 'authorization failed!', 'authentication required. Use sudo'],
  [':key@', 'token invalid!', 'the API key in CAIRN_KEY is invalid'],
  [':key@', 'token expired!', 'the API key in CAIRN_KEY has expired'],
  [':key@', 'authorization failed!', 'permission denied for the user of CAIRN_KEY'],
  ['operator:key@', 'token invalid!', 'the server rejected the operator key'],
])('with the credentials %j, the denial %j is explained instead', async (user, denial, text) => {
  const url = await serve((_, response) => void response.writeHead(403).end(denial))
  const request = callRoute(url.replace('//', `//${user}`), 'GET /users')
  await expect(request).rejects.toThrow(text)
  await expect(request).rejects.toMatchObject({
    code: 'permission_denied',
    message: expect.not.stringContaining(denial) as unknown,
  })
})

test('a denial names the namespace of the request, unless an administrator is required', async () => {
  const url = await serve(
    (_, response) => void response.writeHead(403).end('authorization failed!'),
  )
  const withKey = url.replace('//', '//:key@')
  await expect(new ConfigApi(withKey, '').get('config', {})).rejects.toThrow('in namespace public.')
  await expect(new ConfigApi(withKey, 'dev').post('config', {})).rejects.toThrow(
    'in namespace dev.',
  )
  await expect(callRoute(withKey, 'POST /access/open', { namespaceId: 'dev' })).rejects.toThrow(
    'permission denied for the user of CAIRN_KEY. ',
  )
})

test("Nacos' text for an oversized config is replaced", async () => {
  const text = 'invalid content, over 5 bytes (config.content_max)'
  const url = await serve((_, response) => void response.writeHead(413).end(text))
  await expect(new ConfigApi(url, '').post('config', {})).rejects.toThrow(
    'the config exceeds the size limit of 5 bytes (config.content_max)',
  )
})

test.each(['<html>Please sign in</html>', '{}', '[]', 'null', '{"message":"ok"}'])(
  'the response %s is reported as not being from Cairn',
  async (body) => {
    const url = await serve((_, response) => void response.end(body))
    const withKey = url.replace('//', '//:secret@')
    const calls = [
      () => callRoute(withKey, 'GET /cluster'),
      () => sendRoute(withKey, 'POST /instance/drain', {}),
      () => fetchVisibleNamespaces(withKey),
      () => new ConfigApi(withKey, '').call('GET /config/versions', { dataId: 'a' }),
    ]
    for (const call of calls) {
      await expect(call()).rejects.toMatchObject({
        code: 'unavailable',
        message: expect.stringMatching(
          `^the response from ${url}/\\S+ .* is not from Cairn`,
        ) as unknown,
      })
    }
  },
)

const echo: RequestListener = (request, response) => {
  const { authorization = '' } = request.headers
  void text(request).then((body) =>
    response.end(JSON.stringify([request.method, body, authorization])),
  )
}

test.each([
  [302, 'POST', 'GET', ''],
  [302, 'PUT', 'PUT', 'ip=1'],
  [303, 'PUT', 'GET', ''],
  [308, 'POST', 'POST', 'ip=1'],
] as const)(
  'status %i redirects a %s as a %s, and the key stays with its origin',
  async (status, method, ...sent) => {
    let location = '/moved'
    const url = await serve((request, response) => {
      if (request.url === '/moved') echo(request, response)
      else response.writeHead(status, { location }).end()
    })
    const send = (): Promise<unknown> =>
      sendRoute(
        url.replace('//', '//:key@'),
        method === 'PUT' ? 'PUT /users/password' : 'POST /users',
        { ip: '1' },
      )
    expect(await send()).toEqual([...sent, 'Bearer key'])
    location = await serve(echo)
    expect(await send()).toEqual([...sent, ''])
    location = '/loop'
    await expect(send()).rejects.toThrow('redirect count exceeded')
  },
)

test('a response that is cut off or aborted is not taken for complete', async () => {
  let cut: (() => void) | undefined
  const url = await serve((_, response) => {
    response.write('part')
    cut = () => void response.destroy()
  })
  const limit = new AbortController()
  const api = new ConfigApi(url, '', undefined, limit.signal)
  const first = await api.fetch('/')
  const second = await api.fetch('/')
  cut?.()
  await expect(second.text()).rejects.toMatchObject({ code: 'ECONNRESET' })
  limit.abort(new Error('no response'))
  await expect(first.text()).rejects.toThrow('no response')
})

test('parameters are sent as text, and a wrong one does not compile', async () => {
  const bodies: Promise<string>[] = []
  const url = await serve((request, response) => {
    bodies.push(text(request))
    response.end('{"instances":[]}')
  })
  const route = 'POST /hosts/drain'
  const host = { ip: '10.0.0.7', owner: undefined }
  await callRoute(url, route, { ...host, keep: false })
  expect(await Promise.all(bodies)).toEqual(['ip=10.0.0.7&keep=false'])

  const misspelt = { ...host, allowEmtpy: true }
  // @ts-expect-error No route has this parameter.
  await callRoute(url, route, misspelt)
  // @ts-expect-error Only other routes have a dry run.
  await callRoute(url, route, { ...host, dryRun: true })
  // @ts-expect-error A flag is not a string.
  await callRoute(url, route, { ...host, keep: 'no' })
  // @ts-expect-error The host is required.
  await callRoute(url, route, { keep: false })
  // @ts-expect-error So the parameters are required.
  await callRoute(url, route)
})
