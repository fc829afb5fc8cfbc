import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { completionScript } from '../../../src/app/cli/completion.ts'
import { COMMON_SETTINGS } from '../../../src/app/cli/help.ts'
import { parseCommandLine } from '../../../src/app/cli/argv.ts'
import { listSettings } from '../../../src/app/settings/list.ts'
import { COMMAND_NAMES, COMMANDS } from '../../../src/app/cli/command-table.ts'
import { readCommand, type CliContext, type Command } from '../../../src/app/cli/parse-command.ts'

const BUILD = { version: '0.1.0', node: '26.10.0', platform: 'linux-x64' }

function run(line: string, overrides: Partial<CliContext> = {}): Command {
  return readCommand({
    argv: line.split(' ').filter((word) => word !== ''),
    env: {},
    host: { name: 'vm1', cores: 4 },
    baseDir: '',
    build: BUILD,
    readFile: () => undefined,
    listDirectory: () => [],
    ...overrides,
  })
}

function served(command: Command) {
  if (command.kind !== 'serve') throw new Error(`not served: ${JSON.stringify(command)}`)
  return command.settings
}

test.each(['', 'server', 'server --dns.port 53', '--dns.port=53'])('%j starts a server', (line) => {
  expect(run(line)).toMatchObject({ kind: 'serve', file: undefined })
})

test.each([
  ['', 75],
  ['server', 75],
  ['server --check-config', 78],
  ['server --dns.port=x', 78],
  ['settings', 78],
])('with a missing secret file, %j ends with %d', (line, exitCode) => {
  const env = { CAIRN_DNS_COOKIE_SECRET: 'file:/mnt/secret' }
  expect(run(line, { env })).toMatchObject({ kind: 'fail', exitCode })
})

test("a server warns of Nacos' variables for authentication, without their values", () => {
  const command = run('server', { env: { NACOS_AUTH_TOKEN: 'hunter2', NACOS_PASSWORD: 'x' } })
  expect(command).toMatchObject({ warnings: [{ where: 'NACOS_AUTH_TOKEN', isSuspicious: true }] })
  expect(JSON.stringify(command)).not.toContain('hunter2')
})

test('the version includes the commit if it is known', () => {
  expect(run('version', { build: { ...BUILD, commit: '1a2b3c4d' } })).toEqual({
    kind: 'print',
    text: `cairn ${BUILD.version} (commit 1a2b3c4d, node 26.10.0, linux-x64)\n`,
  })
})

test('the version includes the runtime', () => {
  const text = 'cairn 0.1.0 (node 26.10.0, linux-x64)\n'
  expect(run('--version')).toEqual({ kind: 'print', text })
  expect(run('-V')).toEqual({ kind: 'print', text })
  expect(run('version')).toEqual({ kind: 'print', text })
})

test.each(['--help', '-h', 'help', '--nonsense --help'])('%j fits in 80 columns', (line) => {
  const lines = textOf(line).split('\n')
  expect(lines).toContain('Usage: cairn COMMAND [ARGUMENT...]')
  expect(lines.filter(({ length }) => length > 80)).toEqual([])
})

test.each([
  ['--help all', '--dns.rrl-slip  (2)'],
  ['--help dns', '--dns.rrl-slip  (2)'],
  ['help settings dns', '--dns.rrl-slip  (2)'],
  ['help settings', '--dns.fail-open  (true)'],
  ['config --help', 'rollback DATAID VERSION'],
  ['config help', 'rollback DATAID VERSION'],
  ['help backup', 'Usage: cairn backup FILE'],
  ['help backup', 'cairn help settings backup'],
  ['help instance rm', 'Usage: cairn instance delete SERVICE'],
  ['--help why', '--client'],
  ['help settings notify', 'see docs/operations/webhooks.md'],
])('%s: %s', (line, text) => {
  const command = run(line)
  expect(command.kind === 'print' && command.text).toContain(text)
})

test.each([
  ['help nonsense', 'unknown help topic nonsense'],
  ['nonsense --help', 'unknown help topic nonsense'],
  ['--help dsn', 'unknown help topic dsn, did you mean dns?'],
  ['help settings drain', 'unknown help topic drain'],
])('an unknown help topic is a usage error: %s', (line, text) => {
  expect(run(line)).toEqual({ kind: 'fail', exitCode: 2, text: expect.stringContaining(text) })
})

function textOf(line: string): string {
  const command = run(line)
  return command.kind === 'print' ? command.text : ''
}

test('the help describes every command once, in a group of at most ten', () => {
  const groups = [...textOf('help').matchAll(/^[A-Z].*:\n((?: {2}[a-z]+ {2,}\w+ .+\n)+)\n/gm)].map(
    ([, rows = '']) => rows.match(/(?<=^ {2})[a-z]+/gm) ?? [],
  )
  expect(groups.flat().toSorted()).toEqual([...COMMAND_NAMES, 'help', 'version'].toSorted())
  expect(groups.filter(({ length }) => length > 10)).toEqual([])
})

test('every command has its own help', () => {
  for (const name of COMMAND_NAMES) {
    expect(textOf(`${name} --help`)).toMatch(new RegExp(`^Usage: cairn ${name}\\b`))
    expect(textOf(`help ${name}`)).toBe(textOf(`${name} --help`))
  }
})

test('every common setting exists', () => {
  const known = new Set(listSettings({ name: 'vm1', cores: 4 }).map(({ key }) => key))
  expect(COMMON_SETTINGS.filter((key) => !known.has(key))).toEqual([])
})

test('cairn settings prints the values', () => {
  const command = run('settings --dns.ttl 7s')
  expect(command.kind).toBe('print')
  expect('text' in command && command.text).toMatch(/^dns\.ttl = "7s" +# --dns\.ttl$/m)
})

test('an old key without an effect is accepted with a warning', () => {
  const text = '[server]\nmode = "standalone"'
  const context = { env: { CAIRN_DNS_STRANGER_RATIO: '1.8' }, readFile: () => text }
  const warnings = [
    {
      where: '--dns.stranger_ratio',
      what: 'dns.stranger_ratio: has no effect, so remove it; use dns.rrl_per_second to limit responses',
    },
    {
      where: '/etc/cairn/cairn.toml:2:1',
      what: 'server.mode: has no effect, so remove it; set cluster.members to run a cluster',
    },
    {
      where: 'CAIRN_DNS_STRANGER_RATIO',
      what: 'dns.stranger_ratio: has no effect, so remove it; use dns.rrl_per_second to limit responses',
    },
  ]
  expect(run('--dns.stranger_ratio 2', context)).toMatchObject({ kind: 'serve', warnings })
  const printed = run('settings --dns.stranger-ratio=2', context)
  expect('text' in printed && printed.text).toContain(
    '\n# /etc/cairn/cairn.toml:2:1 server.mode: has no effect',
  )
  // Old keys are never suggested.
  expect(run('--server.modd=1')).toMatchObject({
    text: expect.not.stringContaining('server.mode,'),
  })
})

test('--check-config distinguishes valid from invalid settings', () => {
  const good = run('server --check-config --config a.toml', { readFile: () => 'dns.port = 53' })
  expect(good).toMatchObject({ kind: 'check', text: 'settings ok (a.toml)\n', file: 'a.toml' })
  const bad = run('server --check-config --config a.toml', { readFile: () => 'dns.prot = 53' })
  expect(bad).toEqual({
    kind: 'fail',
    exitCode: 78,
    text: 'a.toml:1:1 dns.prot: unknown key, did you mean dns.port?\n',
  })
})

test.each([
  ['--dns.fail-open', true],
  ['--dns.fail_open=true', true],
  ['--dns.fail-open=false', false],
  ['--dns.fail-open false', false],
  ['--dns.fail-open false server', false],
  ['--dns.fail-open server', true],
  ['--no-dns.fail-open', false],
])('%s means %j', (line, failOpen) => {
  expect(served(run(line)).dns.failOpen).toBe(failOpen)
})

test.each([
  ['--enabled false', 'false'],
  ['--enabled=false', 'false'],
  ['--enabled true', 'true'],
  ['--enabled', 'true'],
])('a boolean command flag also accepts a value: %s', (flag, enabled) => {
  for (const line of [`instance set a 10.0.0.7:80 ${flag}`, `instance set ${flag} a 10.0.0.7:80`]) {
    expect(
      parseCommandLine(line.split(' '), listSettings({ name: 'vm1', cores: 4 })),
    ).toMatchObject({
      args: ['set', 'a', '10.0.0.7:80'],
      options: new Map([['enabled', enabled]]),
      errors: [],
    })
  }
})

test('--listen is short for --server.listen, and their values are combined', () => {
  const { listen } = served(run('--listen 10.0.0.1 --server.listen=::1')).server
  expect(listen).toEqual(['10.0.0.1', '::1'])
})

test.each([
  ['serve', 'unknown command serve, did you mean server?'],
  ['auth enabel', 'unknown subcommand auth enabel, did you mean enable?'],
  ['key frob', 'unknown subcommand key frob; use one of list, add, delete'],
  ['reload', 'unknown command reload, did you mean systemctl reload cairn?'],
  ['get services', 'unknown command get, did you mean cairn service list?'],
  ['rm config a', 'unknown command rm, did you mean cairn config delete a?'],
  [
    'drain vm1',
    'unknown command drain; the noun comes first: cairn instance drain, cairn host drain',
  ],
  [
    'policy web ttl=5s',
    'unknown command policy, did you mean cairn service set SERVICE KEY=VALUE?',
  ],
  [
    'deregister web :80',
    'unknown command deregister, did you mean cairn instance delete SERVICE ADDRESS:PORT?',
  ],
  ['diff a.toml', 'unknown command diff, did you mean cairn apply FILE --dry-run?'],
  [
    'config set a -f a',
    '-f does not apply to config; FILE is an argument: cairn config set DATAID [FILE]',
  ],
  [
    'unregister',
    'unknown command unregister, did you mean cairn instance delete SERVICE ADDRESS:PORT?',
  ],
  ['node drain 127.0.0.1', 'unknown command node, did you mean cairn host drain HOST?'],
  ['node uncordon a', 'unknown command node, did you mean cairn host undrain HOST?'],
  ['get nodes', 'unknown command get, did you mean cairn host list?'],
  ['apikey revoke a', 'unknown command apikey, did you mean cairn key delete ID?'],
  [
    'service ls --unhealthy',
    '--unhealthy does not apply to service, did you mean --status down,degraded?',
  ],
  [
    'config put a --file a',
    '--file does not apply to config; FILE is an argument: cairn config set DATAID [FILE]',
  ],
  ['key add --user a', '--user does not apply to key; USER is an argument: cairn key add USER'],
  [
    'config rollback a',
    'usage: cairn config rollback DATAID VERSION; see cairn config history DATAID',
  ],
  ['undeploy', 'unknown command undeploy'],
  ['host undrian', 'unknown subcommand host undrian, did you mean undrain?'],
  ['events -f', 'unknown command events, did you mean cairn history --follow?'],
  ['service set web --ttl 5s', '--ttl does not apply to service; write KEY=VALUE, such as ttl=5s'],
  ['instance drain web :80 --weight 2', '--weight does not apply to instance drain'],
  ['server settings', 'expected one command, but got server and settings'],
  ['--dns.tttl 4s', 'unknown flag --dns.tttl, did you mean --dns.ttl?'],
  ['--nope', 'unknown flag --nope'],
  ['--data.dir /x', 'unknown flag --data.dir, did you mean --server.data-dir?'],
  ['--no-dns.port', 'unknown flag --no-dns.port, did you mean --dns.port?'],
  ['-x', 'unknown flag -x'],
  ['--dns.ttl', '--dns.ttl needs a value: a duration such as 30s, 0s…3600s'],
  ['--config', '--config needs a file'],
])('%j is a usage error', (line, what) => {
  const command = run(line)
  expect(command).toMatchObject({ kind: 'fail', exitCode: 2 })
  expect('text' in command && command.text.split('\n')).toContain(`cairn: ${what}`)
})

test("another command's switch is not said to need a value", () => {
  const command = run('service show web --dry-run')
  expect('text' in command && command.text).toMatch(/^cairn: --dry-run does not apply to service/)
})

test('all wrong flags are reported at once', () => {
  // 5 is a flag value, not a command.
  const command = run('serv --nope --http.prot 5')
  expect('text' in command && command.text.split('\n')).toHaveLength(4 + 1)
})

const readFile = (path: string): string => `server.name = "${path}"`

test('the settings file comes from --config, then CAIRN_CONFIG, then the default', () => {
  const env = { CAIRN_CONFIG: 'env.toml' }
  expect(served(run('--config flag.toml', { env, readFile })).server.name).toBe('flag.toml')
  expect(served(run('', { env, readFile })).server.name).toBe('env.toml')
  expect(served(run('', { readFile })).server.name).toBe('/etc/cairn/cairn.toml')
})

test.each([
  ['does not exist', () => undefined, 'a.toml no such file\n'],
  [
    'cannot be read',
    () => {
      throw new Error('EACCES: permission denied')
    },
    'a.toml cannot be read: EACCES: permission denied\n',
  ],
  ['is not TOML', () => 'x = = 1', 'a.toml:1:5 invalid value\n'],
])('a named file that %s aborts startup', (_what, readFile, text) => {
  expect(run('--config a.toml', { readFile })).toEqual({ kind: 'fail', exitCode: 78, text })
})

test.each([
  ['cairn ins', 1, 'instance'],
  ['cairn dra', 1, ''],
  ['cairn instance drain --w', 3, '--wait'],
  ['cairn service show w', 3, 'names SERVICE w'],
  ['cairn service delete -y -n dev w', 6, '-n dev names SERVICE w'],
  ['cairn why --server a : 1 w', 6, '--server a:1 names SERVICE w'],
  ['cairn why providers : c', 4, 'names SERVICE c'],
  ['cairn config get a', 3, 'names DATAID a'],
  ['cairn config list --namespace p', 4, 'names NAMESPACE p'],
  ['cairn config rol', 2, 'rollback'],
  ['cairn cluster sta', 2, 'status'],
  ['cairn service list --na', 3, '--namespace'],
  ['cairn server --dns.fail', 2, '--dns.fail-open'],
  ['cairn help ins', 2, 'instance'],
  ['cairn why orders --type SR', 4, 'SRV'],
  ['cairn service list -o j', 4, 'json'],
  // No completions are offered, so the shell falls back to file names.
  ['cairn backup ""', 2, ''],
  ['cairn config set a.yaml ""', 4, ''],
  ['cairn server --config ""', 3, ''],
  ['cairn zone k', 2, 'key'],
  ['cairn zone key ""', 3, 'list add set delete'],
  ['cairn zone key add c', 4, 'names ZONE c'],
  ['cairn zone key delete d', 4, 'names ZONEKEY d'],
  ['cairn zone key add lan dhcp --t', 6, '--types --transfer'],
])('a shell completes %j', (line, at, completed) => {
  // This stand-in for the command offers its own arguments.
  const script = `cairn() { shift; echo "$*" | sed 's/-- //'; }; COMP_WORDS=(${line}); COMP_CWORD=${at}; _cairn; echo "\${COMPREPLY[*]}"`
  const { stdout } = spawnSync('bash', ['-c', `${completionScript('bash', COMMANDS)}\n${script}`], {
    encoding: 'utf8',
  })
  expect(stdout.trim()).toBe(completed)
})

test('file names are relative to the working directory', () => {
  const folder = '/home/ann'
  expect(run('backup x.backup', { baseDir: folder })).toMatchObject({
    target: '/home/ann/x.backup',
  })
  expect(run('restore /x.backup', { baseDir: folder })).toMatchObject({ target: '/x.backup' })
  expect(run('-c a.toml', { baseDir: folder, readFile: () => '' })).toMatchObject({
    file: '/home/ann/a.toml',
  })
})

test('a --server value that is not a URL is a usage error', () => {
  const command = run('config list --server ftp://10.0.0.1')
  expect(command).toMatchObject({ kind: 'fail', exitCode: 2 })
})

test('the arguments of an unknown command are not reported as further commands', () => {
  expect(run('tenant add prod')).toMatchObject({
    text: 'cairn: unknown command tenant\nTry cairn help.\n',
  })
})

test.each([
  ['--dns.fail-open=No', false],
  ['--dns.fail-open off', false],
  ['server --dns.fail-open YES', true],
])('%s sets a boolean setting', (line, expected) => {
  const command = run(line)
  const rows = command.kind === 'serve' ? command.rows : []
  expect(rows.find(({ key }) => key === 'dns.fail_open')?.formatted).toBe(String(expected))
})

test.each([
  [
    'instance set a 10.0.0.1:80 --enabled no -o YML',
    ['set', 'a'],
    { enabled: 'false', output: 'yaml' },
  ],
  ['instance set --enabled=OFF a 10.0.0.1:80', ['set', 'a'], { enabled: 'false' }],
  ['instance drain --wait no 10.0.0.1:80', ['drain', 'no'], { wait: 'true' }],
])('the flags of "%s" get their canonical values', (line, names, options) => {
  const parsed = parseCommandLine(line.split(' '), listSettings({ name: 'vm1', cores: 4 }))
  expect(parsed.args).toEqual([...names, '10.0.0.1:80'])
  expect(Object.fromEntries(parsed.options)).toEqual(options)
})

test('a server address needs no scheme', () => {
  expect(run('services --server cairn.test')).toMatchObject({ urls: ['http://cairn.test:8848'] })
})
