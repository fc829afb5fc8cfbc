import { afterEach, beforeEach, expect, test } from 'vitest'
import { callRoute } from '../../../../src/app/remote/api-client.ts'
import { describePlainClients } from '../../../../src/app/cli/auth/auth-mode.ts'
import { runAccessCommand } from '../../../../src/app/cli/auth/commands.ts'
import { ACCESS_COMMAND_NAMES, parseAccessCommand } from '../../../../src/app/cli/auth/usage.ts'
import { runHost } from '../../../../src/app/cli/host/commands.ts'
import type { HostArgs } from '../../../../src/app/cli/host/usage.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

let fixture: HttpFixture
let url = ''
beforeEach(async () => {
  fixture = new HttpFixture()
  const { origin, host } = new URL(await fixture.server.listen({ host: '127.0.0.1', port: 0 }))
  url = origin.replace(host, `operator:${fixture.member.logins.operatorKey}@${host}`)
})
afterEach(() => fixture[Symbol.asyncDispose]())

let notes = ''

const QUIET = {
  local: { settings: { server: { dataDir: '/none' } } },
  zone: 'nacos.',
  writeStderr: (text: string) => void (notes += text),
  waitForSignal: async () => true as const,
}

/** Runs a command and returns its output, followed by the exit code if it is not 0. */
async function cairn(line: string, flags: Readonly<Record<string, string>> = {}): Promise<string> {
  const [name, ...args] = line.split(' ')
  const command = ACCESS_COMMAND_NAMES.find((candidate) => candidate === name)
  if (command === undefined) throw new Error(`no command ${name}`)
  const parsed = parseAccessCommand(command, args, new Map(Object.entries(flags)))
  if (typeof parsed === 'string') return parsed
  let printed = ''
  const write = (text: string): string => (printed += text)
  const code = await runAccessCommand(parsed, { ...QUIET, url, write })
  return code === 0 ? printed : `${printed}exit ${code}`
}

const GENERATE = { generate: 'true' }
const JSON_ONLY = { output: 'json' }

const LOCKED = 'No administrator exists yet. Create one: cairn user add NAME --admin\n'

/** Registers an instance as a client, anonymously by default, and returns the HTTP status. */
async function register(namespaceId: string, credentials = {}): Promise<number> {
  const form = { serviceName: 'orders', ip: '10.0.0.7', port: '80', namespaceId, ...credentials }
  const query = new URLSearchParams(form).toString()
  const target = `${new URL(url).origin}/nacos/v1/ns/instance?${query}`
  return (await fetch(target, { method: 'POST', headers: { 'user-agent': 'old-app' } })).status
}

test("an application's access follows its roles and ends when its password changes", async () => {
  const printed = await cairn('user add shop', { ...GENERATE, role: 'client@prod' })
  const password = /^password of shop: ([\w-]{20})\n$/.exec(printed)?.[1] ?? ''
  await cairn('auth enable')
  const shop = { username: 'shop', password }
  expect(await register('prod', shop)).toBe(200)
  expect(await register('dev', shop)).toBe(403)
  expect(await cairn('role grant shop writer@dev')).toBe('')
  expect(await register('dev', shop)).toBe(200)
  expect(await cairn('role revoke shop writer@dev')).toBe('')
  expect(await register('dev', shop)).toBe(403)
  await cairn('user set shop', { ...GENERATE, password: 'true' })
  expect(await register('prod', shop)).toBe(403)
})

test('a key is printed once, and works until it is removed', async () => {
  await cairn('user add shop', { 'without-password': 'true', role: 'client@prod' })
  const key = (await cairn('key add shop', { days: '30', note: 'CI' })).trim()
  await cairn('auth enable')
  const shop = { username: 'shop', password: key }
  expect(await register('prod', shop)).toBe(200)
  const output = await cairn('user show shop', JSON_ONLY)
  expect(output).not.toContain(key.slice(-20))
  const { keys } = JSON.parse(output) as { readonly keys: readonly { readonly id: string }[] }
  expect(keys).toEqual([{ id: key.split('_')[1], note: 'CI', ends: expect.stringMatching(/^20/) }])
  await cairn(`key delete ${keys[0]?.id}`)
  expect(await register('prod', shop)).toBe(403)
  // A wrong id must be reported, or a leaked key would seem to be revoked.
  await expect(cairn('key delete other')).rejects.toThrow('key other does not exist')
  await expect(cairn('key add shop', { days: '0' })).rejects.toThrow(
    'days must be between 1 and 36500',
  )
})

test('host show causes no denial for a user who may not read records', async () => {
  await cairn('user add shop', { 'without-password': 'true', role: 'client@public' })
  const key = (await cairn('key add shop')).trim()
  await cairn('auth enable')
  const args: HostArgs = {
    verb: 'show',
    positionals: ['web01.lan'],
    flags: new Map(),
    output: 'table',
    mayAsk: false,
  }
  const context = { ...QUIET, url: url.replace(/operator:[^@]+/, `shop:${key}`), write: String }
  await expect(runHost(args, context)).rejects.toThrow('does not exist')
  expect(await cairn('auth status')).not.toContain('denied')
})

test('roles are lists of permissions', async () => {
  await cairn('user add ci', { 'without-password': 'true' })
  await cairn('role allow deploy prod:*:config/* rw')
  await cairn('role grant ci deploy')
  expect(await cairn('role list')).toBe(
    'ROLE    USERS  PERMISSIONS\ndeploy  ci     prod:*:config/* rw\n',
  )
  await cairn('role disallow deploy prod:*:config/* rw')
  await expect(cairn('role disallow deploy prod:*:config/* rw')).rejects.toThrow(
    'does not have permission',
  )
  await expect(cairn('role allow deploy prod rw')).rejects.toThrow('NAMESPACE:GROUP')
  await expect(cairn('role revoke ci deploi')).rejects.toThrow('user ci does not have role deploi')
  await expect(cairn('role revoke cj deploy')).rejects.toThrow('user cj does not exist')
  await expect(cairn('role grant ci reader@*')).rejects.toThrow(
    'create a role with a permission on *:*:*',
  )
  await expect(cairn('role allow admin prod:*:* rw')).rejects.toThrow('is reserved')
  expect(await cairn('role gramt ci deploy')).toContain('did you mean grant')
})

test('authentication can be required one namespace at a time', async () => {
  await register('prod')
  await register('dev')
  expect(await cairn('auth')).toMatch(
    /^Authentication is disabled: (?:.*\n){2}127\.0\.0\.1 +old-app +anonymous +dev /,
  )
  expect(await cairn('auth enable prod')).toContain('Any ephemeral instances that they registered')
  expect(await register('prod')).toBe(200)
  const yes = { yes: 'true' }
  expect(await cairn('auth enable prod', yes)).toContain(
    'enabled in prod and for server administration',
  )
  expect([await register('prod'), await register('dev'), await register('new')]).toEqual([
    403, 200, 200,
  ])
  expect(await cairn('auth enable dev', yes)).toContain('enabled in prod dev')
  expect(await cairn('auth disable prod')).toContain('enabled in dev')
  expect([await register('prod'), await register('dev')]).toEqual([200, 403])
  expect(await cairn('auth enable', yes)).toBe(
    'Authentication is enabled.\nNo administrator exists yet. Create one: cairn user add NAME --admin\n',
  )
  expect([await register('prod'), await register('new')]).toEqual([403, 403])
  expect(await cairn('auth disable prod')).toContain('writer@prod')
  expect([await register('prod'), await register('dev')]).toEqual([200, 403])
  await cairn('auth enable prod', yes)
  expect(await register('prod')).toBe(403)
  await cairn('auth enable dev', yes)
  await cairn('auth disable')
  expect(await register('prod')).toBe(200)
  expect(await cairn('auth enable prod', yes)).toContain(
    'enabled in prod and for server administration',
  )
  await cairn('auth enable', yes)
  expect(await cairn('role list')).toBe('ROLE     USERS      PERMISSIONS\nmetrics  anonymous\n')
})

test('denied clients are listed with the reason', async () => {
  await register('prod')
  await cairn('user add shop', { ...GENERATE, role: 'client@dev' })
  const key = (await cairn('key add shop')).trim()
  await cairn('auth enable', { yes: 'true' })
  expect(await cairn('auth')).not.toContain('Refused')
  await register('prod')
  await register('prod', { username: 'shop', password: key })
  const [, refused = ''] = (await cairn('auth')).split(
    '\nRequests denied in the last 10 minutes, newest first:\n',
  )
  const output = refused.split('\n').map((line) => line.split(/  +/).toSpliced(5, 1).join(', '))
  expect(output).toEqual([
    'ADDRESS, CLIENT, USER, NAMESPACE, OPERATION, REASON, RESOURCE',
    '127.0.0.1, old-app, shop, prod, writes, permission denied, prod:DEFAULT_GROUP:naming/orders',
    '127.0.0.1, old-app, anonymous, prod, writes, no credentials, prod:DEFAULT_GROUP:naming/orders',
    '',
  ])
})

test('a mistyped namespace is neither closed nor opened', async () => {
  await register('prod')
  const yes = { yes: 'true' }
  const error = 'namespace prd does not exist, did you mean prod?'
  await expect(cairn('auth enable prd', yes)).rejects.toThrow(error)
  await cairn('auth enable prod', yes)
  await expect(cairn('auth disable prd')).rejects.toThrow(error)
  expect(await cairn('auth disable prod')).toBe(
    'Authentication is enabled only for server administration. To disable it: cairn auth disable\n' +
      LOCKED,
  )
  expect(await cairn('role list')).toMatch(/^still-open +anonymous +\*:\*:\* rw$/m)
})

test('granting a role without permissions prints a warning', async () => {
  await register('prod')
  notes = ''
  await cairn('user add ann', { ...GENERATE, role: 'writer@prod' })
  await cairn('role grant ann metrics')
  await cairn('role grant ann metrics')
  expect(notes).toBe(
    'added user ann\ngranted role metrics to ann\nann already has role metrics; nothing changed\n',
  )
  notes = ''
  await cairn('user add bob', { ...GENERATE, role: 'reader' })
  await cairn('role grant ann writer@prd')
  expect(notes).toBe(
    "warning: the role reader has no permissions. To add one: cairn role allow reader 'NAMESPACE:*:*' r\n" +
      'added user bob\nwarning: namespace prd does not exist, did you mean prod?\n' +
      'granted role writer@prd to ann\n',
  )
})

test('granting a mistyped role suggests the intended one', async () => {
  await cairn('user add shop', { 'without-password': 'true' })
  notes = ''
  await cairn('role grant shop raeder@prod')
  expect(notes).toBe(
    'warning: the role raeder@prod has no permissions, did you mean reader@prod?\n' +
      'granted role raeder@prod to shop\n',
  )
})

test('a denial names the namespaces of the key, or the permission for records', async () => {
  await cairn('user add ann', { 'without-password': 'true' })
  await cairn('role grant ann client@dev')
  const key = (await cairn('key add ann')).trim()
  await cairn('auth enable')
  await register('dev', { accessToken: key })
  await register('dev', { accessToken: key })
  const withKey = `http://:${key}@${new URL(url).host}`
  const drain = { namespaceId: 'public', serviceName: 'web', ip: '10.0.0.1', port: 80 }
  await expect(callRoute(withKey, 'POST /instance/drain', drain)).rejects.toThrow(
    'in namespace public. The key may write in dev,',
  )
  const record = { name: 'a.corp.example', type: 'A', values: '["10.0.0.1"]' }
  await expect(callRoute(withKey, 'POST /record', record)).rejects.toThrow("'record/*.DOMAIN' rw")
})

test('errors for a key without permission include advice', async () => {
  await cairn('user add ann', { 'without-password': 'true' })
  const key = (await cairn('key add ann')).trim()
  await cairn('auth enable')
  const { origin, host } = new URL(url)
  url = origin.replace(host, `:${key}@${host}`)
  await expect(cairn('user list')).rejects.toThrow(
    'permission denied for user ann. An administrator can grant a role: cairn role grant ann ROLE',
  )
  await expect(cairn('user set ann', { ...GENERATE, password: 'true' })).rejects.toThrow(
    'without entering the current one',
  )
  url = origin.replace(host, `:a-password@${host}`)
  await expect(cairn('user list')).rejects.toThrow('the API key in CAIRN_KEY is invalid')
})

test('closing a namespace reports roles that still allow anonymous access', async () => {
  await register('prod')
  await cairn('role allow team prod:*:* r')
  await cairn('role grant anonymous team')
  const closed =
    'Authentication is enabled in prod and for server administration, ' +
    'and disabled in all other namespaces.\n'
  const gap =
    'The role team still allows anonymous access to prod. To remove it: cairn role revoke anonymous team\n'
  expect(await cairn('auth enable prod', { yes: 'true' })).toBe(closed + gap + LOCKED)
  expect(await cairn('auth')).toContain(gap)
  await cairn('role revoke anonymous team')
  expect(await cairn('auth')).toContain(closed + LOCKED)
})

test('administrators have all permissions, and the last one cannot be removed', async () => {
  await cairn('user add ops', { ...GENERATE, admin: 'true' })
  await cairn('user add ann', GENERATE)
  // While the server was open, anyone could have created an administrator.
  expect(await cairn('auth enable')).toContain('\nAdministrators: ops. Until now anyone')
  await expect(cairn('user delete ops')).rejects.toThrow('ops is the last administrator')
  await cairn('user add ghost', { 'without-password': 'true', admin: 'true' })
  await expect(cairn('user delete ops')).rejects.toThrow(
    'ops is the last administrator who can log in',
  )
  await cairn('role grant ann admin')
  expect(await cairn('user delete ops')).toBe('deleted the user ops\n')
  expect(await cairn('user list')).toMatch(/ann +admin +yes +0/)
  await expect(cairn('user show ops')).rejects.toThrow('user ops does not exist')
  await expect(cairn('user add ann', GENERATE)).rejects.toThrow('user ann already exists')
})

test('closing a server anonymously explains that the command now needs a login', async () => {
  const own = url
  url = new URL(url).origin
  const closed = 'Authentication is enabled. Further commands need an API key in CAIRN_KEY'
  const nobody = 'No administrator exists yet. Run this as root on the server'
  const printed = await cairn('auth enable')
  expect(printed).toContain(closed)
  expect(printed).toContain(nobody)
  url = own
  await cairn('user add ops', { ...GENERATE, admin: 'true' })
  await cairn('auth disable')
  url = new URL(url).origin
  expect(await cairn('auth enable')).toMatch(
    /^Authentication is enabled\. .*\nAdministrators: ops\. .*\n$/,
  )
})

test('access changes are listed with their author, newest first', async () => {
  await cairn('user add ops', { 'without-password': 'true', admin: 'true' })
  const key = (await cairn('key add ops')).trim()
  await cairn('auth enable')
  const { origin } = new URL(url)
  const headers = { authorization: `Bearer ${key}` }
  const send = (path: string, method: string) => fetch(`${origin}/${path}`, { method, headers })
  await send('nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=dev', 'POST')
  await send('nacos/v1/ns/operator/switches?entry=lightBeatEnabled&value=false', 'PUT')
  const { changes } = JSON.parse(await (await send('cairn/v1/access/changes', 'GET')).text()) as {
    readonly changes: readonly Record<string, string>[]
  }
  const output = changes.map(({ account, address, what, subject }) =>
    [account, address, what, subject].join(' '),
  )
  expect(output).toEqual([
    'ops 127.0.0.1 switch_set lightBeatEnabled=false',
    'ops 127.0.0.1 namespace_created dev',
    'operator key 127.0.0.1 closed all',
    `operator key 127.0.0.1 key_added ops ${key.split('_')[1]}`,
    'operator key 127.0.0.1 account_created ops admin',
  ])
  const table = await cairn('auth log', { limit: '2' })
  expect(table.trim().split('\n')).toHaveLength(3)
  expect(table).toContain('namespace created')
  expect(await cairn('auth log')).toMatch(/authentication enabled +all/)
  expect(await cairn('auth log', JSON_ONLY)).toContain('"what": "closed"')
  expect((await fetch(`${origin}/cairn/v1/access/changes`)).status).toBe(403)
})

test('revoke-tokens keeps its sentence out of JSON output', async () => {
  expect(await cairn('auth revoke-tokens')).toContain('All login tokens are revoked')
  expect(await cairn('auth revoke-tokens', JSON_ONLY)).toBe('')
})

test('the list of clients without TLS has hourly logins, and names members that gave none', () => {
  const withoutTls = [
    { address: '10.0.0.1', last: '2026-01-01T00:59:00Z' },
    { address: '10.0.0.2', last: '2026-01-01T00:05:00Z' },
  ]
  const text = describePlainClients({
    now: '2026-01-01T01:00:00Z',
    withoutTls,
    silentOnTls: ['c'],
  } as never)
  expect(text).toMatch(/would refuse.*10\.0\.0\.1.*Earlier.*10\.0\.0\.2.*lack TLS: c\n$/s)
  expect(describePlainClients({} as never)).toBe('')
})

test('the commands that list or end a credential name its clients', async () => {
  const printed = await cairn('user add shop', { ...GENERATE, role: 'client@prod' })
  const key = (await cairn('key add shop')).trim()
  await cairn('auth enable')
  for (const password of [key, printed.trim().split(' ').at(-1)])
    await register('prod', { username: 'shop', password })
  expect(await cairn('key list')).toContain('127.0.0.1')
  notes = ''
  await cairn(`key delete ${key}`)
  await cairn('user set shop', GENERATE)
  expect(notes).toMatch(/127\.0\.0\.1 \(old-app\) last used the key.*used the old password/s)
})
