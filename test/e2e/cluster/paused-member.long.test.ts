import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { request, type IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import { REPORT_INTERVAL_MS } from '../../../src/core/cluster/timing.ts'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, type StartOptions, type TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const CONFIG = '/nacos/v1/cs/configs?dataId=a&group=G'
const SPACE = '/nacos/v1/console/namespaces'
const INSTANCE = '/nacos/v1/ns/instance?serviceName=s&port=80'

/** Sends a request on a new connection and returns the status code. */
async function send(method: string, url: string): Promise<number> {
  const [answer] = (await once(request(url, { method, agent: false }).end(), 'response')) as [
    IncomingMessage,
  ]
  answer.resume()
  return answer.statusCode ?? 0
}

/** Repeats a request until it succeeds. */
function succeed(method: string, url: string): Promise<void> {
  return eventually(async () => expect(await send(method, url)).toBe(200))
}

/** Writes a value to a config, a namespace, a persistent instance and an ephemeral instance. */
async function set({ url }: TestServer, value: string): Promise<readonly number[]> {
  return await Promise.all([
    send('POST', `${url}${CONFIG}&content=${value}`),
    send('PUT', `${url}${SPACE}?namespace=n&namespaceShowName=${value}`),
    send('POST', `${url}${INSTANCE}&ip=10.0.0.1&ephemeral=false&metadata=v%3D${value}`),
    send('POST', `${url}${INSTANCE}&ip=10.0.0.2&metadata=v%3D${value}`),
  ])
}

const ALL_MADE = [200, 200, 200, 200]

/** Returns the four values written by `set`, as a member reports them. */
async function readValues({ url }: TestServer): Promise<string> {
  const texts = [CONFIG, SPACE, `/nacos/v1/ns/instance/list?serviceName=s`].map(async (path) => {
    return (await sendRequest(url + path)).text()
  })
  const [config = '', spaces = '', list = ''] = await Promise.all(texts)
  const [, space] = /"namespace":"n","namespaceShowName":"(\w+)"/.exec(spaces) ?? []
  const values = [...list.matchAll(/"v":"(\w+)"/g)].map(([, value]) => value)
  return [config, space, ...values].join(' ')
}

/** Connects and disconnects without sending data, like a load balancer's health check. */
async function check({ http }: TestServer): Promise<void> {
  const socket = connect(http, '127.0.0.1')
  await once(socket, 'connect')
  socket.destroy()
}

function secure(): StartOptions {
  const { cert, key } = makeCertificate(folder)
  return { flags: [`--http.tls-cert=${cert}`, `--http.tls-key=${key}`] }
}

const FROZEN = { env: { NODE_OPTIONS: `--import=${import.meta.resolve('./frozen-clocks.ts')}` } }

const folder = mkdtempSync(join(tmpdir(), 'cairn-paused-'))
afterAll(() => rmSync(folder, { recursive: true }))

test.skipIf(!hasOpenssl || !hasEtcd).each([
  ['HTTP', () => ({}), 4],
  ['HTTP and HTTPS', secure, 4],
  // The pause is not detected before the ephemeral instance is registered.
  ['frozen clocks', () => FROZEN, 3],
])(
  `%s: requests read after a pause do not overwrite newer writes ${NO_ETCD}`,
  async (_name, options, guarded) => {
    await using cluster = await Cluster.start(['a', 'b', 'c'], options())
    const [a, b] = cluster.servers
    if (a === undefined || b === undefined) throw new Error('two members')
    const space = `${b.url}${SPACE}?customNamespaceId=n&namespaceName=first`
    await eventually(async () => expect(await send('POST', space)).toBe(200))
    await eventually(async () => expect(await set(b, 'first')).toEqual(ALL_MADE))
    await eventually(async () => expect(await readValues(a)).toBe('first first first first'))
    using grpc = new GrpcClient(a.grpc)
    grpc.setUp({ abilityTable: {} })
    await grpc.next()

    a.signal('SIGSTOP')
    for (let i = 0; i < 3; i++) await check(a)
    const late = set(a, 'old')
    const published = grpc.request('ConfigPublishRequest', {
      dataId: 'a',
      group: 'G',
      content: 'old',
    })
    const states = `${b.url}/nacos/v1/core/cluster/nodes`
    await eventually(async () => {
      expect(await (await sendRequest(states)).text()).toMatch(/"state":"(SUSPICIOUS|DOWN)"/)
    })
    await eventually(async () => expect(await set(b, 'new')).toEqual(ALL_MADE))
    a.signal('SIGCONT')

    expect((await late).slice(0, guarded)).toEqual(Array(guarded).fill(503))
    expect(await published).toMatchObject({ type: 'ErrorResponse', json: { errorCode: 503 } })
    const valuesOn = async (member: TestServer): Promise<readonly string[]> => {
      return (await readValues(member)).split(' ').slice(0, guarded)
    }
    const all = (value: string): readonly string[] => Array(guarded).fill(value)
    for (const member of cluster.servers) {
      await eventually(async () => expect(await valuesOn(member)).toEqual(all('new')))
    }
    await eventually(async () => expect(await set(a, 'next')).toEqual(ALL_MADE))
    for (const member of cluster.servers) {
      await eventually(async () => expect(await valuesOn(member)).toEqual(all('next')))
    }
  },
)

test.skipIf(!hasOpenssl || !hasEtcd)(
  `a client that may wait for a hung member outlasts one that uses another member ${NO_ETCD}`,
  async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'])
    const [a, b, c] = cluster.servers
    if (a === undefined || b === undefined || c === undefined) throw new Error('three members')
    const roaming = `${INSTANCE}&ip=127.0.0.21`
    const bound = `${INSTANCE}&ip=127.0.0.22`
    const read = async (path: string): Promise<unknown> => (await sendRequest(b.url + path)).json()
    await succeed('POST', b.url + roaming)
    for (const { url } of [c, b, c, b]) {
      await sleep(REPORT_INTERVAL_MS)
      await succeed('PUT', url + roaming.replace('?', '/beat?'))
    }
    a.signal('SIGSTOP')
    using _ = { [Symbol.dispose]: () => a.signal('SIGCONT') }
    await sleep(REPORT_INTERVAL_MS)
    await succeed('POST', b.url + bound)

    await eventually(async () => expect(await read(bound)).toMatchObject({ healthy: false }))
    expect(await read(roaming)).toMatchObject({ healthy: true })
  },
)
