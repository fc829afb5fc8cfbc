/**
 * Runs every command that takes `--output`, through a proxy that notes the API's responses. A field
 * of the command's JSON must have a type that the API has sent under that name, and no value may
 * look like the cell of a table. A new command fails the first test until it has an example.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, request as sendRequest } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { parse as parseYaml } from 'yaml'
import { COMMANDS } from '../../../src/app/cli/command-table.ts'
import { jsonToYaml } from '../../../src/app/cli/format-output.ts'
import { parseJson } from '../../../src/kernel/json.ts'
import { runInProcess } from '../../support/in-process.ts'
import { runCairn, TestServer } from '../../support/server.ts'

/** Commands that run in this order. SERVER is the server's URL, and KEY the ID of an API key. */
const EXAMPLES = [
  'namespace add dev',
  'namespace set dev --description Tests',
  'namespace show dev',
  'namespace list',
  'namespace delete dev',
  'service add web ttl=1s',
  'instance add web 127.0.0.2:80 --metadata v=1',
  'register web 127.0.0.3:80 --persistent --metadata v=2',
  'instance set web 127.0.0.2:80 --weight 2',
  'service set web split=v=2:5',
  'service list',
  'service show web',
  'instance list web',
  'canary rollback web',
  'instance drain web 127.0.0.3:80',
  'canary finish web',
  'instance undrain web 127.0.0.3:80',
  'service set web split=v=2:10',
  'canary promote web',
  'host drain 127.0.0.2',
  'host list',
  'host rules',
  'host show 127.0.0.2',
  'host undrain 127.0.0.2',
  'why web',
  'history web',
  'callers web',
  'reinstate web 127.0.0.2:80',
  'service set web route=role=primary --accept-all',
  'primary web',
  'cluster owner web',
  'instance delete web 127.0.0.2:80',
  'service delete web',
  'apply services.toml',
  'zone add example.test --skip-upstream',
  'zone set example.test --serial 2000000000',
  'record add db.example.test 10.0.0.1',
  'record set db.example.test 10.0.0.2',
  'record move 10.0.0.2 10.0.0.3',
  'record import hosts',
  'record list',
  'record show db.example.test',
  'record export',
  'record history',
  'record delete db.example.test',
  'record unlock',
  'zone list',
  'zone show example.test',
  'zone key add example.test acme',
  'zone key set acme --types TXT',
  'zone key list',
  'zone key delete acme',
  'zone delete example.test --delete-records',
  'config add app.txt first.txt',
  'config set app.txt second.txt --labels a,b',
  'config edit app.txt',
  'config list',
  'config show app.txt',
  'config get app.txt',
  'config diff app.txt first.txt',
  'config history app.txt',
  'config rollback app.txt 1',
  'config watch app.txt --to watched.txt --once',
  'config gray start app.txt second.txt --tag blue',
  'config export configs.zip',
  'config import configs.zip --policy skip',
  'import nacos --zip configs.zip',
  'config delete app.txt --gray',
  'user add ann --generate',
  'user set ann --password --generate',
  'role allow ops public:*:* r',
  'role grant ann ops',
  'key add ann',
  'key list',
  'user list',
  'user show ann',
  'role list',
  'role show ops',
  'key delete KEY',
  'role revoke ann ops',
  'role allow ops public:*:* w',
  'role disallow ops public:*:* r',
  'role delete ops',
  'user delete ann',
  'auth status',
  'auth log',
  'auth revoke-tokens',
  'auth disable',
  'webhook list',
  'webhook test team',
  'bridge status',
  'bridge check SERVER',
  'cache flush',
  'cluster status',
  'status',
  'doctor',
  'settings',
  'auth enable',
]

const WITHOUT_EXAMPLE = [
  // It needs hosts with SSH, and prints nothing from the API.
  'deploy',
  // It runs until it gets a signal.
  'service watch',
]

/** These report their result only by the exit code, and on standard error. */
const SILENT = /^(?:role (?:allow|disallow|grant|revoke)|auth (?:disable|revoke-tokens))\b/

/** Fields, after their command, that rightly fail the comparison by name. */
const EXCEPTIONS: readonly RegExp[] = [
  // A row has one value, and says whether the API's list `reverse` includes it.
  /^record (?:list|show).*: reverse$/,
  // The API's `password` says whether a user has one, and its `services` is a count.
  /^user set .*: password$/,
  /^status: services$/,
  // As in `GET /settings`, which this command does not call, a value is a text in TOML syntax.
  /^settings: value$/,
]

/** Booleans, absent values, counts, shares and JSON, in the words of a table. */
const CELL = /^(?:true|false|yes|no|null|undefined|never|-|\d+\/\d+|\d+%|\[object \w+\]|[[{]".*)$/

function hasExample(command: string): boolean {
  return EXAMPLES.some((line) => `${line} `.startsWith(`${command} `))
}

test('every command that takes --output has an example', () => {
  const commands = [...COMMANDS].flatMap(([name, { flags, subcommands = { '': {} } }]) => {
    return Object.entries(subcommands)
      .filter(([, verb]) => 'output' in { ...flags, ...verb.flags })
      .map(([verb]) => `${name} ${verb}`.trim())
  })
  expect(commands.filter((command) => !hasExample(command)).toSorted()).toEqual(WITHOUT_EXAMPLE)
})

/** Lists the named values at all depths of JSON data. */
function listFields(data: unknown): readonly (readonly [string, unknown])[] {
  if (Array.isArray(data)) return data.flatMap(listFields)
  if (typeof data !== 'object' || data === null) return []
  return [...Object.entries(data), ...Object.values(data).flatMap(listFields)]
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'list' : typeof value
}

function listTypes(data: unknown): ReadonlySet<string> {
  return new Set(listFields(data).map(([name, value]) => `${name}: ${typeOf(value)}`))
}

/** Describes the fields of a command's JSON that have lost the value or the type of the API. */
function findCells(command: string, printed: unknown, responses: unknown): readonly string[] {
  const sent = Map.groupBy(listFields(responses), ([name]) => name)
  return listFields(printed).flatMap(([name, value]) => {
    const values = sent.get(name)?.map((field) => field[1]) ?? []
    if (values.includes(value) || EXCEPTIONS.some((field) => field.test(`${command}: ${name}`)))
      return []
    const hasOtherType = values.length > 0 && !values.map(typeOf).includes(typeOf(value))
    const isCell = typeof value === 'string' && CELL.test(value)
    return hasOtherType || isCell ? [`${command}: ${name} is ${JSON.stringify(value)}`] : []
  })
}

interface Exchange {
  readonly method: string
  readonly response: unknown
}

/** Starts a proxy for `target`, which adds each request to `exchanges`. */
async function startProxy(target: string, exchanges: Exchange[]) {
  const proxy = createServer((request, response) => {
    const { method = '', headers, url = '' } = request
    const forwarded = sendRequest(target + url, { method, headers }, (answer) => {
      void buffer(answer).then((body) => {
        // Nearly every command asks who its caller is, and prints nothing of that.
        if (!url.endsWith('/me')) exchanges.push({ method, response: parseJson(body.toString()) })
        return response.writeHead(answer.statusCode ?? 500, answer.headers).end(body)
      })
    })
    request.pipe(forwarded)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return proxy
}

test("JSON has the API's values and types, and YAML has the same data", async () => {
  await using server = await TestServer.start()
  const { folder } = server
  const exchanges: Exchange[] = []
  await using proxy = await startProxy(server.url, exchanges)
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  const files = {
    'services.toml': '[service.db]\ninstances = ["127.0.0.4:5432"]\n',
    hosts: '10.0.0.9 mail.example.test\n',
    'first.txt': 'first',
    'second.txt': 'second',
    'command.toml': `[dns]\nport = ${server.dns}\n[notify.team]\nurl = "${server.url}/hook"\n`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const env = { CAIRN_SERVER: url, CAIRN_CONFIG: join(folder, 'command.toml') }
  const faults: string[] = []
  let keyId = ''
  for (const line of EXAMPLES) {
    const argv = line.replace('SERVER', server.url).replace('KEY', keyId).split(' ')
    // The editor is found in the environment of the process.
    const run = line.startsWith('config edit') ? runCairn : runInProcess
    const options = { folder, env: { ...env, VISUAL: 'sed -i s/second/third/' } }
    exchanges.length = 0
    const { stdout, stderr } = await run([...argv, '-o', 'json'], options)
    if (stdout === '' && SILENT.test(line)) continue
    const printed = parseJson(stdout)
    if (printed === undefined) {
      faults.push(`${line} printed no JSON: ${stdout}${stderr}`)
      continue
    }
    keyId = /"cairn_([^_]+)_/.exec(stdout)?.[1] ?? keyId
    faults.push(
      ...findCells(
        line,
        printed,
        exchanges.map(({ response }) => response),
      ),
    )
    expect(parseYaml(jsonToYaml(stdout)), line).toEqual(printed)
    if (exchanges.some(({ method }) => method !== 'GET')) continue
    // A read can be repeated. Its times and counters may have changed, but not its fields.
    const yaml = (await run([...argv, '-o', 'yaml'], options)).stdout
    expect(yaml, line).toMatch(/^(?:- |\w+: |\[\]\n)/)
    expect(listTypes(parseYaml(yaml)), line).toEqual(listTypes(printed))
  }
  expect(faults).toEqual([])
})

test('a stream of JSON lines becomes one YAML list', () => {
  const writes = ['{"at":1}\n{"at":2,"edits":[]}\n', '', '{"at":3}\n']
  expect(parseYaml(writes.map(jsonToYaml).join(''))).toEqual([
    { at: 1 },
    { at: 2, edits: [] },
    { at: 3 },
  ])
})

test('a key that YAML 1.1 would take for a Boolean is quoted', () => {
  expect(jsonToYaml('{\n"well": 1, "off": 0}')).toBe('well: 1\n"off": 0\n')
})
