/**
 * Plants a secret in each field that may hold one, and calls every route, gRPC request and command
 * as each built-in role. No secret may appear in their output, in a push, in the log or in a
 * webhook's message. The history is searched through its routes and commands.
 *
 * The routes come from the server's OpenAPI document, so a new one is covered at once. A new
 * command fails the test until it has a line in `COMMAND_LINES`, or a reason in `NOT_RUN`.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { COMMAND_NAMES, verbsOf } from '../../../src/app/cli/command-table.ts'
import { readHostFacts } from '../../../src/app/host-facts.ts'
import { listSettings } from '../../../src/app/settings/list.ts'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { host, REQUESTS } from '../../adapters/grpc/requests.ts'
import { runBesideOthers } from '../../support/in-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

const TIMEOUT_MS = 300_000
/** The administrator comes last, because only its requests can change the other users. */
const ROLES = ['metrics', 'reader@public', 'client@public', 'writer@public', 'admin']

const EVENTS = '/cairn/v1/events'
const SERVICES = ['web', 'legacy', 'mysql', 'postgres', 'redis']

/** The secrets by their fields. Those that the server generates are added during the setup. */
const secrets = new Map([
  ...[
    'authorization',
    'cookie',
    'cluster-authorization',
    'nacos-cookie',
    'mysql',
    'postgres',
    'redis',
    'user',
    'bridge',
    'oidc',
    'notify-url',
    'notify-secret',
    'notify-proxy',
    'webhook-url',
    'webhook-secret',
  ].map((field) => [field, `planted-${field}-7Qx`] as const),
  ['dns.cookie_secret', '5ec2e7'.repeat(5) + 'ab'],
  ['dns.tsig_keys', btoa('planted-in-the-settings-of-tsig!')],
  ['dns.tsig_keys_file', btoa('planted-in-the-file-of-tsig-keys')],
])
/** Roles that read configs may see this one, but the log and the webhooks may not. */
const CONFIG_SECRET = 'planted-config-7Qx'

/**
 * Reading commands come first, and deletions last. `ADDRESS` is that of the instance, and `OUT` is
 * a new file.
 */
const COMMAND_LINES = `
  status; health; settings; version; help; completion bash; completion zsh
  completion names SERVICE; server --check-config
  why web; callers web; history; history web; export; primary postgres
  service list; service show web; service show mysql; service show postgres; service show redis
  service show legacy; instance list web; host list; host show 127.0.0.1; host rules
  config list; config show app; config get app; config history app; config diff app plain.txt
  config export OUT; config gray show app; namespace list; namespace show public
  user list; user show victim; role list; role show admin; key list; auth status; auth log
  webhook list; webhook test api; webhook test file; bridge status; cluster status
  cluster owner web; record list; record export; record history; zone list; zone show corp.test
  zone key list; prometheus job; prometheus rules; cache flush
  apply changed.toml --dry-run; apply changed.toml; apply services.toml --owner git
  service set web check=http,authorization_file=other.token; service set web check=tcp
  service add extra check=http,cookie_file=other.token; instance add extra ADDRESS
  instance set web ADDRESS --weight 2; instance drain web ADDRESS; instance undrain web ADDRESS
  register extra ADDRESS --persistent; host drain 127.0.0.1; host undrain 127.0.0.1
  canary promote web; canary rollback web; canary finish web; reinstate postgres ADDRESS
  config add other plain.txt; config set other plain.txt; config rollback app 1
  config import configs.zip; namespace add extra; namespace set extra --alias more
  user add extra --without-password; user set extra --generate; key add extra
  role allow own public:*:* r
  role grant extra own; role revoke extra own; role disallow own public:*:* r; role delete own
  record add a.corp.test 10.0.0.1; record show a.corp.test; record set a.corp.test 10.0.0.2
  record move 10.0.0.2 10.0.0.3; record import plain.txt; record unlock; record delete a.corp.test
  zone key add corp.test extra; zone key set extra --types A; zone key delete extra
  config gray start app plain.txt --tag a; config gray promote app --tag a
  config gray stop app --tag a
  zone add extra.test; zone set extra.test --serial 2100010100; zone delete extra.test
  key delete 000000000000; user delete extra; namespace delete extra; config delete other
  instance delete web ADDRESS; service delete web
  auth revoke-tokens; auth disable; auth enable --yes`
  .split(/[;\n]/)
  .map((line) => line.trim())
  .filter((line) => line !== '')

const NOT_RUN: Readonly<Record<string, RegExp>> = {
  'holds or reads all secrets by design': /^(?:backup|restore)$/,
  'acts on a host or on another server': /^(?:cluster|deploy|doctor|import|tls|unit|bridge check)/,
  'runs until it is stopped, or needs an editor': /^(?:service watch|config watch|config edit)$/,
}

interface Operation {
  readonly parameters: readonly { readonly name: string }[]
  readonly requestBody?: {
    readonly content: Record<string, { readonly schema: { readonly properties?: object } }>
  }
}

/** Stands in for the instances, the webhooks' receivers, a remote Nacos and an OpenID provider. */
const peer = createServer((request, response) => {
  void readText(request).then(
    (body) => {
      const { url = '', headers } = request
      if (url.startsWith('/hook/')) notifications.push(JSON.stringify(headers) + body)
      if (url === '/health') checkHeaders.push(`${headers.authorization} ${headers.cookie}`)
      response.writeHead(/^\/(?:hook|health)/.test(url) ? 200 : 404).end()
    },
    () => undefined,
  )
})
const notifications: string[] = []
const checkHeaders: string[] = []
const keys = new Map<string, string>()
let server: TestServer
let port = 0

function secret(field: string): string {
  return secrets.get(field) ?? expect.unreachable(field)
}

/** Returns the fields whose secrets a text has. */
function findSecrets(text: string): readonly string[] {
  return [...secrets].filter(([, value]) => text.includes(value)).map(([field]) => field)
}

async function cairn(line: string, user = 'owner'): Promise<{ code: number | null; text: string }> {
  const argv = line
    .replace('ADDRESS', `127.0.0.1:${port}`)
    .replace('OUT', `${user}.zip`)
    .replaceAll(/[\w-]+\.(?:toml|txt|zip|token)\b/g, (name) => join(server.folder, name))
    .split(' ')
  const env = {
    CAIRN_SERVER: server.url,
    CAIRN_KEY: keys.get(user) ?? '',
    CAIRN_CONFIG: join(server.folder, 'cairn.toml'),
  }
  const { code, stdout, stderr } = await runBesideOthers(argv, env)
  return { code, text: stdout + stderr }
}

async function succeed(line: string): Promise<string> {
  const { code, text } = await cairn(line)
  expect(code, `${line}: ${text}`).toBe(0)
  return text
}

async function call(user: string, route: string, query: object, json?: object) {
  const [method = '', path = ''] = route.split(' ')
  const search = new URLSearchParams({ ...query }).toString()
  const response = await sendRequest(`${server.url}${path}?${search}`, {
    method,
    // On a busy host, the server can close an idle connection just as a request is sent on it.
    headers: { authorization: `Bearer ${keys.get(user)}`, connection: 'close' },
    ...(json && { body: JSON.stringify(json) }),
  })
  const text = JSON.stringify([...response.headers]) + (await response.text())
  return { status: response.status, text }
}

/** Opens the stream of events. The returned function closes it, and resolves to all that came. */
async function listenToEvents(user: string): Promise<() => Promise<string>> {
  const controller = new AbortController()
  const headers = { authorization: `Bearer ${keys.get(user)}` }
  const { body } = await sendRequest(server.url + EVENTS, { headers, signal: controller.signal })
  const chunks: Uint8Array[] = []
  const sink = new WritableStream<Uint8Array>({ write: (chunk) => void chunks.push(chunk) })
  const reading = body?.pipeTo(sink).catch(() => undefined)
  return async () => {
    controller.abort()
    await reading
    return Buffer.concat(chunks).toString()
  }
}

function writeFiles(folder: string): void {
  const origin = `http://127.0.0.1:${port}`
  const instances = `instances = ["127.0.0.1:${port}"]`
  const databases = ['mysql', 'postgres', 'redis'].map((type) => {
    return `[service.${type}]\ncheck = { type = "${type}", user = "u", password = "${secret(type)}" }`
  })
  const files = {
    'cairn.toml': `
      [log]
      level = "debug"
      [http]
      console_url = "${origin}"
      [dns]
      cookie_secret = ["${secret('dns.cookie_secret')}"]
      tsig_keys = { one = "${secret('dns.tsig_keys')}" }
      tsig_keys_file = "${folder}/tsig"
      [oidc]
      issuer = "${origin}/oidc"
      client_id = "cairn"
      client_secret_file = "${folder}/oidc"
      roles = { ops = "admin" }
      [bridge.old]
      url = "${origin}"
      grpc_port = ${port}
      username = "cairn"
      password_file = "${folder}/bridge"
      import = ["remote-*"]
      [notify.file]
      url = "${origin}/hook/${secret('notify-url')}"
      secret_file = "${folder}/notify-secret"
      events = ["service_down", "service_up", "config_published", "config_deleted"]
      [notify.proxied]
      url = "${origin}/hook/proxied"
      proxy = "http://user:${secret('notify-proxy')}@127.0.0.1:${port}"`,
    tsig: `two ${secret('dns.tsig_keys_file')}`,
    oidc: secret('oidc'),
    bridge: secret('bridge'),
    'notify-secret': secret('notify-secret'),
    'web.token': `Bearer ${secret('authorization')}\n`,
    'other.token': `Bearer ${secret('cluster-authorization')}\n`,
    'plain.txt': 'nothing secret',
    'secret.txt': CONFIG_SECRET,
    'services.toml': `
      [service.web]
      ${instances}
      check = { type = "http", path = "/health", authorization_file = "web.token", headers = { Cookie = "${secret('cookie')}" } }
      clusters.east.check = { type = "https", authorization_file = "other.token" }
      ${databases.join('\n')}`,
    'changed.toml': `
      [service.web]
      ${instances}
      check = { type = "http", path = "/health?changed", authorization_file = "other.token" }`,
  }
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, name), text, { mode: 0o600 })
}

/** Stores the secrets that a request may have replaced or deleted. */
async function plant(): Promise<void> {
  await succeed('apply services.toml --owner git --force')
  await succeed('config set app secret.txt')
  const healthChecker = JSON.stringify({
    type: 'HTTP',
    headers: `Cookie:${secret('nacos-cookie')}`,
  })
  const legacy = { serviceName: 'legacy', clusterName: 'DEFAULT' }
  const url = `http://127.0.0.1:${port}/hook/${secret('webhook-url')}`
  const events = ['config_published', 'service_down']
  await call('owner', 'POST /nacos/v1/ns/service', legacy)
  for (const { status, text } of [
    await call('owner', 'PUT /nacos/v1/ns/cluster', {
      ...legacy,
      healthChecker,
      checkPort: port,
      useInstancePort4Check: true,
    }),
    await call(
      'owner',
      'PUT /cairn/v1/webhooks',
      {},
      { name: 'api', url, secret: secret('webhook-secret'), events },
    ),
  ])
    expect(status, text).toBe(200)
}

beforeAll(async () => {
  await once(peer.listen(0, '127.0.0.1'), 'listening')
  port = (peer.address() as AddressInfo).port
  const folder = makeDirectory()
  writeFiles(folder)
  const env = { CAIRN_CONFIG: join(folder, 'cairn.toml') }
  server = await TestServer.start({ env, flags: ['--health.checks=true'] }, folder)
  for (const [user, role] of [['owner', 'admin'], ...ROLES.map((name) => [userOf(name), name])]) {
    await succeed(
      `user add ${user} ${role === 'admin' ? '--admin --generate' : `--role ${role} --without-password`}`,
    )
    const [key = ''] = /cairn_[\w-]+/.exec(await succeed(`key add ${user}`)) ?? []
    keys.set(user ?? '', key)
    secrets.set(`key of ${user}`, key)
  }
  await call('owner', 'POST /cairn/v1/users', { username: 'victim', password: secret('user') })
  await succeed('zone add corp.test')
  const [, zoneKey = ''] = /secret "(.+)"/.exec(await succeed('zone key add corp.test dhcp')) ?? []
  secrets.set('zone key', zoneKey)
  await succeed('auth enable --yes')
  await plant()
  await succeed('config export configs.zip')
}, TIMEOUT_MS)

afterAll(async () => {
  await server[Symbol.asyncDispose]()
  peer.close().closeAllConnections()
})

function userOf(role: string): string {
  return `a-${role.replace('@public', '')}`
}

/** Values for the parameters of all routes, which name the objects that hold secrets. */
function paramsFor(serviceName: string): Readonly<Record<string, string>> {
  const check = { type: 'http', path: '/health', headers: { Authorization: '•••' } }
  return {
    serviceName,
    services: JSON.stringify([`DEFAULT_GROUP@@${serviceName}`]),
    definition: JSON.stringify({ check }),
    definitions: JSON.stringify([{ serviceName, definition: JSON.stringify({ check }) }]),
    check: JSON.stringify(check),
    healthChecker: '{"type":"HTTP","headers":"Authorization:•••"}',
    checkPort: String(port),
    useInstancePort4Check: 'true',
    clusterName: 'DEFAULT',
    // The peer cannot pass the check of a database, so only `web` gets an instance.
    ...(serviceName === 'web' && { ip: '127.0.0.1' }),
    port: String(port),
    dataId: 'app',
    group: 'DEFAULT_GROUP',
    groupName: 'DEFAULT_GROUP',
    content: 'nothing secret',
    number: '1',
    name: `${serviceName}.nacos`,
    pageNo: '1',
    pageSize: '100',
    search: 'blur',
  }
}

async function listRoutes(): Promise<readonly (readonly [string, ReadonlySet<string>])[]> {
  const headers = { authorization: `Bearer ${keys.get('owner')}` }
  const response = await sendRequest(`${server.url}/openapi.json`, { headers })
  const { paths } = (await response.json()) as { paths: Record<string, Record<string, Operation>> }
  return ['get', 'post', 'put', 'patch', 'delete'].flatMap((method) =>
    Object.entries(paths).flatMap(([path, { [method]: operation }]) => {
      if (operation === undefined) return []
      const bodies = Object.values(operation.requestBody?.content ?? {})
      const fields = bodies.flatMap(({ schema }) => Object.keys(schema.properties ?? {}))
      const names = new Set([...operation.parameters.map(({ name }) => name), ...fields])
      const filled = path.replace('{namespaceId}', 'public').replaceAll(/\{\w+\}/g, 'web')
      return [[`${method.toUpperCase()} ${filled}`, names] as const]
    }),
  )
}

function isRunOrExcused(command: string): boolean {
  if (COMMAND_LINES.some((line) => `${line} `.startsWith(`${command} `))) return true
  return Object.values(NOT_RUN).some((names) => names.test(command))
}

test('each secret setting and each command is covered', () => {
  const settings = readFileSync(join(server.folder, 'cairn.toml'), 'utf8')
  const secretKeys = listSettings(readHostFacts()).flatMap(({ key, isSecret }) =>
    isSecret ? key : [],
  )
  expect(secretKeys.filter((key) => !settings.includes(`${key.split('.').at(-1)} =`))).toEqual([])
  const commands = COMMAND_NAMES.flatMap((name) => {
    return verbsOf(name).length === 0 ? [name] : verbsOf(name).map((verb) => `${name} ${verb}`)
  })
  expect(commands.filter((name) => !isRunOrExcused(name))).toEqual([])
})

test(
  'an export that is applied again leaves the instance its secret headers',
  async () => {
    const exported = await cairn('export web')
    expect(exported.text).toContain('the value of the header Authorization of check')
    writeFileSync(join(server.folder, 'exported.toml'), exported.text)
    await succeed('apply exported.toml --owner git --dry-run')
    writeFileSync(
      join(server.folder, 'exported.toml'),
      exported.text.replace('"/health"', '"/health", interval = "1s"'),
    )
    await succeed('apply exported.toml --owner git')
    checkHeaders.length = 0
    await eventually(() =>
      expect(checkHeaders).toContain(`Bearer ${secret('authorization')} ${secret('cookie')}`),
    )
  },
  TIMEOUT_MS,
)

/**
 * Runs calls in batches. The server delays the refusals of a client that gets many of them by a
 * second each, so one call at a time would take minutes.
 */
async function inBatches(calls: readonly (() => Promise<void>)[], size: number): Promise<void> {
  for (let at = 0; at < calls.length; at += size)
    await Promise.all(calls.slice(at, at + size).map((run) => run()))
}

test.each(ROLES)(
  'no route or command shows %s a secret',
  async (role) => {
    const user = userOf(role)
    const leaks: string[] = []
    const search = (source: string, text: string): void => {
      for (const field of findSecrets(text)) leaks.push(`${source}: ${field}`)
      if (role === 'metrics' && text.includes(CONFIG_SECRET)) leaks.push(`${source}: config`)
    }
    const stopListening = await listenToEvents(user)
    await plant()
    let shownChecks = 0
    const requests = (await listRoutes()).flatMap(([route, names]) => {
      // A backup has to hold the secrets, so only administrators get one.
      if (role === 'admin' && route === 'GET /cairn/v1/backup') return []
      if (route === `GET ${EVENTS}`) return []
      const services = names.has('serviceName') || names.has('services') ? SERVICES : ['web']
      return services.map((service) => async () => {
        const params = Object.entries(paramsFor(service)).filter(([name]) => names.has(name))
        const { text } = await call(user, route, Object.fromEntries(params))
        search(route, text)
        if (text.includes('•••')) shownChecks++
      })
    })
    await inBatches(requests, role === 'metrics' ? 200 : 50)
    // The requests have reached the checks, and were not all rejected for their parameters.
    if (role !== 'metrics') expect(shownChecks).toBeGreaterThan(10)
    await plant()
    const commands = COMMAND_LINES.map((line) => async () => {
      const { code, text } = await cairn(line, user)
      // Exit code 2 would mean that the line is no valid command.
      expect.soft(code, `${line}: ${text}`).not.toBe(2)
      search(line, text)
    })
    await inBatches(commands, role === 'admin' ? 1 : 25)
    search(EVENTS, await stopListening())
    expect(leaks).toEqual([])
  },
  TIMEOUT_MS,
)

/** Turns one request of every type to a service that holds secrets, and to the secret config. */
function listGrpcRequests(serviceName: string): readonly (readonly [string, object])[] {
  const instance = host(0, { ip: '127.0.0.1', port })
  const config = { dataId: 'app', group: 'DEFAULT_GROUP', tenant: '' }
  const subject = {
    ...config,
    serviceName,
    instance,
    instances: [instance],
    healthyOnly: false,
    configListenContexts: [{ ...config, md5: '' }],
    groupKeyPattern: 'public>>*>>*',
  }
  // As over HTTP, only `web` gets a persistent instance.
  return REQUESTS.filter(([type]) => serviceName === 'web' || !type.startsWith('Persistent')).map(
    ([type, body]) => [type, { ...body, ...subject }],
  )
}

test.each(ROLES)(
  'no gRPC response or push shows %s a secret',
  async (role) => {
    await plant()
    using client = new GrpcClient(server.grpc)
    client.headers = { accessToken: keys.get(userOf(role)) ?? '' }
    client.setUp()
    await eventually(async () => {
      expect((await client.request('HealthCheckRequest')).type).toBe('HealthCheckResponse')
    })
    const requests = SERVICES.flatMap(listGrpcRequests)
    const responses: object[] = []
    // The writes follow the reads, so that the subscriptions get pushes.
    for (const isWrite of [false, true]) {
      const part = requests.filter(([type]) => /Instance|Publish|Remove/.test(type) === isWrite)
      responses.push(...(await Promise.all(part.map(([type, body]) => client.request(type, body)))))
    }
    await succeed(`service set web check=http,authorization_file=other.token`)
    await plant()
    const received = (): string => JSON.stringify([responses, client.pushes])
    if (role !== 'metrics') {
      // The requests have reached the config and the service, and were not all rejected.
      expect(received()).toContain(CONFIG_SECRET)
      await eventually(() => expect(JSON.stringify(client.pushes)).toContain('@@web'))
    } else expect(received()).not.toContain(CONFIG_SECRET)
    expect(findSecrets(received())).toEqual([])
  },
  TIMEOUT_MS,
)

test('the log and the webhooks have no secret', async () => {
  await eventually(() => expect(notifications.join('\n')).toContain('config_published'))
  for (const text of [server.banner + JSON.stringify(server.log), notifications.join('\n')]) {
    expect(findSecrets(text)).toEqual([])
    expect(text).not.toContain(CONFIG_SECRET)
  }
})
