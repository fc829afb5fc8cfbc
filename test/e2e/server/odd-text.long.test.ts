/** Text that clients choose stays text in every command's output and suggestions. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseCommandLine, type CommandLine } from '../../../src/app/cli/argv.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { COMMAND_SPECS } from '../../../src/app/cli/command-table.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import type { CommandContext } from '../../../src/app/cli/command-types.ts'
import { callNacosApi } from '../../../src/app/remote/api-client.ts'
import { createSafeOutput } from '../../../src/app/cli/safe-output.ts'
import { describeCommandFailure } from '../../../src/app/cli/exit-codes.ts'
import { formatCommand } from '../../../src/kernel/command-line.ts'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { checkServer, checkStatus } from '../../../src/app/cli/doctor/server-checks.ts'
import { formatReport } from '../../../src/app/cli/doctor/run.ts'

const PRINTABLE = ['-', '--', '--server=', '-h', "'", '"', '$(echo)', '`echo`', ';', '\\', '~', '#']
const CONTROLS = ['\u001B[2J', '\u0007', '\u009B', '\u007F', '\u202E']
const SPACES = [' ', '\n', '\r', '\t']
const UNSAFE = /(?![\n\t])[\p{Cc}\u202E]/u

function textOf(...units: readonly string[]): fc.Arbitrary<string> {
  return fc.string({ unit: fc.constantFrom(...units, 'a'), minLength: 1, maxLength: 4 })
}
const anyText = textOf(...PRINTABLE, ...CONTROLS, ...SPACES, '*', '名', 'help', 'true')

/** Reads commands as a shell and then Cairn would. */
function parseBack(commands: readonly string[]): readonly CommandLine[] {
  const input = `cairn() { printf '%s\\0' "$@"; printf '\\1'; }\n${commands.join('\n')}`
  const lines = execFileSync('bash', { input, encoding: 'utf8' }).split('\0\u0001').slice(0, -1)
  return lines.map((line) => parseCommandLine(line.split('\0'), []))
}

test('a suggested command parses back to its arguments', async () => {
  const samples = await fc.sample(fc.tuple(anyText, anyText, anyText), { numRuns: 300 })
  const commands = samples.map(([name, address, group]) =>
    formatCommand('instance drain', [name, address], { group, nacos: true }),
  )
  expect(commands.join()).not.toMatch(/\p{Cc}/u)
  expect(parseBack(commands)).toMatchObject(
    samples.map(([name, address, group]) => ({
      args: ['drain', name, address],
      options: new Map([
        ['group', group],
        ['nacos', 'true'],
      ]),
      server: undefined,
      errors: [],
    })),
  )
})

let server: TestServer
let adminUrl: string
beforeAll(async () => {
  server = await TestServer.start()
  const url = new URL(server.url)
  url.password = readFileSync(join(server.folder, 'data/operator-key'), 'utf8').trim()
  adminUrl = url.href
})
afterAll(() => server[Symbol.asyncDispose]())

async function run(words: string, ...rest: readonly string[]): Promise<string> {
  const { command, args, options } = parseCommandLine([...words.split(' '), ...rest], [])
  const job = COMMAND_SPECS.get(command)?.parse(args, options, {})
  if (typeof job !== 'function') throw new Error(`${words}: ${job}`)
  let output = ''
  const write = (text: string): void => void (output += text)
  const io = createSafeOutput(write, write)
  const local = { settings: { notify: [], bridges: [], server: { dataDir: server.folder } } }
  const context = { url: adminUrl, zone: 'nacos.', local, ...io }
  await job({
    ...context,
    waitForSignal: () => Promise.withResolvers().promise,
  } as unknown as CommandContext).catch((error: unknown) => {
    if (!(error instanceof CairnError)) throw error
    io.writeStderr(describeCommandFailure(error).text)
  })
  return output
}

/** Runs the checks of `cairn doctor` that quote the server. Others ask this host's resolvers. */
async function runDoctorChecks(name: string): Promise<string> {
  const { findings } = await checkServer(adminUrl, undefined)
  return formatReport([...findings, ...(await checkStatus(adminUrl, name))])
}

const LISTS = [
  'status',
  'cluster status',
  'service list',
  'instance list --unhealthy',
  'host list',
  'host show 127.0.0.9',
  'history',
  'config list',
  'namespace list',
  'namespace show odd',
  'user list',
  'role list',
  'key list',
  'auth status',
  'auth log',
  'webhook list',
  'bridge status',
]
const OF_SERVICE = [
  'service show',
  'instance list',
  'why',
  'history',
  'history --at 0s',
  'primary',
  'cluster owner',
]
const OF_CONFIG = ['config show', 'config history', 'config gray show']
const OF_USER = ['user show', 'role show', 'key list']

/** Registers, subscribes, publishes and listens as a client that describes itself with `text`. */
async function writeOverGrpc(client: GrpcClient, service: object, text: string): Promise<void> {
  client.clientIp = text
  client.headers = { app: text }
  client.setUp({ clientVersion: text, labels: { source: 'sdk', AppName: text, [text]: text } })
  const value = text.replaceAll(/\p{Cc}/gu, '')
  const instance = {
    ip: '127.0.0.9',
    port: 10,
    instanceId: text,
    healthy: false,
    metadata: { [value]: value },
  }
  const config = { dataId: '-c', group: '-g' }
  const additionMap = { appName: text, desc: text, config_tags: text, src_user: text }
  const requests = {
    InstanceRequest: { ...service, type: 'registerInstance', instance },
    SubscribeServiceRequest: { ...service, subscribe: true },
    ConfigPublishRequest: { ...config, content: text, additionMap },
    ConfigBatchListenRequest: { listen: true, configListenContexts: [{ ...config, md5: text }] },
  }
  for (const [type, body] of Object.entries(requests)) {
    // A server that a busy host has paused asks for the request again.
    await eventually(async () => {
      const { json } = await client.request(type, body)
      expect(json, `${type}: ${JSON.stringify(json)}`).toMatchObject({ resultCode: 200 })
    })
  }
}

test('reading commands print no control character, and suggest the right service', async () => {
  const names = textOf(...PRINTABLE, ...CONTROLS)
  const refs: unknown[] = []
  await run('namespace add odd')
  const property = fc.property(names, textOf('-', '.', ':'), anyText, async (name, group, odd) => {
    const text = `<${odd}>`
    // The server refuses control characters in metadata.
    const value = text.replaceAll(/\p{Cc}/gu, '')
    refs.push([name, group])
    const instance = {
      serviceName: name,
      groupName: group,
      clusterName: '-c',
      ip: '127.0.0.9',
      port: '9',
      healthy: 'false',
      metadata: JSON.stringify({ [value]: value, 'dns.standby': value }),
    }
    for (const ephemeral of ['true', 'false'])
      await callNacosApi(server.url, 'POST', 'client/ns/instance', { ...instance, ephemeral })
    await callNacosApi(server.url, 'PUT', 'admin/ns/service', {
      ...instance,
      metadata: JSON.stringify({ [value]: value, 'dns.ttl': value }),
    })
    const fields = ['content', 'desc', 'appName', 'configTags', 'srcUser', 'changeMessage']
    await callNacosApi(server.url, 'POST', 'admin/cs/config', {
      dataId: '-c',
      groupName: '-g',
      ...Object.fromEntries(fields.map((field) => [field, text])),
    })
    await run('namespace set odd --description', text)
    using client = new GrpcClient(server.grpc)
    await writeOverGrpc(client, { serviceName: name, groupName: group }, text)
    // The server refuses other odd characters in the names of users and roles.
    const user = `--server@${refs.length}`
    const accessOutputs = [
      await run('user add --without-password --', text),
      await run('user add --without-password --', user),
      await run('role allow --', user, 'odd:*:*', 'r'),
      await run('role grant --', user, user),
      await run('key add', `--note=${value}`, '--', user),
    ]
    expect(JSON.parse(await run('role show -o json --', user))).toMatchObject({ users: [user] })
    const why = JSON.parse(await run('why -o json', `--group=${group}`, '--', name)) as {
      name: string
    }
    const file = join(server.folder, 'odd.toml')
    writeFileSync(file, `group = ${toToml(group)}\n[service.${toToml(name)}]\n`)
    const outputs = [
      await run('export'),
      await run('apply --dry-run', file),
      await run('config diff --group=-g -- -c', file),
      await run('config watch --once --group=-g --to', `${file}.copy`, '--', '-c'),
      await runDoctorChecks(why.name),
      ...accessOutputs,
    ]
    for (const format of ['-o table', '-o json']) {
      const results = await Promise.all([
        ...LISTS.map((words) => run(`${words} ${format}`)),
        ...OF_SERVICE.map((words) => run(`${words} ${format}`, `--group=${group}`, '--', name)),
        ...OF_USER.map((words) => run(`${words} ${format} --`, user)),
        ...OF_CONFIG.map((words) => run(`${words} ${format} --group=-g -- -c`)),
      ])
      expect([...outputs, ...results].filter((output) => UNSAFE.test(output))).toEqual([])
      if (format === '-o table') outputs.push(...results)
    }
    const suggestions =
      outputs.join('').match(/cairn (?:why|history|instance delete|service show) .+/g) ?? []
    expect(outputs[1]).toContain('cairn instance delete')
    expect(outputs.join('')).toContain('For the instances, run:')
    expect(readFileSync(`${file}.copy`, 'utf8')).toBe(text)
    for (const { args, options, errors, server: url } of parseBack(suggestions)) {
      expect([errors, url]).toEqual([[], undefined])
      // `cairn doctor` suggests the DNS name.
      if (args[0] === why.name) continue
      expect(refs).toContainEqual([args[1] ?? args[0], options.get('group')])
    }
    expect(await run('config get --group=-g -- -c')).toBe(text)
    expect(JSON.parse(await run('config get -o json --group=-g -- -c'))).toMatchObject([
      { content: text },
    ])
  })
  const examples: [string, string, string][] = [["--server='\u001B[2J", '-h', CONTROLS.join('\n')]]
  await fc.assert(property, { numRuns: 10, examples, endOnFailure: true })
})

function toToml(text: string): string {
  return JSON.stringify(text).replaceAll('\u007F', String.raw`\u007f`)
}
