import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { runConfig } from '../../../../src/app/cli/config/commands.ts'
import { replaceFile } from '../../../../src/app/cli/config/files.ts'
import { parseConfigCommand } from '../../../../src/app/cli/config/usage.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { IS_LONG } from '../../../support/long.ts'

const CONFIG = '/nacos/v1/cs/configs?dataId=app&group=DEFAULT_GROUP'
const POLL = { timeout: 10_000 }

let fixture: HttpFixture
let [url, dir, file, printed] = ['', '', '', '']
let stop = Promise.withResolvers<true>()
let running: Promise<number> | undefined

beforeEach(async () => {
  fixture = new HttpFixture()
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  dir = mkdtempSync(join(tmpdir(), 'cairn-watch-'))
  ;[file, printed, running] = [join(dir, 'app.conf'), '', undefined]
  stop = Promise.withResolvers<true>()
})
afterEach(async () => {
  stop.resolve(true)
  await running?.catch(() => 0)
  await fixture[Symbol.asyncDispose]()
  rmSync(dir, { recursive: true })
})

function publish(content: string): Promise<string> {
  return fixture.text(`POST ${CONFIG}&content=${encodeURIComponent(content)}`)
}

function write(text: string): void {
  printed += text
}

function watch(flags: Readonly<Record<string, string>> = {}): void {
  const args = parseConfigCommand(['watch', 'app'], new Map(Object.entries({ to: file, ...flags })))
  if (typeof args === 'string') throw new Error(args)
  running = runConfig(args, {
    get url() {
      return url
    },
    write,
    writeStderr: write,
    waitForSignal: () => stop.promise,
  })
}

function read(name: string): string {
  return existsSync(join(dir, name)) ? readFileSync(join(dir, name), 'utf8') : ''
}

test('a replaced file keeps its mode and its symbolic link, and is a new inode', () => {
  writeFileSync(file, 'old')
  chmodSync(file, 0o640)
  const link = join(dir, 'link')
  symlinkSync(file, link)
  const { ino } = statSync(file)
  expect(replaceFile(link, 'old')).toBe(false)
  expect(statSync(file).ino).toBe(ino)
  expect(replaceFile(link, 'new')).toBe(true)
  expect(statSync(file).ino).not.toBe(ino)
  expect([read('app.conf'), statSync(file).mode & 0o777]).toEqual(['new', 0o640])
  expect(lstatSync(link).isSymbolicLink()).toBe(true)
  expect(readdirSync(dir).toSorted()).toEqual(['app.conf', 'link'])
  expect(() => replaceFile(dir, 'new')).toThrow('not a regular file')
})

test('the command runs only after a change, and the content stays text', async () => {
  await publish('same')
  writeFileSync(file, 'same')
  watch({ run: `cat ${file} >> ${dir}/runs` })
  await expect.poll(() => printed, POLL).toContain('app')
  const content = `$(touch ${dir}/executed)`
  await publish(content)
  await expect.poll(() => printed, POLL).toContain('succeeded')
  expect(read('runs')).toBe(content)
  expect(existsSync(join(dir, 'executed'))).toBe(false)
  stop.resolve(true)
  expect(await running).toBe(0)
})

test('changes during a run cause one more run with the latest content', async () => {
  await publish('1')
  watch({ run: `until [ -e ${dir}/go ]; do sleep 0.02; done; cat ${file} >> ${dir}/runs` })
  await expect.poll(() => read('app.conf'), POLL).toBe('1')
  await publish('2')
  await publish('3')
  writeFileSync(join(dir, 'go'), '')
  await expect.poll(() => read('runs'), POLL).toBe('13')
})

test.each([
  ['fails', 'exit 3', '60s', 'failed with exit code 3'],
  ['hangs', 'sleep 60; true', '100ms', 'was stopped after 0.1 s'],
])('watching continues after a command that %s', async (_, run, timeout, message) => {
  await publish('1')
  watch({ run, timeout })
  await expect.poll(() => printed, POLL).toContain(message)
  await publish('2')
  await expect.poll(() => read('app.conf'), POLL).toBe('2')
})

test.runIf(IS_LONG)(
  'the file stays while the config is deleted or the server is unreachable',
  async () => {
    await publish('1')
    watch()
    await expect.poll(() => read('app.conf'), POLL).toBe('1')
    await fixture.text(`DELETE ${CONFIG}`)
    await expect.poll(() => printed, POLL).toContain('the config does not exist')
    await fixture[Symbol.asyncDispose]()
    await expect.poll(() => printed, POLL).toContain('and retrying')
    expect(read('app.conf')).toBe('1')
    fixture = new HttpFixture()
    await publish('2')
    url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
    await expect.poll(() => read('app.conf'), POLL).toBe('2')
  },
)

test('a file that cannot be written at the start ends the command', async () => {
  await publish('1')
  watch({ to: join(dir, 'missing', 'app.conf') })
  await expect(running).rejects.toThrow('no such file')
})

test.each([
  ['watch', { run: 'true' }, '--run needs --to FILE'],
  ['get', { to: 'f' }, 'apply only to config watch'],
  ['watch', { to: 'f', run: 'true', timeout: 'soon' }, '--timeout must be a duration'],
])('config %s %j is a usage error', (verb, flags, message) => {
  expect(parseConfigCommand([verb, 'app'], new Map(Object.entries(flags)))).toContain(message)
})
