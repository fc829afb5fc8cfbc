import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { runConfig } from '../../../../src/app/cli/config/commands.ts'
import { parseConfigCommand } from '../../../../src/app/cli/config/usage.ts'
import { describeCommandFailure } from '../../../../src/app/cli/exit-codes.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

type Flags = Readonly<Record<string, string>>

const PUBLISH = 'POST /nacos/v1/cs/configs?dataId=cipher-db&group=DEFAULT_GROUP'
const PLAIN = 'content=hunter2'
const ENCRYPTED = 'content=c1&encryptedDataKey=k1'
const TAG = { tag: 'blue' }

let fixture: HttpFixture
let url = ''
let dir = ''

beforeEach(async () => {
  fixture = new HttpFixture()
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  dir = mkdtempSync(join(tmpdir(), 'cairn-plain-'))
  writeFileSync(join(dir, 'plain'), 'hunter2')
})
afterEach(async () => {
  await fixture[Symbol.asyncDispose]()
  rmSync(dir, { recursive: true })
})

async function publish(...forms: readonly string[]): Promise<void> {
  for (const form of forms) await fixture.request(PUBLISH, form)
}

function readConfig(): Promise<string> {
  return fixture.text('GET /cairn/v1/config?dataId=cipher-db&groupName=DEFAULT_GROUP')
}

/** Runs a config command. */
async function cairn(line: string, flags: Flags = {}) {
  const words = line.split(' ').map((word) => (word === 'FILE' ? join(dir, 'plain') : word))
  const args = parseConfigCommand(words, new Map(Object.entries(flags)))
  if (typeof args === 'string') throw new Error(args)
  let text = ''
  const write = (more: string): void => void (text += more)
  try {
    const exitCode = await runConfig(args, {
      url,
      write,
      writeStderr: write,
      waitForSignal: () => Promise.withResolvers<true>().promise,
    })
    return { exitCode, text }
  } catch (error) {
    return describeCommandFailure(error)
  }
}

test.each<[line: string, flags: Flags, published: readonly string[]]>([
  ['set cipher-db FILE', {}, [ENCRYPTED]],
  ['rollback cipher-db 1', {}, [PLAIN, ENCRYPTED]],
  ['gray start cipher-db FILE', { ips: '127.0.0.2' }, [ENCRYPTED]],
  ['gray start cipher-db FILE', TAG, ['content=old', `${ENCRYPTED}&tag=blue`]],
  ['gray promote cipher-db', TAG, [ENCRYPTED, `${PLAIN}&tag=blue&force=true`]],
])('%s %j replaces ciphertext only with --force', async (line, flags, published) => {
  await publish(...published)
  const before = await readConfig()
  const refusal = await cairn(line, flags)
  expect(refusal.exitCode).toBe(3)
  expect(refusal.text).toMatch(/cipher-db is encrypted.*Nothing was published.*--force/s)
  expect(await readConfig()).toBe(before)
  expect((await cairn(line, { ...flags, force: 'true' })).exitCode).toBe(0)
  expect(await readConfig()).not.toBe(before)
})

test.each<[name: string, line: string, flags: Flags, published: readonly string[]]>([
  ['a new config', 'add cipher-db FILE', {}, []],
  ['a config that is already plain', 'set cipher-db FILE', {}, ['content=old']],
  ['the same ciphertext', 'set cipher-db FILE', {}, [`${PLAIN}&encryptedDataKey=k1`]],
  [
    'an earlier ciphertext',
    'rollback cipher-db 1',
    {},
    [ENCRYPTED, 'content=c2&encryptedDataKey=k2'],
  ],
  [
    'an encrypted gray release',
    'gray promote cipher-db',
    TAG,
    [ENCRYPTED, 'content=c2&encryptedDataKey=k2&tag=blue'],
  ],
])('%s needs no --force', async (_, line, flags, published) => {
  await publish(...published)
  expect((await cairn(line, flags)).exitCode).toBe(0)
})

test('the refusal to promote over a later version also names the loss of encryption', async () => {
  await publish('content=old', `${PLAIN}&tag=blue`, ENCRYPTED)
  expect((await cairn('gray promote cipher-db', TAG)).text).toMatch(
    /revert that, and .* plain text/,
  )
})
