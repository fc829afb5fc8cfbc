import { execFile } from 'node:child_process'
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { TestServer } from '../../support/server.ts'

const MODULES = join(import.meta.dirname, '../../../node_modules')

/** Gives openapi-typescript the compiler API of TypeScript 5, which the project's version lacks. */
const USE_TYPESCRIPT_5 = `import { registerHooks } from 'node:module'
const parentURL = '${pathToFileURL(MODULES).href}/ts-json-schema-generator/package.json'
registerHooks({
  resolve: (name, context, next) =>
    next(name, name === 'typescript' ? { ...context, parentURL } : context),
})`

/** A program that uses the generated types without any type assertion. */
const CLIENT = `import createClient from 'openapi-fetch'
import type { paths } from './cairn.d.ts'

const api = createClient<paths>({ baseUrl: process.argv[2] })
const headers = { 'content-type': 'application/x-www-form-urlencoded' }
function ok<T>({ data, error }: { data?: T; error?: { message: string } }): T {
  if (data === undefined) throw new Error(error?.message)
  return data
}

const serviceName = 'orders'
const address = { serviceName, ip: '127.0.0.7', port: 80 }
const params = { query: { serviceName } }
const me = ok(await api.GET('/cairn/v1/me'))
const put = ok(await api.PUT('/cairn/v1/instance', { headers, body: address }))
const body = { serviceName, definition: '{"ttl":"5s"}', dryRun: true }
const plan = ok(await api.PUT('/cairn/v1/service/definition', { headers, body }))
const weights = [{ ip: address.ip, port: 80, from: 1, to: 3 }]
const saved = ok(await api.PUT('/cairn/v1/service/weights', { body: { serviceName, weights } }))
const list = ok(await api.GET('/cairn/v1/services', { params: { query: { limit: 5, skip: 0 } } }))
const drain = ok(await api.POST('/cairn/v1/instance/drain', { headers, body: address }))
const service = ok(await api.GET('/cairn/v1/service', { params }))
const ended = ok(await api.DELETE('/cairn/v1/instance/drain', { params: { query: address } }))
const hosts = ok(await api.GET('/cairn/v1/hosts'))
const namespaces = ok(await api.GET('/cairn/v1/namespaces'))
const missing = await api.GET('/cairn/v1/service', { params: { query: { serviceName: 'no' } } })

console.log(JSON.stringify([
  me.name satisfies string | null,
  put.outcome satisfies 'registered' | 'updated' | 'unchanged',
  plan.changes[0].name satisfies string,
  saved.instances[0].weight satisfies number,
  list.services[0].dns satisfies string,
  drain.changed satisfies boolean | undefined,
  service.instances[0].state satisfies 'well' | 'unhealthy' | 'draining' | 'off',
  ended.drain satisfies string,
  hosts.hosts[0].ip satisfies string,
  namespaces[0].services satisfies number,
  missing.error?.code satisfies string | undefined,
]))

export function mistakes() {
  // @ts-expect-error The response has no such field.
  service.nothing
  // @ts-expect-error The name may be null.
  me.name.length
  // @ts-expect-error A flag is not a string.
  api.PUT('/cairn/v1/service/definition', { body: { ...body, prune: 'yes' } })
  // @ts-expect-error A number of seconds is not a string.
  api.PUT('/cairn/v1/service/definition', { body: { ...body, timeout: '5' } })
  // @ts-expect-error The filter has no such value.
  api.GET('/cairn/v1/services', { params: { query: { state: 'ill' } } })
}
`

test('a client generated from the OpenAPI document compiles and gets typed results', async () => {
  await using server = await TestServer.start()
  const { folder, url } = server
  const node = async (...args: readonly string[]): Promise<string> => {
    const run = promisify(execFile)(process.execPath, args, { cwd: folder })
    const { stdout } = await run.catch((error: Error & { stdout: string }) => {
      throw new Error(error.message + error.stdout)
    })
    return stdout
  }
  symlinkSync(MODULES, join(folder, 'node_modules'))
  writeFileSync(join(folder, 'hook.mjs'), USE_TYPESCRIPT_5)
  writeFileSync(join(folder, 'client.mts'), CLIENT)
  const generator = join(MODULES, 'openapi-typescript/bin/cli.js')
  await node('--import=./hook.mjs', generator, `${url}/openapi.json`, '-o', 'cairn.d.ts')
  const options = ['--strict', '--noEmit', '--module', 'preserve', '--types', 'node']
  await node(join(MODULES, 'typescript/bin/tsc'), ...options, '--skipLibCheck', 'client.mts')
  expect(JSON.parse(await node('client.mts', url))).toEqual([
    null,
    'registered',
    'ttl',
    3,
    'orders.nacos',
    true,
    'off',
    'undrained',
    '127.0.0.7',
    1,
    'not_found',
  ])
})
