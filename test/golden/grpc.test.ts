import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { GrpcClient, ReceivedGrpcMessage } from '../adapters/grpc/client.ts'
import { GrpcFixture } from '../adapters/grpc/fixture.ts'

const text = readFileSync(new URL('grpc.golden.txt', import.meta.url), 'utf8')
const [, ...scenarios] = text.split('\n# ')

let fixture: GrpcFixture
const clients = new Map<string, GrpcClient>()
beforeAll(async () => {
  fixture = await GrpcFixture.start()
})
afterAll(() => fixture[Symbol.asyncDispose]())

function clientOf(name: string): GrpcClient {
  const client = clients.get(name) ?? fixture.client()
  clients.set(name, client)
  return client
}

/** Performs one request line of the golden file. Returns the response if it is a unary call. */
async function send(request: string): Promise<ReceivedGrpcMessage | undefined> {
  const [name = '', verb, type = '', body = ''] = request.split(/ (\w+)(?: (\w+) (.*))?$/)
  const client = clientOf(name)
  if (verb === 'ask') return client.request(type, body)
  if (verb === 'say') client.sendOnStream(type, JSON.parse(body) as object)
  else client[Symbol.dispose]()
  const count = (): number => [...fixture.server.clients].filter(({ setup }) => setup).length
  const open = [...clients.values()].filter(({ session }) => !session.destroyed).length
  // Wait until closed connections have released their state.
  const isSettled = () => fixture.server.clients.size === [...fixture.server.clients].length
  await fixture.until(() => count() === open && isSettled())
  return undefined
}

/** Fetches the configs that a message reports as changed, as a real client would. */
async function fetchChanged(client: GrpcClient, message?: ReceivedGrpcMessage): Promise<void> {
  const { changedConfigs = [] } = Object(message?.json)
  const changed = message?.type === 'ConfigChangeNotifyRequest' ? [message.json] : changedConfigs
  for (const { dataId, group, tenant } of changed) {
    await client.request('ConfigQueryRequest', JSON.stringify({ dataId, group, tenant }))
  }
}

/** Sorts all arrays recursively, because list order is not significant. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) {
    return value.map(sorted).toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
  }
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, sorted(field)]))
}

function keyOf(value: unknown): string {
  const { ip, serviceKey, groupKey } = Object(value) as Readonly<Record<string, unknown>>
  return String(ip ?? serviceKey ?? groupKey ?? value)
}

test.each(scenarios.map((scene) => scene.trimEnd().split('\n')))('%s', async (_title, ...lines) => {
  const [request = '', ...expected] = lines.filter((line) => !line.startsWith('!'))
  const answer = await send(request.slice('> '.length))
  fixture.built.clock.pass(500)
  for (const line of expected) {
    const [, name = '', type = '', json = ''] = /^< (?:(\w) )?(\w+) (.*)$/.exec(line) ?? []
    const received = name === '' ? answer : await clientOf(name).next()
    expect(received?.type).toBe(type)
    expect(sorted(received?.json)).toMatchObject(sorted(JSON.parse(json)) as object)
    // Unlike Nacos, Cairn would otherwise repeat its notice.
    await fetchChanged(clientOf(name || request.charAt('> '.length)), received)
  }
  // Nothing else is pushed to anybody.
  const open = [...clients.values()].filter(({ session }) => !session.destroyed)
  await Promise.all(open.map((client) => client.request('HealthCheckRequest')))
  expect(open.flatMap(({ pushes }) => pushes)).toEqual([])
})
