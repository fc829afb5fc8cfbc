import { expect, test } from 'vitest'
import { readCommand } from '../../../src/app/cli/parse-command.ts'
import { createCommandContext } from '../../../src/app/cli/command-context.ts'
import type { CommandContext } from '../../../src/app/cli/command-types.ts'
import { findServer } from '../../../src/app/cli/doctor/find-server.ts'
import { parseDoctorCommand } from '../../../src/app/cli/doctor/usage.ts'

interface Setup {
  readonly context: CommandContext
  readonly notes: string[]
}

/** Creates the command context for a command line and the given settings file content. */
function createSetup(line: string, file: string): Setup {
  const command = readCommand({
    argv: line.split(' '),
    // A data directory in the checkout would supply an operator key.
    env: { CAIRN_SERVER_DATA_DIR: '/nonexistent' },
    host: { name: 'vm1', cores: 4 },
    baseDir: '/nonexistent',
    build: { version: '0.1.0', node: '26.10.0', platform: 'linux-x64' },
    readFile: () => file,
    listDirectory: () => [],
  })
  if (command.kind !== 'job') throw new Error(`no job: ${JSON.stringify(command)}`)
  const notes: string[] = []
  const io = { write: () => {}, writeStderr: (text: string) => void notes.push(text) }
  return {
    context: createCommandContext(command, {}, { ...io, waitForSignal: async () => true }),
    notes,
  }
}

const FILE = '/etc/cairn/cairn.toml'
const ELSEWHERE = '[http]\nport = 18848\n[bridge.old]\ntake = ["a"]'
const ERROR = `${FILE}:4:8 bridge.old.url: is missing`

test('a settings error is only a warning for a command that just calls the server', () => {
  const { context, notes } = createSetup('services', ELSEWHERE)
  expect([context.url, context.url]).toEqual(['http://127.0.0.1:18848', 'http://127.0.0.1:18848'])
  expect(notes).toEqual([
    `${ERROR}\ncairn: connecting to http://127.0.0.1:18848 despite these errors\n`,
  ])
})

test('a settings error does not keep doctor from checking the local server', async () => {
  const args = parseDoctorCommand([], new Map(), {})
  if (typeof args === 'string') throw new Error(args)
  const { url } = await findServer(args, createSetup('doctor', ELSEWHERE).context)
  expect(url).toBe('http://127.0.0.1:18848')
})

test('a settings error aborts a command that needs the settings', () => {
  const { context, notes } = createSetup('cluster init', ELSEWHERE)
  expect(() => context.local).toThrow(`${ERROR}\n`)
  expect(notes).toEqual([])
})

test.each([
  ['an invalid port', '[http]\nport = "x"'],
  ['a mistyped section', '[htpp]\nport = 18848'],
  ['no TOML', '[http\nport = 18848'],
])('%s: the server must be specified', (_, file) => {
  expect(() => createSetup('services', file).context.url).toThrow('use --server URL')
  const { context, notes } = createSetup('services --server http://127.0.0.1:18848', file)
  expect(context.url).toBe('http://127.0.0.1:18848')
  expect(notes.join('')).toContain('connecting to http://127.0.0.1:18848 despite these errors')
})

test('valid settings produce no warning', () => {
  const { context, notes } = createSetup('services', '[http]\nport = 18848')
  expect([context.url, context.local.settings.http.port]).toEqual(['http://127.0.0.1:18848', 18848])
  expect(notes).toEqual([])
})
