import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext } from '../../../../src/app/cli/command-types.ts'
import { callRoute, requestData } from '../../../../src/app/remote/api-client.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

const ID = '7f3c2a9e-0000-4000-8000-000000000001'

let fixture: HttpFixture
let url = ''
beforeEach(async () => {
  fixture = new HttpFixture()
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => fixture[Symbol.asyncDispose]())

/**
 * Runs a command whose flags are written `--NAME=VALUE` or `--NAME`, and returns all its output.
 */
async function cairn(line: string): Promise<string> {
  const [name = '', ...words] = line.split(' ')
  const flags = words.flatMap((word) => {
    const [, flag, value = 'true'] = /^--([\w-]+)(?:=(.*))?$/.exec(word) ?? []
    return flag === undefined ? [] : [[flag, value] as const]
  })
  const positionals = words.filter((word) => !word.startsWith('--'))
  const job = COMMAND_SPECS.get(name)?.parse(positionals, new Map(flags), {})
  if (typeof job !== 'function') throw new Error(job)
  let printed = ''
  const write = (text: string): void => void (printed += text)
  await job({ url, zone: 'nacos.', write, writeStderr: write } as CommandContext)
  return printed
}

function namespaceRequest(method: string, query: string): Promise<unknown> {
  return requestData(`${url}/nacos/v3/admin/core/namespace?${query}`, { method })
}

test('a rolled back canary stays so until its service file changes', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'canary-'))
  const apply = (percent: number, flags = '--owner=web'): Promise<string> => {
    const file = join(folder.path, 'web.toml')
    writeFileSync(file, `[service.web]\nsplit = { "v=2" = ${percent} }\n`)
    return cairn(`apply ${file} ${flags}`)
  }
  const split = async (): Promise<string | undefined> =>
    /v=2:\d+/.exec(await cairn('service show web'))?.[0]
  await cairn('register web 10.0.0.1:80 --persistent --metadata=v=1')
  await cairn('register web 10.0.0.2:80 --persistent --metadata=v=2')
  await apply(5)
  expect(await cairn('service list')).toMatch(/ canary v=2:5%\n/)
  expect(await callRoute(url, 'GET /overview')).toMatchObject({
    canaries: [{ name: 'web', canary: [{ selector: 'v=2', percent: 5 }] }],
  })

  expect(await cairn('canary rollback web')).toMatch(/^set split to v=2:0 [^]*service file of web/)
  expect(await cairn('service list')).not.toContain('canary')
  expect(await apply(5)).toContain('an operator has ended this canary')
  await apply(5, '--owner=second')
  expect(await split()).toBe('v=2:0')
  await apply(5, '--owner=web --force')
  expect(await split()).toBe('v=2:5')

  await cairn('canary promote web')
  await expect(cairn('canary finish web')).rejects.toThrow('both versions')
  await cairn('instance drain web 10.0.0.1:80')
  await cairn('canary finish web')
  await apply(5)
  expect(await split()).toBeUndefined()
})

test('a changed service file starts the same canary again', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'canary-'))
  const file = join(folder.path, 'web.toml')
  const apply = (split: string): Promise<string> => {
    writeFileSync(file, `[service.web]\nttl = "1s"\n${split}\n`)
    return cairn(`apply ${file} --owner=web --prune --accept=web.nacos`)
  }
  await cairn('register web 10.0.0.1:80 --persistent')
  for (const between of ['split = { "v=2" = 0 }', '']) {
    await apply('split = { "v=2" = 5 }')
    await cairn('canary rollback web')
    await apply(between)
    await apply('split = { "v=2" = 5 }')
    expect(await cairn('service show web')).toContain('v=2:5')
  }
  const stale = { serviceName: 'web', decision: 'rollback', expected: '{"split":"v=2:1"}' } as const
  await expect(callRoute(url, 'PUT /service/canary', stale)).rejects.toThrow('since you read')
})

test('an alias appears in names, survives a rename and keeps its label to itself', async () => {
  await namespaceRequest('POST', `namespaceId=${ID}&namespaceName=Production`)
  await cairn(`register orders 10.0.0.1:80 --persistent --namespace=${ID}`)
  await cairn('register orders 10.0.0.2:80 --persistent --namespace=Test')
  expect(await cairn('namespace set Production --alias=PROD')).toContain('alias to prod')
  await namespaceRequest('PUT', `namespaceId=${ID}&namespaceName=Live`)
  expect(await cairn('service list')).toMatch(/Live +orders.default.prod.nacos/)
  await cairn('register pay.default.prod.nacos 10.0.0.3:80 --persistent')
  expect(await cairn('namespace list')).toMatch(new RegExp(`Live +${ID} +prod +2 `))

  for (const [line, message] of [
    ['namespace set Test --alias=prod', `already stands for the namespace ${ID}`],
    ['namespace set Live --alias=test', 'already stands for the namespace Test'],
    ['namespace set Live --alias=ns', 'reserved'],
    ['namespace set Live --alias=a_b', 'letters, digits'],
    ['namespace set public --alias=main', 'needs no DNS alias'],
    ['namespace set missing --alias=x', 'does not exist'],
    ['register orders 10.0.0.4:80 --persistent --namespace=Prod', 'is the DNS alias'],
  ] as const) {
    await expect(cairn(line)).rejects.toThrow(message)
  }
  await expect(namespaceRequest('POST', 'namespaceId=prod&namespaceName=x')).rejects.toThrow(
    'alias',
  )
  await expect(namespaceRequest('DELETE', `namespaceId=${ID}`)).rejects.toThrow('remove that alias')

  expect(await cairn('namespace set Live --alias=')).toContain(
    'names with prod would no longer resolve',
  )
  await cairn('namespace set Test --alias=prod')
  expect(await cairn('service list orders')).toMatch(/Test +orders.default.prod.nacos/)
})
