/** Text that clients choose stays text in every command's output and suggestions. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseCommandLine, type CommandLine } from '../../../src/app/cli/argv.ts'
import { runCount } from '../../support/long.ts'
import { TestServer } from '../../support/server.ts'
import { COMMAND_SPECS } from '../../../src/app/cli/command-table.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import type { CommandContext } from '../../../src/app/cli/command-types.ts'
import { callNacosApi } from '../../../src/app/remote/api-client.ts'
import { createSafeOutput } from '../../../src/app/cli/safe-output.ts'
import { describeCommandFailure } from '../../../src/app/cli/exit-codes.ts'
import { formatCommand } from '../../../src/kernel/command-line.ts'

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

test('a suggested command parses back to its arguments', () => {
  const samples = fc.sample(fc.tuple(anyText, anyText, anyText), 300)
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
beforeAll(async () => {
  server = await TestServer.start()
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
  await job({ url: server.url, zone: 'nacos.', local, ...io } as unknown as CommandContext).catch(
    (error: unknown) => {
      if (!(error instanceof CairnError)) throw error
      io.writeStderr(describeCommandFailure(error).text)
    },
  )
  return output
}

const LISTS = [
  'status',
  'cluster status',
  'services',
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
  'checks',
  'policy',
  'primary',
  'cluster owner',
]
const OF_CONFIG = ['config show', 'config history', 'config gray show']

test('reading commands print no control character, and suggest the right service', async () => {
  const names = textOf(...PRINTABLE, ...CONTROLS)
  const refs: unknown[] = []
  await run('namespace add odd')
  const property = fc.asyncProperty(
    names,
    textOf('-', '.', ':'),
    anyText,
    async (name, group, odd) => {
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
      const file = join(server.folder, 'odd.toml')
      writeFileSync(file, `group = ${toToml(group)}\n[service.${toToml(name)}]\n`)
      const outputs = [
        await run('export'),
        await run('apply --dry-run', file),
        await run('config diff --group=-g -- -c', file),
      ]
      for (const format of ['-o table', '-o json']) {
        const results = await Promise.all([
          ...LISTS.map((words) => run(`${words} ${format}`)),
          ...OF_SERVICE.map((words) => run(`${words} ${format}`, `--group=${group}`, '--', name)),
          ...OF_CONFIG.map((words) => run(`${words} ${format} --group=-g -- -c`)),
        ])
        expect([...outputs, ...results].filter((output) => UNSAFE.test(output))).toEqual([])
        if (format === '-o table') outputs.push(...results)
      }
      const suggestions =
        outputs.join('').match(/cairn (?:why|history|instance delete|service show) .+/g) ?? []
      expect(outputs[1]).toContain('cairn instance delete')
      for (const { args, options, errors, server: url } of parseBack(suggestions)) {
        expect([errors, url]).toEqual([[], undefined])
        expect(refs).toContainEqual([args[1] ?? args[0], options.get('group')])
      }
      expect(await run('config get --group=-g -- -c')).toBe(text)
      expect(JSON.parse(await run('config get -o json --group=-g -- -c'))).toMatchObject([
        { content: text },
      ])
    },
  )
  const examples: [string, string, string][] = [["--server='\u001B[2J", '-h', CONTROLS.join('\n')]]
  await fc.assert(property, { numRuns: runCount(10, 2), seed: 1, examples, endOnFailure: true })
})

function toToml(text: string): string {
  return JSON.stringify(text).replaceAll('\u007F', String.raw`\u007f`)
}
