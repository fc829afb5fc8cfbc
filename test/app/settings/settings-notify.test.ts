import { expect, test } from 'vitest'
import { NOTIFICATION_EVENTS } from '../../../src/core/notify/notification.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { formatEffectiveSettings, formatSettingsErrors } from '../../../src/app/settings/show.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'

const HOST = { name: 'vm1', cores: 4 }
const URL_LINE = 'url = "https://hooks.example.com/secret"'

function read(toml: string) {
  const file = parseToml('cairn.toml', toml)
  if ('what' in file) throw new Error(file.what)
  return resolveSettings({ file, env: {}, flags: [] }, HOST)
}

test('there are no webhooks without a section', () => {
  expect(read('').settings.notify).toEqual([])
})

test('a webhook needs only its URL, which is never printed', () => {
  const { settings, mistakes, rows } = read(`[notify.team]\n${URL_LINE}`)
  expect(mistakes).toEqual([])
  expect(settings.notify).toMatchObject([
    {
      name: 'team',
      url: 'https://hooks.example.com/secret',
      template: 'json',
      secretFile: '',
      events: NOTIFICATION_EVENTS.slice(0, 8),
      namespaces: [],
      names: [],
      networks: [{ text: '0.0.0.0/0' }, { text: '::/0' }],
    },
  ])
  const printed = formatEffectiveSettings(rows)
  expect(printed).toContain('notify.team.template = "json"')
  expect(printed).not.toContain('hooks.example.com')
})

test('a webhook uses the health check networks unless it has its own', () => {
  const { settings } = read(`[health]
check_networks = ["10.0.0.0/8"]
[notify.near]
${URL_LINE}
[notify.far]
${URL_LINE}
networks = ["192.0.2.0/24"]`)
  const networks = settings.notify.map((webhook) => webhook.networks.map(({ text }) => text))
  expect(networks).toEqual([['10.0.0.0/8'], ['192.0.2.0/24']])
})

test.each([
  [`[notify.team]\ntemplate = "json"`, 'cairn.toml:2:12 notify.team.url: is missing'],
  ['[notify]\nurl = "x"', 'cairn.toml:2:1 notify.url: the section needs a name: use [notify.NAME]'],
  [`[notify."My Team"]\n${URL_LINE}`, 'cairn.toml:1:2 notify.My Team: the name must be 1 to 32'],
  [
    '[notify.a]\nurl = "ftp://secret"',
    'cairn.toml:2:7 notify.a.url: not a valid value; expected a URL such as https://',
  ],
  [
    `[notify.a]\n${URL_LINE}\nremind = "5m"`,
    'cairn.toml:3:10 notify.a.remind: expected "off" or a duration from 10m to 30d',
  ],
  [`[notify.a]\n${URL_LINE}\nevent = []`, 'notify.a.event: unknown key, did you mean notify.a.'],
  [
    `[notify.a]\n${URL_LINE}\nevents = ["down"]`,
    'cairn.toml:3:10 notify.a.events: expected service_down or service_up or',
  ],
  [
    `[notify.a]\n${URL_LINE}\ntemplate = "wecom"\nsecret_file = "/x"`,
    'cairn.toml:4:15 notify.a.secret_file: wecom does not support signing',
  ],
])('rejects %j', (toml, error) => {
  const report = formatSettingsErrors(read(toml).mistakes)
  expect(report).toContain(error)
  expect(report).not.toContain('secret"')
})
