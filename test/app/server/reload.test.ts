import { expect, test } from 'vitest'
import { readCommand, type Command } from '../../../src/app/cli/parse-command.ts'
import { Reloader } from '../../../src/app/server/reload.ts'
import { eventually } from '../../support/eventually.ts'

function read(toml: string): Command {
  return readCommand({
    argv: [],
    env: { CAIRN_CONFIG: 'a.toml' },
    host: { name: 'vm1', cores: 2 },
    baseDir: '',
    build: { version: '0', node: '26', platform: 'linux-x64' },
    readFile: () => toml,
    listDirectory: () => [],
  })
}

/** Creates a reloader from a settings file. Its `reload` returns the events since the last call. */
function start(toml: string) {
  const started = read(toml)
  if (started.kind !== 'serve') throw new Error(JSON.stringify(started))
  const events: string[] = []
  let file = toml
  const reloader = new Reloader({
    rows: started.rows,
    log: {
      event: (level, name, fields) =>
        events.push([level, name, ...Object.values(fields)].join(' ')),
      setLevel: (level) => events.push(`level is ${level}`),
    },
    read: () => read(file),
    loadZones: async () => void events.push('zones read'),
    apply: () => undefined,
  })
  return {
    reload: async (next: string): Promise<readonly string[]> => {
      file = next
      await reloader.reload()
      return events.splice(0)
    },
  }
}

test('unchanged settings log no change, and zones are reloaded', async () => {
  expect(await start('').reload('')).toEqual(['level is info', 'zones read', 'info reloaded'])
})

test('the log level changes immediately and is reported once', async () => {
  const running = start('')
  const quiet = 'log.level = "warn"'
  expect(await running.reload(quiet)).toEqual([
    'info setting_changed log.level "info" "warn"',
    'level is warn',
    'zones read',
    'info reloaded',
  ])
  expect(await running.reload(quiet)).toEqual(['level is warn', 'zones read', 'info reloaded'])
})

test('a change that needs a restart is reported on every reload until reverted', async () => {
  const running = start('dns.ttl = "2s"')
  const line = 'warn setting_needs_restart dns.ttl "2s" "3s"'
  expect(await running.reload('dns.ttl = "3s"')).toContain(line)
  expect(await running.reload('dns.ttl = "3s"')).toContain(line)
  expect(await running.reload('dns.ttl = "2s"')).toHaveLength(3)
})

test('a single error rejects the whole reload', async () => {
  expect(await start('').reload('log.level = "warn"\nlog.lvl = 1\ndns.port = -1')).toEqual([
    'error reload_refused a.toml:2:1 log.lvl: unknown key, did you mean log.level?',
    'error reload_refused a.toml:3:12 dns.port: must be 0…65535, got -1',
  ])
})

test('a hundred signals cause at most two reloads', async () => {
  const started = read('')
  if (started.kind !== 'serve') throw new Error(JSON.stringify(started))
  const loading: (() => void)[] = []
  let reads = 0
  const reloader = new Reloader({
    rows: started.rows,
    log: { event: () => undefined, setLevel: () => undefined },
    read: () => {
      reads++
      return started
    },
    loadZones: () => new Promise((resolve) => loading.push(resolve)),
    apply: () => undefined,
  })
  const first = reloader.reload()
  await eventually(() => expect(loading).toHaveLength(1))
  const others = Array.from({ length: 99 }, () => reloader.reload())
  loading[0]?.()
  await first
  await eventually(() => expect(loading).toHaveLength(2))
  loading[1]?.()
  await Promise.all(others)
  expect([reads, loading.length]).toEqual([2, 2])
})

test('webhooks are added, changed and removed on reload, with their URLs redacted', async () => {
  const running = start('')
  const webhook = '[notify.team]\nurl = "http://10.0.0.1/a"'
  const events = async (toml: string): Promise<readonly string[]> => {
    return (await running.reload(toml)).filter((line) => line.includes('notify'))
  }
  expect(await events(webhook)).toEqual(['info setting_changed notify.team.url  ********'])
  expect(await events(`${webhook}\ntemplate = "slack"`)).toEqual([
    'info setting_changed notify.team.template "json" "slack"',
  ])
  expect(await events(webhook.replace('/a', '/b'))).toEqual([
    'info setting_changed notify.team.url ******** ********',
    'info setting_changed notify.team.template "slack" "json"',
  ])
  expect(await events('')).toEqual(['info setting_changed notify.team.url ******** '])
})
