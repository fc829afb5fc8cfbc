import { expect, test } from 'vitest'
import { Nacos } from '../../src/client/index.ts'
import { TestServer, TestRuntime } from './fixture.ts'

function client(): Nacos {
  const fixture = new TestRuntime()
  fixture.servers.set('a:8848', new TestServer())
  return new Nacos('a', {}, fixture)
}

// JavaScript callers can pass arguments of any type.
test.each<[keyof Nacos, readonly unknown[], string]>([
  ['publish', ['a', 'DEFAULT_GROUP', 'b'], "publish('app.yaml', 'color: blue', { group: 'shop' })"],
  ['publish', ['a', { a: 1 }], "a string: publish('app.json', JSON.stringify(value))"],
  ['config', ['app.yaml', 'shop'], "config('app.yaml', { group: 'shop' })"],
  ['config', [], "The first argument must be the config name, as a string: config('app.yaml'"],
  ['config', ['a', { groupName: 'b' }], 'Unknown option "groupName". Use "group"'],
  ['pick', ['orders', null], "pick('orders', { group: 'shop' })"],
  ['pick', ['orders', { weight: 1 }], 'Valid options are group, signal, cluster'],
  ['pick', ['orders', { signal: new AbortController() }], 'must be an AbortSignal'],
  ['pick', ['orders', { timeout: 1 }], 'new Nacos(servers, { timeout })'],
  ['register', ['orders'], "register('orders', { port: 8080 })"],
  ['register', ['orders', 8080], "register('orders', { port: 8080 })"],
  ['register', ['orders', {}], 'The port is missing'],
  ['register', ['orders', { port: 80, wieght: 2 }], 'Use "weight"'],
  [
    'register',
    ['orders', { port: 80, weight: -1 }],
    'The weight must be a non-negative number, got -1',
  ],
  ['register', ['orders', { port: 0 }], 'Port 0 cannot be registered'],
  ['register', ['orders', { port: 'http' }], 'from 1 to 65535, got "http"'],
  ['register', ['orders', { port: 65_536 }], 'from 1 to 65535, got 65536'],
])('%s%j is rejected with the correct usage', async (name, args, text) => {
  const nacos = client()
  const run = async (): Promise<unknown> => Reflect.apply(Reflect.get(nacos, name), nacos, args)
  await expect(run()).rejects.toMatchObject({
    code: 'INVALID',
    message: expect.stringContaining(text),
  })
  await nacos.close()
})

test.each(['watch', 'watchConfig'] as const)(
  '%s throws on invalid arguments before iteration starts',
  async (name) => {
    const nacos = client()
    const run = (): unknown => Reflect.apply(Reflect.get(nacos, name), nacos, ['a', 'shop'])
    expect(run).toThrow(`${name}('`)
    await nacos.close()
  },
)

test('a port may be a numeric string, as in environment variables', async () => {
  const fixture = new TestRuntime()
  fixture.servers.set('a:8848', new TestServer())
  const nacos = new Nacos('a', {}, fixture)
  const registering = nacos.register('orders', { port: '8080' })
  await fixture.pass(100)
  expect(await registering).toMatchObject({ port: 8080 })
  await nacos.close()
})
