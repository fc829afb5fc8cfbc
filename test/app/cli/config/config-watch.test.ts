import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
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
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { runConfig } from '../../../../src/app/cli/config/commands.ts'
import { stageFile } from '../../../../src/app/cli/config/staged-file.ts'
import { parseConfigCommand } from '../../../../src/app/cli/config/usage.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { IS_LONG } from '../../../support/long.ts'
import { md5 } from '../../../../src/kernel/hash.ts'

const CONFIG = '/nacos/v1/cs/configs?dataId=app&group=DEFAULT_GROUP'

let fixture: HttpFixture
let url = ''
let dir = ''
let file = ''
let printed = ''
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

function replaceFile(path: string, content: string): boolean {
  using staged = stageFile(path, content)
  return staged?.commit() === 'renamed'
}

test('a symbolic link to a missing file creates its target, and a loop is an error', () => {
  symlinkSync('app.conf', join(dir, 'link'))
  replaceFile(join(dir, 'link'), 'new')
  expect(read('app.conf')).toBe('new')
  symlinkSync('loop', join(dir, 'loop'))
  expect(() => replaceFile(join(dir, 'loop'), 'new')).toThrow('symbolic links')
})

const CAN_MOUNT = spawnSync('unshare', ['-m', 'true']).status === 0
if (!CAN_MOUNT) console.warn('no right to mount: mounted files and the nginx check are not tested')

test.runIf(IS_LONG && CAN_MOUNT).each([
  ['a mount point', 'mount --bind outside in/f', 'longer text', /overwritten/],
  [
    'a mount point in a read-only directory',
    'mount -B -o ro in in; mount -B outside in/f',
    'a',
    /overwritten/,
  ],
  ['a read-only mount point', 'mount -B -o ro outside in/f', 'old', /read-only file system/],
])('%s is written in place or refused', (_, mount, expected, output) => {
  const source = new URL('../../../../src/app/cli/config/staged-file.ts', import.meta.url)
  const program = `const { stageFile } = await import('${source.href}')
    using staged = stageFile('in/f', process.argv[1])
    console.log(staged.commit())`
  const script = `mkdir in; touch in/f; printf old > outside; ${mount}; "$@" 2>&1; ls -A in > left`
  const command = [process.execPath, '-e', program, expected === 'old' ? 'new' : expected]
  const args = ['-m', 'sh', '-c', script, 'sh', ...command]
  expect(execFileSync('unshare', args, { cwd: dir, encoding: 'utf8' })).toMatch(output)
  expect([read('outside'), read('left')]).toEqual([expected, 'f\n'])
})

test('content that fails the check never reaches the file or the command', async () => {
  await publish('good 1')
  watch({ check: 'grep -q good "$NEW_FILE"', run: `cat ${file} >> ${dir}/runs` })
  await expect.poll(() => read('runs')).toBe('good 1')
  await publish('bad')
  await expect.poll(() => printed).toContain('the check failed with exit code 1')
  expect(read('app.conf')).toBe('good 1')
  await publish('good 2')
  await expect.poll(() => read('runs')).toBe('good 1good 2')
  expect(readdirSync(dir).toSorted()).toEqual(['app.conf', 'runs'])
})

/** Returns for each listener whether it counts as up to date. */
function listStates(): readonly boolean[] {
  const listeners = fixture.member.watches.listenersAt('public/DEFAULT_GROUP/app')
  return Array.from(listeners, ({ isCurrent }) => isCurrent)
}

test('a host that is checking a withdrawn version does not confirm the rollback', async () => {
  await publish('good')
  const hold = `echo 1 > ${dir}/held; while [ -e ${dir}/held ]; do sleep 0.02; done`
  watch({ check: `grep -q good "$NEW_FILE" || { ${hold}; }` })
  await expect.poll(listStates).toEqual([true])
  await publish('bad')
  await expect.poll(() => read('held')).toBe('1\n')
  await publish('good')
  await expect.poll(listStates).toEqual([false])
  rmSync(join(dir, 'held'))
  await expect.poll(listStates).toEqual([true])
  expect(read('app.conf')).toBe('good')
})

test.each([
  ['new', {}, 0, 'new'],
  ['new', { check: 'false' }, 1, ''],
  ['new', { run: 'false' }, 1, 'new'],
  [undefined, {}, 4, ''],
])('--once with the config %s and %j exits with %d', async (content, flags, code, written) => {
  if (content !== undefined) await publish(content)
  watch({ once: 'true', ...flags })
  expect([await running, read('app.conf')]).toEqual([code, written])
})

test.runIf(IS_LONG && CAN_MOUNT && existsSync('/usr/sbin/nginx'))(
  "the manual's check keeps a file with which nginx can start",
  async () => {
    const manual = readFileSync(
      new URL('../../../../docs/config-files.md', import.meta.url),
      'utf8',
    )
    const main = `pid ${dir}/pid; events {} http { access_log off; include ${dir}/*.conf; }`
    writeFileSync(join(dir, 'main'), main)
    writeFileSync(file, '')
    const check = (/--check '(unshare.*)'/.exec(manual)?.[1] ?? '')
      .replace('/etc/nginx/conf.d/upstreams.conf', file)
      .replace('nginx -t', `/usr/sbin/nginx -qt -e stderr -c ${dir}/main`)
    const good = 'upstream a { server 127.0.0.1:1; }'
    for (const [content, code] of [
      [good, 0],
      ['upstream a {', 1],
    ] as const) {
      await publish(content)
      watch({ once: 'true', check })
      expect([await running, read('app.conf')]).toEqual([code, good])
    }
  },
)

test('other users can read neither a new file nor its draft, and the watch says so', async () => {
  await publish('secret')
  watch({ once: 'true', check: `stat -c %a "$NEW_FILE" > ${dir}/draft-mode` })
  await running
  const { mode, uid, gid } = statSync(file)
  expect([mode & 0o777, read('draft-mode')]).toEqual([0o640, '640\n'])
  expect(printed).toContain(`created ${file} with mode 640, so only user ${uid} and group ${gid} `)
})

test('a new file has no permission that the umask denies', async () => {
  await publish('secret')
  const umask = process.umask(0o077)
  onTestFinished(() => void process.umask(umask))
  watch({ once: 'true' })
  await running
  expect(printed).toMatch(/with mode 600, so only user \d+ may read it/)
})

const IS_ROOT = process.getuid?.() === 0

test.runIf(IS_ROOT)('a new file gets the group of its directory', async () => {
  chownSync(dir, 1234, 5678)
  await publish('secret')
  watch({ once: 'true' })
  await running
  expect(statSync(file)).toMatchObject({ uid: 0, gid: 5678 })
})

async function publishAndWait(content: string): Promise<void> {
  await publish(content)
  await expect.poll(() => read('app.conf')).toBe(content)
}

test('a chmod lasts, also if the file is deleted while the watch runs', async () => {
  watch()
  await publishAndWait('1')
  chmodSync(file, 0o604)
  if (IS_ROOT) chownSync(file, 1234, 5678)
  const { mode, uid, gid } = statSync(file)
  await publishAndWait('2')
  expect(printed.match(/^created /gm)).toHaveLength(1)
  rmSync(file)
  await publishAndWait('3')
  expect(statSync(file)).toMatchObject({ mode, uid, gid })
})

test("the target of a new symbolic link does not get the former file's mode", async () => {
  writeFileSync(file, '', { mode: 0o644 })
  await publish('1')
  watch()
  await expect.poll(() => read('app.conf')).toBe('1')
  rmSync(file)
  symlinkSync('elsewhere', file)
  await publish('2')
  await expect.poll(() => read('elsewhere')).toBe('2')
  expect(statSync(file).mode & 0o777).toBe(0o640)
})

test('a file without secrets, such as a list of instances, is created by the umask', () => {
  replaceFile(file, 'new')
  expect(statSync(file).mode & 0o777).toBe(0o644)
})

test('an unwritable file ends the command, also if the config appears later', async () => {
  watch({ to: dir })
  await expect.poll(() => printed).toContain('the config does not exist')
  const ended = running?.catch(String)
  await publish('1')
  expect(await ended).toContain('not a regular file')
})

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
  await expect.poll(() => printed).toContain('app')
  const content = `$(touch ${dir}/executed)`
  await publish(content)
  await expect.poll(() => printed).toContain('succeeded')
  expect(read('runs')).toBe(content)
  expect(existsSync(join(dir, 'executed'))).toBe(false)
  stop.resolve(true)
  expect(await running).toBe(0)
})

test('changes during a run cause one more run with the latest content', async () => {
  await publish('1')
  watch({ run: `until [ -e ${dir}/go ]; do sleep 0.02; done; cat ${file} >> ${dir}/runs` })
  await expect.poll(() => read('app.conf')).toBe('1')
  await publish('2')
  await publish('3')
  writeFileSync(join(dir, 'go'), '')
  await expect.poll(() => read('runs')).toBe('13')
})

test.each([
  ['fails', 'exit 3', '60s', 'failed with exit code 3'],
  ['hangs', 'sleep 60; true', '100ms', 'was stopped after 0.1 s'],
])('watching continues after a command that %s', async (_, run, timeout, message) => {
  await publish('1')
  watch({ run, timeout })
  await expect.poll(() => printed).toContain(message)
  await publish('2')
  await expect.poll(() => read('app.conf')).toBe('2')
})

test.runIf(IS_LONG)(
  'the file stays while the config is deleted or the server is unreachable',
  async () => {
    await publish('1')
    watch()
    await expect.poll(() => read('app.conf')).toBe('1')
    await fixture.text(`DELETE ${CONFIG}`)
    await expect.poll(() => printed).toContain('the config does not exist')
    await fixture[Symbol.asyncDispose]()
    await expect.poll(() => printed).toContain('and retrying')
    expect(read('app.conf')).toBe('1')
    fixture = new HttpFixture()
    await publish('2')
    url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
    await expect.poll(() => read('app.conf')).toBe('2')
  },
)

test('a file that cannot be written at the start ends the command', async () => {
  await publish('1')
  watch({ to: join(dir, 'missing', 'app.conf') })
  await expect(running).rejects.toThrow(`the directory ${join(dir, 'missing')} does not exist`)
})

test.each([
  ['watch', { run: 'true' }, '--run needs --to FILE'],
  ['get', { to: 'f' }, '--to does not apply to config get'],
  ['watch', { to: 'f', run: 'true', timeout: 'soon' }, '--timeout must be a duration'],
])('config %s %j is a usage error', (verb, flags, message) => {
  expect(parseConfigCommand([verb, 'app'], new Map(Object.entries(flags)))).toContain(message)
})

test("the check sees the file's name and its neighbours", async () => {
  await publish('new')
  writeFileSync(join(dir, 'included'), 'other')
  watch({
    once: 'true',
    check: `cd "$(dirname "$NEW_FILE")" && cat app.conf included >${dir}/seen`,
  })
  expect([await running, read('seen'), read('included')]).toEqual([0, 'newother', 'other'])
})

test.each(['etc/site', 'link'])('one run of the check sees the parents of %s', async (path) => {
  await publish('new')
  mkdirSync(join(dir, 'etc/site'), { recursive: true })
  mkdirSync(join(dir, 'shared'))
  symlinkSync('etc/site', join(dir, 'link'))
  writeFileSync(join(dir, 'etc/near'), '1')
  writeFileSync(join(dir, 'shared/far'), '2')
  const includes = '../near ../../shared/far ../site/app.conf'
  watch({
    to: join(dir, path, 'app.conf'),
    once: 'true',
    check: `cd "$(dirname "$NEW_FILE")" && cat ${includes} >>${dir}/seen; false`,
  })
  expect([await running, read('seen'), read('shared/far')]).toEqual([1, '12new', '2'])
  expect(readdirSync(join(dir, 'etc/site'))).toEqual([])
})

test('--wait names a host that rejects a version, and confirms the correction', async () => {
  await publish('good 1')
  const beta = { betaIps: '127.0.0.1' }
  await fixture.request(`POST ${CONFIG}`, 'content=beta', beta)
  watch({ check: `while [ -e ${dir}/hold ]; do sleep 0.02; done; grep -q good "$NEW_FILE"` })
  const set = (content: string, timeout: string): Promise<number> => {
    writeFileSync(join(dir, 'next'), content)
    const flags = new Map(Object.entries({ wait: 'true', timeout }))
    const args = parseConfigCommand(['set', 'app', join(dir, 'next')], flags)
    if (typeof args === 'string') throw new Error(args)
    return runConfig(args, { url, write, writeStderr: write, waitForSignal: () => stop.promise })
  }
  const expectListed = (isCurrent: boolean, held = md5('good 1')): Promise<void> =>
    expect
      .poll(() => fixture.json('GET /cairn/v1/config/clients?dataId=app&groupName=DEFAULT_GROUP'))
      .toMatchObject({ clients: [{ md5: held, isCurrent, release: 'all' }] })
  await expectListed(true)
  writeFileSync(join(dir, 'hold'), '')
  await expect(set('bad', '1ms')).rejects.toThrow('Behind: 127.0.0.1')
  await expectListed(false, '')
  rmSync(join(dir, 'hold'))
  await expect.poll(() => printed).toContain('the check failed')
  await expectListed(false)
  expect([await set('good 2', '50s'), read('app.conf')]).toEqual([0, 'good 2'])
})
