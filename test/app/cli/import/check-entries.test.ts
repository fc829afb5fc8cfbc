import { expect, test, vi } from 'vitest'
import { ArchiveLock } from '../../../../src/adapters/http/config/archive-lock.ts'
import { findSyntaxError } from '../../../../src/adapters/config-syntax/syntax-errors.ts'
import { EntryCheck, type PlannedEntry } from '../../../../src/app/cli/import/check-entries.ts'
import { errorWithAdvice } from '../../../../src/app/remote/api-client.ts'
import { NacosHttpSession } from '../../../../src/app/remote/nacos-session.ts'
import { errorMessage } from '../../../../src/kernel/errors.ts'
import { FakeNacos } from './fake-nacos.ts'
import { ImportTarget } from './import-target.ts'

const readConfig = (name: string): string => `GET /nacos/v1/cs/configs?group=G&dataId=${name}`

test('an import from a server names each invalid entry, and writes nothing unless it may skip them', async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start()
  const { configs, services } = nacos.contents
  configs.set('/G/good', { content: 'x' })
  configs.set('/G/huge', { content: 'x'.repeat(2 ** 20 + 1) })
  configs.set('dev/G/ä', { content: 'x' })
  const host = { clusterName: 'c1', weight: 1, healthy: true, enabled: true, ephemeral: false }
  services.set('db', [
    { ...host, ip: '10.1.0.1', port: 80 },
    { ...host, ip: 'no address', port: 80 },
  ])
  const url = await nacos.listen()

  const { result, output } = await target.run({ url })
  expect(errorMessage(result).split('\n')).toEqual([
    expect.stringMatching(/^config \/G\/huge: .*content_max/),
    expect.stringMatching(/^config dev\/G\/ä: /),
    expect.stringMatching(/^instance dev\/G@@db .*no address/),
    'nothing was imported',
    expect.stringContaining('--skip-invalid'),
  ])
  expect(output).toBe('')
  expect((await target.http.request(readConfig('good'))).status).toBe(404)
  expect(await target.http.text('GET /nacos/v1/console/namespaces')).not.toContain('dev')

  const skipping = await target.runJson({ url, 'skip-invalid': 'true' })
  expect(skipping).toMatchObject({ result: 1, refused: { length: 3 } })
  expect(await target.http.text(readConfig('good'))).toBe('x')
})

test('a syntax error from a server replaces valid content only by force', async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start({
    check: (type, text) => Promise.resolve(findSyntaxError(type, text) ?? 'good'),
  })
  const url = await nacos.listen()
  nacos.contents.configs.set('/G/a.json', { content: '{}', type: 'json' })
  await target.run({ url })
  nacos.contents.configs.set('/G/a.json', { content: '{', type: 'json' })
  expect(errorMessage((await target.run({ url })).result)).toMatch(/^config \/G\/a\.json: /)
  await target.run({ url, 'skip-invalid': 'true' })
  expect(await target.http.text(readConfig('a.json'))).toBe('{}')
  await target.run({ url, force: 'true' })
  expect(await target.http.text(readConfig('a.json'))).toBe('{')
})

test('a repeated import does not check the configs that it leaves alone', async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start({
    check: (type, text) => Promise.resolve(findSyntaxError(type, text) ?? 'good'),
  })
  const url = await nacos.listen()
  const { configs } = nacos.contents
  configs.set('/G/a.json', { content: '{', type: 'json' })
  configs.set('/G/b', { content: 'x' })
  await target.run({ url })
  await target.http.text('PUT /cairn/v1/namespace/strict?value=true')
  await target.http.text('DELETE /nacos/v1/cs/configs?group=G&dataId=b')
  configs.set('/G/b', { content: 'x'.repeat(2 ** 20 + 1) })
  configs.set('/G/c', { content: 'new' })
  await target.run({ url })
  expect(await target.http.text(readConfig('c'))).toBe('new')
})

test('an import waits for an export that is running', async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start()
  nacos.contents.configs.set('/G/a', { content: 'x' })
  const url = await nacos.listen()
  const lock = ArchiveLock.acquire()
  // The lock ends with the first attempt that it refuses.
  using acquire = vi.spyOn(ArchiveLock, 'acquire')
  const running = target.runJson({ url })
  await expect.poll(() => acquire.mock.results[0]?.type).toBe('throw')
  lock[Symbol.dispose]()
  expect(await running).toMatchObject({ result: 0 })
})

const config = (dataId: string, content: string): PlannedEntry => {
  return { kind: 'configs', label: dataId, form: { group: 'G', dataId, content } }
}

test('an invalid namespace ID fails all its entries, and an entry beyond any request only itself', async () => {
  await using target = await ImportTarget.start()
  const server = new NacosHttpSession(`${target.url}/nacos/`, '', errorWithAdvice)
  const check = new EntryCheck(server, { warn: (warning) => expect.fail(warning) }, false)
  await check.check('a.b', [config('dotted', 'x')])
  await check.check('', [
    config('a', 'x'),
    config('vast', 'x'.repeat(11 * 2 ** 20)),
    config('b', 'x'),
  ])
  expect(check.refusal).toMatch(/^config dotted: .*\nconfig vast: .*\nnothing was imported$/)
})
