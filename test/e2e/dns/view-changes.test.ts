import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { dataOf, dig, HAS_DIG } from '../../support/dig.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { IS_LONG } from '../../support/long.ts'
import { sendRequest } from '../../support/send-request.ts'
import {
  eventually,
  makeDirectory,
  runCairn,
  TestServer,
  type CairnRunResult,
} from '../../support/server.ts'

/** All of 127.0.0.0/8 is loopback, so tests can simulate clients in different networks. */
const OFFICE = '127.1.2.3'
const LAB = '127.2.2.3'
const ID = '7f3c2a10'
const NAME = `db.default.${ID}.nacos`

const folder = makeDirectory()
let flags: readonly string[]
let server: TestServer

beforeAll(async () => {
  flags = [`--http.port=${await freeHttpPort()}`, '--config=cairn.toml']
  writeSettings('')
  server = await TestServer.start({ flags }, folder)
  await succeed('namespace', 'add', ID, '--name', 'Live site', '--alias', 'prod')
  await succeed('instance', 'add', 'db', '10.9.0.1:5432', '--check', 'none', '-n', ID)
})

afterAll(() => server[Symbol.asyncDispose]())

/** Gives the namespace a TTL by its name, and writes the views. */
function writeSettings(views: string): void {
  const text = `[dns.namespace_ttl]\n"Live site" = "7s"\n[dns.namespace_networks]\n${views}\n`
  writeFileSync(join(folder, 'cairn.toml'), text)
}

async function reload(views: string): Promise<void> {
  const countReloads = (): number => server.log.filter(({ event }) => event === 'reloaded').length
  const before = countReloads()
  writeSettings(views)
  server.signal('SIGHUP')
  await eventually(() => expect(countReloads()).toBe(before + 1))
}

function cairn(...args: readonly string[]): Promise<CairnRunResult> {
  return runCairn([...args, ...flags], { folder })
}

async function succeed(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await cairn(...args)
  expect(code, stderr).toBe(0)
  return stdout
}

function seesService(client: string): boolean {
  return dataOf(dig(server.dns, `-b ${client} ${NAME}`).answers).includes('A 10.9.0.1')
}

function whoSees(): readonly string[] {
  return [OFFICE, LAB].filter(seesService)
}

test.skipIf(!HAS_DIG)('a reload adds, changes and ends a view by alias or name', async () => {
  expect(dig(server.dns, NAME).answers).toEqual([`${NAME}. 7 A 10.9.0.1`])
  await reload('prod = "127.1.0.0/16"')
  expect(whoSees()).toEqual([OFFICE])
  expect(await succeed('why', 'db', '-n', ID)).toMatch(/a view .* hides this name[^]*10\.9\.0\.1/)
  await reload('"live site" = "127.2.0.0/16"')
  expect(whoSees()).toEqual([LAB])
  await reload('')
  expect(whoSees()).toEqual([OFFICE, LAB])
})

test.skipIf(!HAS_DIG)('a misspelt view is reported, and applies once it matches', async () => {
  await reload('prdo = "127.1.0.0/16"')
  const defect = '"prdo" matches no namespace'
  await eventually(async () => expect((await cairn('status')).stdout).toContain(defect))
  const check = await cairn('server', '--check-config')
  expect([check.code, check.stderr]).toEqual([0, `dns.namespace_networks: ${defect}\n`])
  await succeed('namespace', 'set', ID, '--alias', 'prdo', '--accept-all')
  await eventually(() => expect(whoSees()).toEqual([OFFICE]))
  await eventually(async () => expect((await cairn('status')).stdout).not.toContain(defect))
})

test.runIf(IS_LONG && HAS_DIG)(
  'a name or alias that a setting uses stays, also over a restart',
  async () => {
    await reload('')
    await succeed('namespace', 'set', ID, '--alias', 'live', '--accept-all')
    await reload('live = "127.1.0.0/16"\nempty = "::1"')
    for (const [change, setting] of [
      [['--alias', 'other', '--accept-all'], 'dns.namespace_networks'],
      [['--name', 'other'], 'dns.namespace_ttl'],
    ] as const) {
      const { code, stderr } = await cairn('namespace', 'set', ID, ...change)
      expect(code).not.toBe(0)
      expect(stderr).toContain(`${setting} refers to this namespace`)
    }
    await succeed('namespace', 'add', 'e1', '--name', 'empty')
    await succeed('namespace', 'delete', 'e1', '--yes')
    await server.stop()
    const { stderr } = await cairn('server', '--check-config')
    expect(stderr).toBe('dns.namespace_networks: "empty" matches no namespace\n')
    server = await TestServer.start({ flags }, folder)
    expect(whoSees()).toEqual([OFFICE])
  },
)

async function deleteNamespace(id: string): Promise<string> {
  const url = `${server.url}/nacos/v1/console/namespaces?namespaceId=${id}`
  return (await sendRequest(url, { method: 'DELETE' })).text()
}

test('of all settings, only a view prevents the deletion of a namespace with services', async () => {
  await succeed('namespace', 'add', 'timed', '--name', 'Live site')
  await succeed('namespace', 'add', 'hidden', '--name', 'secret')
  await reload('secret = "::1"')
  for (const id of ['timed', 'hidden'])
    await succeed('instance', 'add', 'db', '10.9.0.2:5432', '--check', 'none', '-n', id)
  expect(await deleteNamespace('timed')).toBe('true')
  expect(await deleteNamespace('hidden')).toContain(
    'dns.namespace_networks refers to this namespace',
  )
})

async function why(name: string, client: string): Promise<string> {
  return (await cairn('why', name, '--client', client)).stdout
}

test.runIf(IS_LONG)(
  'why names the view that hides the target of a CNAME, but only to its readers',
  async () => {
    await reload(`${ID} = "127.1.0.0/16"`)
    await succeed('record', 'add', 'db.corp.example', 'CNAME', NAME, '--accept-all')
    await succeed('record', 'add', 'gone.corp.example', 'CNAME', 'gone.nacos', '--accept-all')
    expect(await why('db.corp.example', LAB)).toContain('dns.namespace_networks restricts')
    expect(await why('db.corp.example', OFFICE)).toContain('10.9.0.1')
    expect(await why('gone.corp.example', LAB)).toContain('has no answer: no service gone')

    const addUser = `${server.url}/cairn/v1/users?username=ops&password=first-of-ops`
    await sendRequest(addUser, { method: 'POST' })
    await sendRequest(addUser.replaceAll('ops', 'guest'), { method: 'POST' })
    await succeed('role', 'grant', 'ops', 'admin')
    const [key = ''] = /cairn_\S+/.exec(await succeed('key', 'add', 'guest')) ?? []
    await succeed('auth', 'enable', '--yes')
    const url = `${server.url}/cairn/v1/dns/explain?name=db.corp.example`
    const text = await (
      await sendRequest(url, { headers: { authorization: `Bearer ${key}` } })
    ).text()
    expect(text).toContain('NXDOMAIN')
    expect(text).not.toContain('namespace_networks')
  },
)
