import { writeFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi, onTestFinished } from 'vitest'
import { parseCommandLine } from '../../../src/app/cli/argv.ts'
import { COMMAND_SPECS } from '../../../src/app/cli/command-table.ts'
import type { CommandContext } from '../../../src/app/cli/command-types.ts'
import { describeCommandFailure } from '../../../src/app/cli/exit-codes.ts'
import { callRoute, callNacosApi } from '../../../src/app/remote/api-client.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { runCairn, eventually, TestServer, type CairnRunResult } from '../../support/server.ts'
import { checkName, probeName } from '../../../src/app/cli/doctor/direct-checks.ts'

let server: TestServer
/** The server's URL with the key of an administrator, of a reader, and without a key. */
let admin = ''
let reader = ''
let stranger = ''

/** Runs a command in this process. `@/` stands for the server's directory. */
async function run(line: string, context: Partial<CommandContext> = {}): Promise<CairnRunResult> {
  const { command, args, options, errors } = parseCommandLine(
    line.replace('@/', `${server.folder}/`).split(' '),
    [],
  )
  const job = errors[0] ?? COMMAND_SPECS.get(command)?.parse(args, options, {})
  if (typeof job !== 'function') throw new Error(`${line}: ${job}`)
  let stdout = ''
  let stderr = ''
  const code = await job({
    url: admin,
    zone: 'nacos.',
    local: { settings: { notify: [], server: { dataDir: server.folder } } },
    write: (text: string) => (stdout += text),
    writeStderr: (text: string) => (stderr += text),
    ...context,
  } as CommandContext).catch((error: unknown) => {
    stderr += describeCommandFailure(error).text
    return describeCommandFailure(error).exitCode
  })
  return { code, stdout, stderr }
}

/** Runs commands that must succeed, and returns all output of the last one. */
async function cairn(...lines: readonly string[]): Promise<string> {
  let output = ''
  for (const line of lines) {
    const { code, stdout, stderr } = await run(line)
    if (code !== 0) throw new Error(`${line}: ${stderr}`)
    output = stdout + stderr
  }
  return output
}

async function json(line: string): Promise<unknown> {
  const { code, stdout, stderr } = await run(`${line} -o json`)
  if (code !== 0) throw new Error(`${line}: ${stderr}`)
  return JSON.parse(stdout)
}

async function urlFor(name: string, role: string): Promise<string> {
  await cairn(`user add ${name} --without-password --role ${role}`)
  return server.url.replace('//', `//:${(await run(`key add ${name}`)).stdout.trim()}@`)
}

beforeAll(async () => {
  server = await TestServer.start({
    flags: ['--health.checks=false', '--dns.forward-zones=nacs=127.0.0.1:9'],
  })
  admin = stranger = server.url
  reader = await urlFor('viewer', 'reader@public')
  admin = await urlFor('boss', 'admin')
  writeFileSync(join(server.folder, 'a.txt'), 'a')
  await cairn('auth enable --yes', 'service add base', 'user add robot --without-password')
})
afterAll(() => server[Symbol.asyncDispose]())

/** `listed` is part of the object's row after `add`, and `shown` of `show` after `set`. */
const NOUNS = [
  {
    noun: 'service',
    name: 'web',
    add: 'add web ttl=1s',
    list: 'list',
    listed: { service: 'web' },
    set: 'set web ttl=5s protect_threshold=0.5',
    show: 'show web',
    shown: { metadata: { 'dns.ttl': '5s' }, protectThreshold: 0.5 },
  },
  {
    noun: 'instance',
    name: 'base :80',
    add: 'add base :80 --metadata a=1,b=2',
    list: 'list base',
    listed: { port: 80, isEphemeral: false },
    set: 'set base :80 --weight 3',
    show: 'list base',
    shown: [{ weight: 3, metadata: { a: '1', b: '2' } }],
  },
  {
    noun: 'config',
    name: 'a.txt',
    add: 'add a.txt @/a.txt --app shop',
    list: 'list',
    listed: { name: 'a.txt' },
    set: 'set a.txt --description hello',
    show: 'show a.txt',
    shown: { bytes: 1, app: 'shop', description: 'hello' },
  },
  {
    noun: 'namespace',
    name: 'dev',
    add: 'add dev --description kept',
    list: 'list',
    listed: { id: 'dev' },
    set: 'set dev --name Lab --alias lab',
    show: 'show dev',
    shown: { name: 'Lab', alias: 'lab', description: 'kept' },
  },
  {
    noun: 'user',
    name: 'ann',
    add: 'add ann --without-password',
    list: 'list',
    listed: { name: 'ann', password: false },
    set: 'set ann --generate',
    show: 'show ann',
    shown: { password: true },
  },
  {
    noun: 'role',
    name: 'ops',
    add: 'allow ops dev:*:* r',
    list: 'list',
    listed: { role: 'ops' },
    set: 'grant robot ops',
    show: 'show ops',
    shown: { users: ['robot'] },
  },
  {
    noun: 'record',
    name: 'nas.lan',
    add: 'add nas.lan 10.0.0.5',
    list: 'list',
    listed: { name: 'nas.lan.', value: '10.0.0.5' },
    set: 'set nas.lan 10.0.0.6 --ttl 5m',
    show: 'show nas.lan',
    shown: [{ value: '10.0.0.6', ttl: 300 }],
  },
]

const MISSING = { code: 4, stdout: '', stderr: expect.stringContaining('does not exist') }
const DENIED = { code: 77, stderr: expect.stringContaining('permission denied') }

test.each(NOUNS)('a $noun is added, listed, changed, shown and deleted', async (row) => {
  const { noun } = row
  const add = `${noun} ${row.add}`
  const list = `${noun} ${row.list}`
  const set = `${noun} ${row.set}`
  const show = `${noun} ${row.show}`
  const remove = `${noun} delete ${row.name}`
  expect(await run(add, { url: reader })).toMatchObject(DENIED)
  expect(await json(add)).toHaveLength(1)
  expect((await run(add)).stderr).toContain('already')
  expect(await json(list)).toContainEqual(expect.objectContaining(row.listed))
  for (const line of [set, remove]) expect(await run(line, { url: reader })).toMatchObject(DENIED)
  expect(await run(show, { url: stranger })).toMatchObject({ code: 77, stdout: '' })
  expect(await json(set)).toHaveLength(1)
  expect(await run(remove, { ask: async () => '' })).toMatchObject({ code: 1, stdout: '' })
  expect(await json(show)).toMatchObject(row.shown)
  expect(await json(remove)).toMatchObject([{ changed: true }])
  expect(await run(remove)).toEqual(MISSING)
})

// The server delays each denial by up to a second.
test.concurrent.each([
  'service show none',
  'service set none ttl=1s',
  'service add web -n none',
  'service list -n none',
  'instance list none',
  'instance set base :1 --weight 2',
  'instance drain base :1',
  'instance undrain base :1',
  'instance add base :1 -n none',
  'host show none',
  'host drain none',
  'host undrain none',
  'config show none',
  'config get none',
  'config set none --app x',
  'namespace show none',
  'namespace set none --name x',
  'user show none',
  'user set none --generate',
  'role show none',
  'record show none',
  'zone show none',
  'zone set none --serial 1',
  'zone delete none',
  'key list none',
  'key add none',
  'key delete none',
  'webhook test none',
])('%s fails for a missing object, and without credentials', async (line) => {
  expect(await run(`${line} -o json`)).toEqual(MISSING)
  expect(await run(line, { url: stranger })).toMatchObject({ code: 77, stdout: '' })
})

test.concurrent.each(['service', 'host', 'config', 'namespace', 'user', 'role', 'key', 'webhook'])(
  '%s list needs credentials',
  async (noun) => {
    expect(await json(`${noun} list`)).toBeInstanceOf(Array)
    // `namespace list` prints the namespaces that the caller may read, even if there is none.
    const result = noun === 'namespace' ? { code: 0, stdout: '' } : { code: 77, stdout: '' }
    expect(await run(`${noun} list`, { url: stranger })).toMatchObject(result)
  },
)

test('a key is added, listed and deleted', async () => {
  const [{ key }] = (await json('key add robot --note ci')) as [{ key: string }]
  expect(await json('key list robot')).toMatchObject([{ id: key.split('_')[1], note: 'ci' }])
  expect(await json(`key delete ${key}`)).toMatchObject([{ changed: true }])
  expect(await json('key list robot')).toEqual([])
})

test('instance set keeps a standby, and register says what it replaces', async () => {
  const instances = '["127.0.0.2:80", { address = "127.0.0.3:80", standby = true }]'
  writeFileSync(
    join(server.folder, 'shop.toml'),
    `[service.shop]\nttl = "1s"\ncheck = { type = "none" }\ninstances = ${instances}`,
  )
  const undo = 'the next cairn apply will undo this change'
  expect(
    await cairn('apply @/shop.toml --owner git', 'instance set shop 127.0.0.3:80 --weight 3'),
  ).toBe(
    `set weight to 3 (was 1)\nwarning: the service file of git declares the instance; ${undo}\n`,
  )
  expect(await cairn('instance list shop')).toMatch(/127.0.0.3:80 .* 0% .*standby/)
  expect(await cairn('instance set shop 127.0.0.3:80 --enabled true')).toContain(
    'warning: if the service file of git sets enabled for the instance',
  )
  expect(await cairn('register shop 127.0.0.3:80 --persistent')).toContain('removed standby')
  for (const key of ['ttl=2s', 'check=tcp'])
    expect(await cairn(`service set shop ${key}`)).toContain(undo)
  expect(await cairn('service set shop answers=all')).not.toContain(undo)
  expect(await cairn('register new :80 --persistent -n typo')).toContain(
    'created the namespace typo\ncreated the service new\n',
  )
})

test('a change that empties a name asks first, and --yes accepts no risk', async () => {
  await cairn(
    'service add pay names.pay-v2=v=2',
    'instance add pay 127.0.1.1:80',
    'instance add pay 127.0.1.2:80 --metadata v=2',
  )
  // A drain may empty an extra name that nobody looks up.
  using dns = new DnsClient(server.dns)
  await eventually(async () => expect(await dns.addresses('pay-v2.nacos')).toEqual(['127.0.1.2']))
  const refusing = { ask: async () => 'n' }
  const warning = 'warning: pay-v2.nacos would have no healthy instance\n'
  for (const line of [
    'instance drain pay 127.0.1.2:80',
    'instance delete pay 127.0.1.2:80',
    'instance set pay 127.0.1.2:80 --weight 0',
    'instance set pay 127.0.1.2:80 --metadata v=3',
    'service set pay names.pay-v2=v=3',
    'host drain 127.0.1.2',
  ]) {
    expect(await run(line, refusing)).toEqual({
      code: 1,
      stdout: '',
      stderr: `${warning}cairn: cancelled; nothing changed\n`,
    })
  }
  expect(await run('service delete pay-v2.nacos')).toMatchObject({ code: 1, stdout: '' })
  expect(await run('instance drain pay 127.0.1.2:80 -y', refusing)).toMatchObject({ code: 3 })
  expect(await run('instance drain pay 127.0.1.2:80', { ask: async () => 'y' })).toMatchObject({
    code: 0,
    stderr: warning,
  })
  expect(await run('instance drain pay 127.0.1.1:80 --accept pay.nacos', refusing)).toMatchObject({
    code: 0,
    stderr: warning.replace('-v2', ''),
  })
})

test('ending the drain of one instance on a drained host says what else is needed', async () => {
  const undrain = 'instance undrain mail 127.0.3.1:25'
  await cairn('instance add mail 127.0.3.1:25', 'host drain 127.0.3.1')
  expect(await cairn('history mail')).toMatch(/:25 +drained /)
  expect(await cairn('history mail -o yaml')).toContain('draining')
  expect(await cairn('why mail')).toMatch(/drained: .* cairn host undrain/)
  expect(await cairn('why mail')).not.toContain('overridden')
  await cairn('instance set mail 127.0.3.1:25 --metadata a=b')
  expect(await cairn('why mail')).toContain(': metadata {"a":"b"} instead of {"a":null})')
  expect(await cairn(undrain)).toContain('with its host; run: cairn host undrain 127.0.3.1')
  await cairn('host undrain 127.0.3.1', 'instance set mail 127.0.3.1:25 --enabled false')
  expect(await cairn(undrain)).toContain('--enabled true')
  expect(await cairn('instance set mail 127.0.3.1:25 --enabled true', undrain)).not.toContain(
    'disabled',
  )
})

test('a host drain outlasts a restart, and its end leaves other drains', async () => {
  const app = { serviceName: 'app', ip: '127.0.2.1', port: '80' }
  const restart = async (): Promise<void> => {
    for (const method of ['DELETE', 'POST'] as const)
      await callNacosApi(admin, method, 'client/ns/instance', app)
  }
  await restart()
  await cairn('instance add db 127.0.2.1:81', 'instance drain db 127.0.2.1:81')
  expect(await run('host drain 127.0.2.1', { url: reader })).toMatchObject(DENIED)
  expect(await json('host drain 127.0.2.1 --keep')).toMatchObject([{ changed: true }])
  expect(await json('host drain 127.0.2.1 --keep')).toMatchObject([{ changed: false }])
  await restart()
  expect(await json('host list 127.0.2.')).toMatchObject([
    { status: 'drained', drained: 2, disabled: 0 },
  ])
  expect(await cairn('host undrain 127.0.2.1')).toContain('db 127.0.2.1:81 has a drain of its own')
  expect(await json('host show 127.0.2.1')).toMatchObject({
    instances: [{ state: 'well' }, { state: 'off' }],
  })
  expect(await json('service show app')).toMatchObject({ overrides: [], overridden: 0 })
  expect(await run('service delete app')).toMatchObject({ code: 1, stdout: '' })
})

test.each([
  'grant robot admin',
  'revoke robot admin',
  'grant anonymous reader@x',
  'allow auditor z:*:* r',
])('role %s reports a change only once', async (line) => {
  expect(await json(`role ${line}`)).toMatchObject([{ changed: true }])
  expect(await json(`role ${line}`)).toMatchObject([{ changed: false }])
})

test.each(['key add NAME', 'user set NAME --generate'])(
  '%s warns only for anonymous',
  async (line) => {
    expect(await cairn(line.replace('NAME', 'anonymous'))).toContain(
      'warning: anonymous represents',
    )
    expect(await cairn(line.replace('NAME', 'viewer'))).not.toContain('warning')
  },
)

test('completion offers names, except those that a shell would interpret', async () => {
  await cairn(
    'namespace add n1 --name First',
    'service add p:a -n First',
    'service add p;b -n n1',
    'config add c1 @/a.txt -n First',
  )
  expect(await cairn('completion names SERVICE p -n First')).toBe('p:a\n')
  expect(await cairn('completion names DATAID c -n n1')).toBe('c1\n')
  expect(await cairn('completion names NAMESPACE n')).toBe('n1\n')
  expect(await json('service list -n First --status stopped')).toHaveLength(2)
  expect(await json('service list -n First --status ok,down')).toEqual([])
})

test('history --follow prints each change once', async () => {
  const stop = Promise.withResolvers<true>()
  const started = Promise.withResolvers<void>()
  let printed = ''
  const write = (text: string): void => {
    printed += text
    started.resolve()
  }
  await cairn('instance add feed :81')
  const following = run('history feed -f', { write, waitForSignal: () => stop.promise })
  await started.promise
  await cairn('instance add feed :82')
  await eventually(() => expect(printed).toContain(':82'))
  stop.resolve(true)
  expect(await following).toMatchObject({ code: 0 })
  expect(printed.match(/:8\d(?= +joined)/g)).toEqual([':81', ':82'])
})

test('a failed forward names its upstream server and is not taken for a typo', async () => {
  expect((await run('why a.nacs')).stdout).toContain('SERVFAIL, forwarded to 127.0.0.1:9')
  expect(await callRoute(admin, 'GET /dns/explain', { name: 'a.nacs' })).not.toHaveProperty(
    'suggestion',
  )
  const probe = await probeName({ host: '127.0.0.1', port: server.dns }, 'a.nacs')
  expect(checkName(probe, 'nacos', []).advice).toBe('For the cause, run: cairn why a.nacs')
  expect(await server.logged('dns_forward_failed')).toMatchObject({ upstreams: '127.0.0.1:9' })
})

test('an added instance is pending if a check will run on it', async () => {
  await using checking = await TestServer.start({
    flags: ['--health.checks=true', '--health.check-networks=127.0.9.2/32'],
  })
  const send = (line: string): Promise<CairnRunResult> => run(line, { url: checking.url })
  await send('service add fresh check=tcp')
  const added = await send('instance add fresh 127.0.9.2:7')
  expect([added.code, added.stderr.includes('pending')]).toEqual([0, true])
  for (const ip of ['127.0.9.2', '127.0.9.3']) {
    const form = { serviceName: 'fresh', ip, port: 9, pendingIfChecked: true }
    await callRoute(checking.url, 'PUT /instance', form)
  }
  const { stdout } = await send('instance list --unhealthy')
  expect(stdout).toMatch(/fresh +127.0.9.2:9 +pending/)
  expect(stdout).not.toContain('127.0.9.3')
})

test('apply names what stays, keeps a drain, and refuses a negation', async () => {
  const file = '[service.left]\ncheck = { type = "none" }\ninstances = ["127.0.8.1:80"]\n'
  writeFileSync(join(server.folder, 'left.toml'), file)
  const apply = 'apply @/left.toml'
  await cairn(apply, 'instance add left 127.0.8.2:80', 'instance drain left 127.0.8.1:80 --nacos')
  expect(await cairn(apply)).toContain('cairn instance delete left 127.0.8.2:80\nno changes')
  expect(await cairn('instance list left')).toMatch(/8.1:80 +drained/)
  expect(await cairn('instance undrain left 127.0.8.1:80', 'instance list left')).toMatch(
    /8.1:80 +healthy/,
  )
  writeFileSync(join(server.folder, 'left.toml'), `${file}route = "v!=2"`)
  expect(await run(apply)).toMatchObject({ code: 78 })
  expect((await run('service set left route=v!=2')).stderr).toContain('no operator !=')
  await cairn('instance set left 127.0.8.2:80 --metadata v!=2', apply)
  await eventually(async () => expect(await cairn('history left --since 1h')).toContain('joined'))
  expect(await json('history left --since 2999-01-01T00:00Z')).toMatchObject({ changes: [] })
})

test('a change of a config names its gray releases, and only --gray stops them', async () => {
  writeFileSync(join(server.folder, 'g'), 'a: 1\n')
  await cairn('config set g.yml @/g', 'config gray start g.yml @/g --tag blue')
  expect(await json('config show g.yml')).toMatchObject({ type: 'yaml' })
  for (const line of ['set g.yml @/g', 'rollback g.yml 1', 'delete g.yml'])
    expect(await cairn(`config ${line}`)).toContain('cairn config gray stop g.yml --tag blue')
  expect(await cairn('config delete g.yml --gray')).toBe('stopped the gray release tag:blue\n')
})

test('config edit keeps the draft if the config has changed meanwhile', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  writeFileSync(join(server.folder, 'e'), 'a: 1\n')
  vi.stubEnv('TMPDIR', server.folder).stubEnv('VISUAL', 'echo "b: 2" >>')
  expect(await cairn('config set e.yml @/e', 'config edit e.yml', 'config get e.yml')).toBe(
    'a: 1\nb: 2\n',
  )
  expect((await run('config diff e.yml @/e')).stdout).toContain('@@ -1,2 +1,1 @@\n a: 1\n-b: 2\n')
  vi.stubEnv('VISUAL', 'echo "c: [" >>')
  const ask = (): Promise<string> => cairn('config set e.yml @/e').then(() => 'y')
  const { code, stderr } = await run('config edit e.yml', { ask })
  expect([code, await cairn('config get e.yml')]).toEqual([1, 'a: 1\n'])
  expect(readFileSync(/draft is in (.+)/.exec(stderr)?.[1] ?? '', 'utf8')).toContain('c: [')
})

test("the ID of a namespace with only configs wins over another namespace's name", async () => {
  await cairn('namespace add 51ab --name live')
  for (const id of ['live', '51ab'])
    await callNacosApi(admin, 'POST', 'admin/cs/config', {
      namespaceId: id,
      groupName: 'DEFAULT_GROUP',
      dataId: 'n',
      content: id,
    })
  expect((await run('config get n -n live')).stdout).toBe('live')
})

test('enabling a drained instance says how to end the drain', async () => {
  await cairn('instance add parked 127.0.8.1:80', 'host drain 127.0.8.1')
  const { stderr } = await run('instance set parked 127.0.8.1:80 --enabled true')
  expect(stderr).toContain('still drained; to end that: cairn host undrain 127.0.8.1\n')
})

test('every command finds a namespace by its name, unless that is an ID', async () => {
  writeFileSync(join(server.folder, 'n'), 'named')
  await cairn('namespace add 7f3a --name stage', 'config set n @/n -n stage')
  await cairn('register pay 127.0.0.1:1 --persistent -n stage')
  expect(await cairn('instance list pay -n 7f3a')).toContain('127.0.0.1')
  const context = { waitForSignal: () => new Promise<true>(() => undefined) }
  await run(`config watch n -n stage --once --to @/watched`, context)
  expect(readFileSync(join(server.folder, 'watched'), 'utf8')).toBe('named')
  const form = { namespaceId: 'stage', groupName: 'G', dataId: 'other', content: 'x' }
  await callNacosApi(admin, 'POST', 'admin/cs/config', form)
  const warning = 'the one named stage has the ID 7f3a'
  expect(await cairn('config get other --group G -n stage')).toContain(warning)
  await runCairn(['backup', 'b', `--http.port=${new URL(admin).port}`], { folder: server.folder })
  const backup = `--from-backup ${server.folder}/b`
  expect(await cairn(`config export @/z.zip other -n stage ${backup}`)).toContain(warning)
})

test('config diff compares two versions, and reports line ends once', async () => {
  for (const content of ['a\r\nb\r\n', 'a\nc\n']) {
    writeFileSync(join(server.folder, 'v'), content)
    await cairn('config set versions @/v')
  }
  expect(await run('config diff versions 1 2')).toEqual({
    code: 1,
    stdout: '--- version 1\n+++ version 2\n@@ -1,2 +1,2 @@\n a\n-b\n+c\n',
    stderr: 'the line ends change from CRLF to LF\n',
  })
})

test('instance undrain --wait waits for an instance that is not registered', async () => {
  await cairn('instance add away 127.0.8.4:80')
  const { code, stderr } = await run('instance undrain away 127.0.8.5:80 --wait --timeout 1s')
  expect([code, stderr]).toEqual([1, expect.stringContaining('127.0.8.5:80 is not registered')])
})

test.each(['127.0.1,3:80', '127.0.1.3:80:80'])('instance add refuses %s', async (address) => {
  await expect(run(`instance add typo ${address}`)).rejects.toThrow('is not ADDRESS:PORT')
})

test('service set takes --check', async () => {
  await cairn('service add flagged', 'service set flagged --check http:/ready')
  expect(await cairn('service show flagged')).toContain('/ready')
})
