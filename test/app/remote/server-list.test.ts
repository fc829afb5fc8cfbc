import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { connect as connectTcp, type AddressInfo } from 'node:net'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { requestOrThrow, withFailover } from '../../../src/app/remote/api-client.ts'
import { ServerList } from '../../../src/app/remote/server-list.ts'
import { parseServerList } from '../../../src/app/settings/urls.ts'
import { routeUrl } from '../../../src/app/remote/server-url.ts'

type State = 'ready' | 'frozen' | 'no quorum' | 'stopping' | 'foreign'

/** Only a frozen member reaches a timeout, so a loaded machine cannot change a result. */
const TIMING = {
  staggerMs: 60_000,
  patienceMs: 1,
  timeoutMs: 60_000,
  watchMs: [60_000, 60_000],
} as const
const running: Server[] = []
afterEach(() => {
  for (const server of running.splice(0)) server.close().closeAllConnections()
})

interface Member {
  readonly url: string
  readonly server: Server
  /** The requests other than probes, with their credentials. */
  readonly requests: string[]
  state: State
  respond: (response: ServerResponse) => unknown
}

async function startMember(state: State = 'ready', prefix = ''): Promise<Member> {
  const server = createServer(({ method, url = '', headers }, response) => {
    response.setHeader('connection', 'close')
    const isProbe = /\/(?:me|readyz)$/.test(url) && headers.authorization === undefined
    if (!isProbe) member.requests.push(`${method} ${url} ${headers.authorization}`)
    if (member.state === 'frozen') return
    const me = { zone: 'nacos', canSave: member.state !== 'no quorum' }
    if (member.state === 'foreign') response.end('<html>')
    else if (!isProbe) member.respond(response)
    else if (url.endsWith('/me')) response.end(JSON.stringify(me))
    else response.end(member.state === 'stopping' ? 'not ready' : 'ok')
  })
  running.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${prefix}`
  const member: Member = { url, server, state, requests: [], respond: (r) => r.end(`"${url}"`) }
  return member
}

/** Returns a function that sends requests as a command does. Member N has the key `keyN`. */
function connect(members: readonly Member[], timing = {}) {
  const urls = members.map(({ url }) => url)
  const addKey = (url: string) => url.replace('//', `//:key${urls.indexOf(url)}@`)
  const list = new ServerList(urls, addKey, { ...TIMING, ...timing })
  const { url } = list
  return (method: 'GET' | 'POST', path: string, server = url) =>
    withFailover(list, async (): Promise<unknown> => {
      const target = routeUrl(server, `/cairn/v1/${path}${method === 'GET' ? '?a=1' : ''}`)
      return JSON.parse(await (await requestOrThrow(target, { method })).text())
    })
}

test.each<State>(['frozen', 'no quorum', 'stopping', 'foreign'])(
  'a member that is %s gets neither a write nor a key',
  async (state) => {
    const a = await startMember(state)
    const b = await startMember('ready', '/proxy')
    const send = connect([a, b], { staggerMs: 1, patienceMs: 60_000 })
    expect(await send('POST', 'users')).toBe(b.url)
    expect([a.requests, b.requests]).toEqual([[], ['POST /proxy/cairn/v1/users Bearer key1']])
  },
)

test('a member without a quorum serves reads if no other responds', async () => {
  const a = await startMember('frozen')
  const b = await startMember('no quorum')
  expect(await connect([a, b], { staggerMs: 1 })('GET', 'services')).toBe(b.url)
  expect(b.requests).toEqual(['GET /cairn/v1/services?a=1 Bearer key1'])
})

test('the error names every member if none responds', async () => {
  const a = await startMember()
  const b = await startMember('foreign')
  a.server.close()
  await expect(connect([a, b])('GET', 'services')).rejects.toMatchObject({
    code: 'unavailable',
    message: expect.stringMatching(`${a.url} failed: .*ECONNREFUSED.*; ${b.url} is not Cairn`),
  })
})

test("the caller's signal ends the search for a member", async () => {
  const a = await startMember('frozen')
  const b = await startMember('frozen')
  const list = new ServerList([a.url, b.url], (url) => url, { ...TIMING, timeoutMs: 3_600_000 })
  const stop = new AbortController()
  a.server.once('request', () => stop.abort())
  const result = list.run(async (url) => url, { isIdempotent: true, signal: stop.signal })
  await expect(result).rejects.toThrow(`${a.url} does not respond; ${b.url} does not respond`)
})

/** Listens, but never accepts. Linux drops the SYNs that follow the first two connections. */
const BLACK_HOLE = `const server = require('node:net').createServer()
  server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
    require('node:fs').writeSync(1, String(server.address().port))
    process.kill(process.pid, 'SIGSTOP')
  })`

test.runIf(process.platform === 'linux')(
  'a member that has lost power does not keep a finished command from exiting',
  async () => {
    const child = spawn(process.execPath, ['-e', BLACK_HOLE])
    onTestFinished(() => void child.kill('SIGKILL'))
    const port = Number(String(await once(child.stdout, 'data')))
    const queued = [connectTcp(port, '127.0.0.1'), connectTcp(port, '127.0.0.1')]
    await Promise.all(queued.map((socket) => once(socket, 'connect')))
    for (const socket of queued) socket.destroy()
    const b = await startMember()
    const send = connect([{ ...b, url: `http://127.0.0.1:${port}` }, b], { staggerMs: 1 })
    expect(await send('GET', 'services')).toBe(b.url)
    expect(process.getActiveResourcesInfo()).not.toContain('ConnectWrap')
  },
)

test('a write that was never sent goes to the next member, and the command stays there', async () => {
  const a = await startMember()
  const b = await startMember()
  const send = connect([a, b])
  expect(await send('GET', 'services')).toBe(a.url)
  await once(a.server.close(), 'close')
  expect(await send('POST', 'users')).toBe(b.url)
  await once(a.server.listen(Number(new URL(a.url).port), '127.0.0.1'), 'listening')
  expect(await send('GET', 'users')).toBe(b.url)
})

test.each([
  ['for lack of a quorum', 'write_refused'],
  ['as late', 'late'],
])('a write that a member refuses %s goes to the next member', async (_, reason) => {
  const a = await startMember()
  const b = await startMember()
  a.respond = (response) =>
    response.writeHead(503, { 'cairn-reason': reason }).end('{"code":30000}')
  expect(await connect([a, b])('POST', 'users/keys')).toBe(b.url)
  expect(a.requests).toHaveLength(1)
})

const FAULTS: Readonly<Record<string, Member['respond']>> = {
  'closes the connection': (response) => response.destroy(),
  'breaks off its response': (response) => response.write('{', () => response.destroy()),
  'is lost behind a proxy': (response) => response.writeHead(503).end('upstream reset'),
  'times out in its store': (response) => response.writeHead(504).end('{"code":504}'),
}

test.each(Object.entries(FAULTS))(
  'if a member %s, only idempotent writes repeat',
  async (_, fault) => {
    const a = await startMember()
    const b = await startMember()
    a.respond = fault
    await expect(connect([a, b])('POST', 'users/keys')).rejects.toThrow('may have been applied')
    expect(b.requests).toEqual([])
    expect(await connect([a, b])('POST', 'instance/drain')).toBe(b.url)
  },
)

test.each<State>(['frozen', 'no quorum'])(
  'a pending read leaves a member that is now %s',
  async (state) => {
    const a = await startMember()
    const b = await startMember()
    a.respond = () => (a.state = state)
    expect(await connect([a, b], { watchMs: [1, 1] })('GET', 'services')).toBe(b.url)
  },
)

test('a rejection is final, and a server outside the list is not replaced', async () => {
  const a = await startMember()
  const b = await startMember()
  const other = await startMember()
  a.respond = (response) => response.writeHead(409).end('{"message":"taken"}')
  const send = connect([a, b])
  await expect(send('GET', 'services')).rejects.toThrow('taken')
  expect(await send('GET', 'services', other.url)).toBe(other.url)
  expect([b.requests, other.requests]).toEqual([[], ['GET /cairn/v1/services?a=1 undefined']])
})

test.each([
  ['a, b:1,,a', ['http://a:8848', 'http://b:1']],
  ['https://a,b', 'must have https:// in all of its URLs or in none'],
  ['a,8848', 'must be a URL such as http://10.0.0.1:8848, not 8848'],
  [',', 'must be a URL such as http://10.0.0.1:8848, not ,'],
])('the list %j is parsed as %j', (text, expected) => {
  expect(parseServerList(text)).toEqual(expected)
})
