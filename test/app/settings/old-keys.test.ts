import { describe, expect, test } from 'vitest'
import { readCommand, type Command } from '../../../src/app/cli/parse-command.ts'
import { Reloader } from '../../../src/app/server/reload.ts'
import { envAndFlagOf } from '../../../src/app/settings/list.ts'
import type { Env } from '../../../src/app/settings/read.ts'

const BRIDGE = '[bridge.old]\nurl = "a"\n'

function run(toml: string, argv: readonly string[] = [], env: Env = {}): Command {
  return readCommand({
    argv: ['--config=cairn.toml', ...argv],
    env,
    host: { name: 'vm1', cores: 4 },
    baseDir: '',
    build: { version: '0.1.0', node: '26.0.0', platform: 'linux-x64' },
    readFile: () => toml,
    listDirectory: () => [],
  })
}

function serve(...input: Parameters<typeof run>): Extract<Command, { kind: 'serve' }> {
  const command = run(...input)
  if (command.kind !== 'serve') throw new Error(JSON.stringify(command))
  return command
}

function textOf(command: Command): string {
  return 'text' in command ? command.text : command.kind
}

describe.each([
  ['access.open', 'access.allow_unauthenticated', 'true', { access: { open: true } }],
  ['access.login_life', 'access.token_ttl', '20s', { access: { loginMs: 20_000 } }],
  [
    'health.keep_when_cut_off',
    'health.keep_during_partition',
    'false',
    { health: { keepWhenCutOff: false } },
  ],
  ['http.answers_max', 'http.responses_max', '1MiB', { http: { answersBytesMax: 2 ** 20 } }],
])('%s is the old name of %s:', (former, current, value, expected) => {
  const line = (key: string): string =>
    `${key} = ${/^(true|false)$/.test(value) ? value : `"${value}"`}\n`
  const flag = (key: string): string => `--${envAndFlagOf(key).flag}=${value}`
  const variable = (key: string): Env => ({ [envAndFlagOf(key).env]: value })

  test.each([former, current])('%s works in the file, as a flag and as a variable', (key) => {
    const expectedWarnings =
      key === former ? [`${former}: is an old key; rename it to ${current}`] : []
    for (const { settings, warnings } of [
      serve(line(key)),
      serve('', [flag(key)]),
      serve('', [], variable(key)),
    ]) {
      expect(settings).toMatchObject(expected)
      expect(warnings.map(({ what }) => what)).toEqual(expectedWarnings)
    }
  })

  test('both names in one source are an error', () => {
    for (const command of [
      run(line(former) + line(current)),
      run('', [flag(former), flag(current)]),
      run('', [], { ...variable(former), ...variable(current) }),
    ]) {
      expect(command.kind).toBe('fail')
      expect(textOf(command)).toContain(`${former}: is the old name of ${current}, which is also`)
    }
  })

  test('cairn settings shows the new name, and the old one only in a comment', () => {
    const text = textOf(run(line(former), ['settings']))
    expect(text).toContain(line(current).trim())
    expect(text.replaceAll(/^#.*/gm, '')).not.toContain(former)
  })

  test('members compare the same key and value, whichever name their files use', () => {
    const [withOldKey, withNewKey] = [former, current].map((key) =>
      serve(line(key)).rows.map((row) => [row.key, row.formatted, row.shared]),
    )
    expect(withOldKey).toEqual(withNewKey)
  })
})

test('precedence between sources does not depend on the name', () => {
  const ttl = (...input: Parameters<typeof run>): number => serve(...input).settings.access.loginMs
  expect(ttl('access.login_life = "20s"', ['--access.token-ttl=30s'])).toBe(30_000)
  expect(ttl('access.token_ttl = "20s"', ['--access.login-life=30s'])).toBe(30_000)
  const { settings } = serve('access.allow_unauthenticated = true', ['--no-access.open'])
  expect(settings.access.open).toBe(false)
})

test.each([
  ['import', 'export'],
  ['take', 'give'],
])('a bridge accepts %s and %s', (imports, exports) => {
  const expected = [{ take: ['a'], give: ['b'] }]
  const toml = `${BRIDGE}${imports} = ["a"]\n${exports} = ["b"]`
  expect(serve(toml).settings.bridge).toMatchObject(expected)
  const env = {
    [envAndFlagOf(`bridge.old.${imports}`).env]: 'a',
    [envAndFlagOf(`bridge.old.${exports}`).env]: 'b',
  }
  expect(serve(BRIDGE, [], env).settings.bridge).toMatchObject(expected)
})

test("the warning about a bridge's old key has the bridge's name", () => {
  expect(serve(`${BRIDGE}take = ["a"]`).warnings).toEqual([
    {
      where: 'cairn.toml:3:1',
      what: 'bridge.old.take: is an old key; rename it to bridge.old.import',
    },
  ])
})

test('a bridge with both names gets an error that locates both', () => {
  expect(textOf(run(`${BRIDGE}give = ["a"]\nexport = ["b"]`))).toContain(
    'cairn.toml:3:8 bridge.old.give: is the old name of bridge.old.export, ' +
      'which is also set (cairn.toml:4:10); remove one of them',
  )
})

test('an invalid value is reported under the name that was written', () => {
  expect(textOf(run('access.login_life = "1s"'))).toContain('access.login_life: must be')
})

test('old names are never suggested', () => {
  expect(textOf(run('access.login_lif = "20s"'))).not.toContain('login_life')
  expect(textOf(run('', ['--access.login-lif=20s']))).not.toContain('login-life')
})

test('a reload ignores a change of name, and logs a change of value under the new key', async () => {
  const changes: unknown[] = []
  let toml = `${BRIDGE}export = ["a"]`
  const reloader = new Reloader({
    rows: serve(`${BRIDGE}give = ["a"]`).rows,
    log: {
      event: (_level, name, fields) => {
        if (name === 'setting_changed') changes.push(fields)
      },
      setLevel: () => {},
    },
    read: () => run(toml),
    loadZones: () => Promise.resolve(),
    apply: () => {},
  })
  await reloader.reload()
  expect(changes).toEqual([])
  toml = `${BRIDGE}export = ["b"]`
  await reloader.reload()
  expect(changes).toEqual([{ key: 'bridge.old.export', running: '["a"]', wanted: '["b"]' }])
})
