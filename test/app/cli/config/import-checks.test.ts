import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { findSyntaxError } from '../../../../src/adapters/config-syntax/syntax-errors.ts'
import { runConfig } from '../../../../src/app/cli/config/commands.ts'
import { parseConfigCommand } from '../../../../src/app/cli/config/usage.ts'
import { runImport } from '../../../../src/app/cli/import/run.ts'
import { parseImportCommand } from '../../../../src/app/cli/import/usage.ts'
import type { ContentChecks } from '../../../../src/engine/ports.ts'
import { errorMessage, ignore } from '../../../../src/kernel/errors.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

type Flags = Readonly<Record<string, string>>

const CHECKS: ContentChecks = {
  check: (type, text) => Promise.resolve(findSyntaxError(type, text) ?? 'good'),
}
const NO_PROGRESS = { add: ignore, step: ignore, [Symbol.dispose]: ignore }
const VALID = 'a: 1'
const BROKEN = 'a: 1\na: 2'
const HUGE = 'x'.repeat(2 ** 20 + 1)

let fixture: HttpFixture
let url = ''
let dir = ''

beforeEach(async () => {
  fixture = new HttpFixture({}, undefined, undefined, undefined, CHECKS)
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  dir = mkdtempSync(join(tmpdir(), 'cairn-import-'))
})
afterEach(async () => {
  await fixture[Symbol.asyncDispose]()
  rmSync(dir, { recursive: true })
})

function waitForSignal(): Promise<true> {
  return Promise.withResolvers<true>().promise
}

/** Imports an archive with these contents, and returns the command's output or its error. */
async function runWith(command: string, contents: Flags, flags: Flags = {}): Promise<string> {
  const zip = new ZipFile()
  for (const [name, text] of Object.entries(contents)) zip.addBuffer(Buffer.from(text), `G/${name}`)
  zip.end()
  const file = join(dir, 'configs.zip')
  writeFileSync(file, await buffer(zip.outputStream))
  let output = ''
  const write = (text: string): void => void (output += text)
  const context = { url, write, writeStderr: write, waitForSignal }
  const run = (): Promise<number> => {
    if (command === 'import nacos') {
      const args = parseImportCommand(
        ['nacos'],
        new Map(Object.entries({ zip: file, ...flags })),
        {},
      )
      if (typeof args === 'string') throw new Error(args)
      return runImport(args, context, NO_PROGRESS)
    }
    const args = parseConfigCommand(
      ['import', file],
      new Map(Object.entries({ policy: 'overwrite', ...flags })),
    )
    if (typeof args === 'string') throw new Error(args)
    return runConfig(args, context)
  }
  return run().then(() => output, errorMessage)
}

async function contentOf(name: string): Promise<string | undefined> {
  const request = `GET /nacos/v1/cs/configs?group=G&dataId=${name}`
  return (await fixture.request(request)).status === 200 ? fixture.text(request) : undefined
}

test.each(['config import', 'import nacos'])(
  '%s names every invalid config, and writes nothing until they are skipped',
  async (command) => {
    await runWith(command, { 'a.yml': VALID, 'template.yml': BROKEN })
    const contents = { 'new.yml': VALID, 'a.yml': BROKEN, huge: HUGE, 'template.yml': `${BROKEN}1` }
    expect(await runWith(command, contents)).toMatch(
      /^(config \/)?G\/a\.yml: .*duplicate.*\n\1G\/huge: .*content_max.*\nnothing .*\n.*--skip-inv/,
    )
    expect(await contentOf('new.yml')).toBeUndefined()
    expect(await runWith(command, contents, { 'skip-invalid': 'true' })).toMatch(/a\.yml.*huge/s)
    const names = ['new.yml', 'a.yml', 'template.yml']
    expect(await Promise.all(names.map(contentOf))).toEqual([VALID, VALID, `${BROKEN}1`])
    await runWith(command, { 'a.yml': BROKEN }, { force: 'true' })
    expect(await contentOf('a.yml')).toBe(BROKEN)
  },
)

test('a config that was repaired in Cairn does not block the repeated import', async () => {
  await runWith('import nacos', { 'a.yml': BROKEN })
  await fixture.text('POST /nacos/v1/cs/configs', `group=G&dataId=a.yml&type=yaml&content=${VALID}`)
  await runWith('import nacos', { 'a.yml': BROKEN, 'b.yml': VALID })
  expect([await contentOf('a.yml'), await contentOf('b.yml')]).toEqual([VALID, VALID])
})

test('a strict namespace accepts its own ciphertext back', async () => {
  await fixture.request('POST /nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=d')
  await fixture.request('PUT /cairn/v1/namespace/strict?namespaceId=dev&value=true')
  const form = 'tenant=dev&group=G&dataId=cipher-a.json&type=json&content=CIPHER'
  await fixture.text('POST /nacos/v1/cs/configs', `${form}&encryptedDataKey=KEY`)
  expect(await fixture.text('POST /nacos/v1/cs/configs', form)).toBe('true')
})

test('a strict namespace refuses a long list of new configs, even if forced', async () => {
  await fixture.request('POST /nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=d')
  await fixture.request('PUT /cairn/v1/namespace/strict?namespaceId=dev&value=true')
  const contents = Object.fromEntries(Array.from({ length: 40 }, (_, n) => [`${n}.yml`, BROKEN]))
  const output = await runWith('config import', contents, { force: 'true', namespace: 'dev' })
  expect(output.match(/duplicate key/g)).toHaveLength(40)
})

test('a config that the policy skips is not checked', async () => {
  await runWith('config import', { a: VALID })
  const output = await runWith(
    'config import',
    { a: HUGE, b: VALID },
    { policy: 'skip', output: 'json' },
  )
  expect(JSON.parse(output)).toEqual([{ imported: 1, skipped: 1 }])
})

test('the configs of an import count together against a quota', async () => {
  await fixture.request('POST /nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=d')
  await fixture.request('POST /nacos/v3/admin/cs/capacity?namespaceId=dev&quota=2')
  const output = await runWith('config import', { a: '1', b: '2', c: '3' }, { namespace: 'dev' })
  expect(output).toMatch(/^G\/c: namespace dev is full.*\nnothing was imported/)
})
