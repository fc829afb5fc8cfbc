import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { openNacos } from '../../../src/app/remote/nacos-http.ts'
import { NacosHttpSession } from '../../../src/app/remote/nacos-session.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { logStep } from './log-step.ts'
import { NacosAdmin } from './nacos-admin.ts'

// `reimport.ts PORT` imports an empty Nacos 3 on 127.0.0.1, changes and deletes every kind of data
// there, and imports again. Each change must be applied or named. NACOS_PASSWORD is the password of
// the user `nacos`.
const ADMIN = { username: 'nacos', password: process.env['NACOS_PASSWORD'] ?? '' }
/** Nacos applies changes of services and instances asynchronously. */
const SETTLE_MS = 5_000
const ATTEMPTS_MAX = 5

type Form = Readonly<Record<string, string>>

const admin = await NacosAdmin.logIn(Number(process.argv[2]), true, ADMIN)
const send = admin.send.bind(admin)
const config = (dataId: string, more: Form = {}): Form => {
  return { namespaceId: 'shop', groupName: 'G', dataId, content: 'a: 1', ...more }
}
const service = (serviceName: string, more: Form = {}): Form => {
  return { namespaceId: 'shop', serviceName, ephemeral: 'false', ...more }
}
const instance = (name: string, n: number, more: Form = {}): Form =>
  service(name, { ip: `127.0.0.${n}`, port: '9', clusterName: 'east', ...more })
const check = (name: string, healthChecker: object, more: Form = {}): Form => {
  const ports = { checkPort: '80', useInstancePort4Check: 'true' }
  const checker = JSON.stringify(healthChecker)
  return service(name, { clusterName: 'east', ...ports, healthChecker: checker, ...more })
}
const HTTP = { type: 'HTTP', path: '/up', headers: '' }

logStep('fill Nacos')
for (const id of ['shop', 'closed']) {
  await send('POST', 'namespace', { namespaceId: id, namespaceName: id, namespaceDesc: 'old' })
}
for (const username of ['leaver', 'demoted', 'narrowed', 'rotated']) {
  const role = `${username}-role`
  await send('POST', 'user', { username, password: 'first-secret' })
  await send('POST', 'role', { role, username })
  await send('POST', 'permission', { role, resource: 'shop:*:*', action: 'rw' })
}
const DESCRIBED = { desc: 'old', appName: 'old', configTags: 'x,y', type: 'yaml' }
for (const dataId of ['changed', 'cleared', 'deleted', 'gray']) {
  await send('POST', 'config', config(dataId, DESCRIBED))
}
await send('POST', 'config', config('gray', { content: 'beta' }), { betaIps: '127.0.0.7' })
await send('POST', 'config', config('gray', { content: 'tagged', tag: 'stopped' }))
const SETTINGS = { protectThreshold: '0.5', metadata: '{"team":"a","old":"b"}' }
for (const name of ['changed', 'reset', 'deleted', 'dns']) {
  await send(
    'POST',
    'service',
    service(name, name === 'dns' ? { metadata: 'dns.ttl=9s' } : SETTINGS),
  )
  await send('POST', 'instance', instance(name, 1, { weight: '3', metadata: '{"zone":"a"}' }))
  await sleep(1_000)
  if (name !== 'dns') await send('PUT', 'cluster', check(name, HTTP, { metadata: '{"rack":"1"}' }))
}
for (const n of [2, 3]) await send('POST', 'instance', instance('changed', n))
await sleep(SETTLE_MS)

const folder = makeDirectory()
await using cairn = await TestServer.start({ flags: ['--health.checks=false'] }, folder)

/** Runs a command, and repeats it after a temporary failure, as the guide says. */
async function run(...args: readonly string[]): Promise<string> {
  const env = { NACOS_PASSWORD: ADMIN.password, CAIRN_HTTP_PORT: String(cairn.http) }
  for (let attempt = 1; ; attempt++) {
    const { code, stdout, stderr } = await runCairn(args, { env, folder })
    if (code === EXIT.TRY_AGAIN && attempt < ATTEMPTS_MAX) continue
    assert.equal(code, 0, stdout + stderr)
    return stdout
  }
}

/** Imports Nacos, and asserts that each text is in one warning and that there are no others. */
async function expectWarnings(...texts: readonly string[]): Promise<readonly string[]> {
  const flags = ['--url', admin.url, '--username', 'nacos', '--users', '-o', 'json']
  const { warnings } = JSON.parse(await run('import', 'nacos', ...flags)) as { warnings: string[] }
  console.log(warnings.join('\n'))
  const found = warnings.map((line) => texts.find((text) => line.includes(text)) ?? line)
  assert.deepEqual(found.toSorted(), texts.toSorted())
  return warnings
}

logStep('first import')
await expectWarnings('shop/G/gray has a beta release', 'release for the tag stopped')

logStep('change and delete')
await send('DELETE', 'namespace', { namespaceId: 'closed' })
await send('PUT', 'namespace', { namespaceId: 'shop', namespaceName: 'new', namespaceDesc: '' })
await send('DELETE', 'user', { username: 'leaver' })
await send('DELETE', 'role', { role: 'demoted-role', username: 'demoted' })
const narrowed = { role: 'narrowed-role', resource: 'shop:*:*' }
await send('DELETE', 'permission', { ...narrowed, action: 'rw' })
await send('POST', 'permission', { ...narrowed, action: 'r' })
// Nacos 3.0.3 lets only the user itself change a password through this route.
const login = { username: 'rotated', password: 'first-secret' }
const rotated = await NacosAdmin.logIn(admin.port, true, login)
await rotated.send('PUT', 'user', { username: 'rotated', newPassword: 'second-secret' })
const REDESCRIBED = { content: 'b=2', desc: 'new', configTags: 'z', type: 'properties' }
await send('POST', 'config', config('changed', REDESCRIBED))
await send('DELETE', 'config', config('cleared'))
await send('POST', 'config', config('cleared'))
await send('DELETE', 'config', config('deleted'))
await send('DELETE', 'beta', config('gray'))
await send('DELETE', 'config', config('gray', { tag: 'tag_stopped' }))
for (const content of ['one', 'two']) {
  await send('POST', 'config', config('gray', { content, tag: 'running' }))
}
const CHANGED = { protectThreshold: '0.2', metadata: '{"team":"b"}' }
await send('PUT', 'service', service('changed', CHANGED))
const ownPort = { checkPort: '81', useInstancePort4Check: 'false' }
await send('PUT', 'cluster', check('changed', { type: 'TCP' }, ownPort))
await send('PUT', 'instance', instance('changed', 1, { weight: '1', metadata: '{}' }))
await send('PUT', 'instance', instance('changed', 2, { enabled: 'false' }))
await send('DELETE', 'instance', instance('changed', 3))
await send('POST', 'instance', instance('changed', 3, { clusterName: 'west' }))
for (const name of ['reset', 'dns']) {
  await send('PUT', 'service', service(name, { protectThreshold: '0', metadata: '{}' }))
}
await send('PUT', 'cluster', check('reset', { type: 'TCP' }))
await send('DELETE', 'instance', instance('deleted', 1))
await sleep(SETTLE_MS)
await send('DELETE', 'service', service('deleted'))
await sleep(SETTLE_MS)

logStep('second import')
const OF_DATA = [
  'namespace closed is in Cairn',
  'config shop/G/deleted is in Cairn',
  'shop/G/gray has a release for the tag running',
  '@@changed 127.0.0.3:9 in east is in Cairn',
  '@@deleted 127.0.0.1:9 in east is in Cairn',
  'the health check of cluster shop/DEFAULT_GROUP@@deleted east',
  'protect threshold of service shop/DEFAULT_GROUP@@deleted',
  'protect threshold of service shop/DEFAULT_GROUP@@reset',
  '@@dns keeps dns.ttl',
  'user rotated has a newer password',
  'role leaver-role of user leaver is skipped',
]
const warnings = await expectWarnings(
  ...OF_DATA,
  'cairn user delete leaver',
  'cairn role revoke demoted demoted-role',
  "cairn role disallow narrowed-role 'shop:*:*' rw",
)

logStep('run the commands of the warnings')
for (const warning of warnings) {
  const command = /remove it with cairn ((?:user|role) .*)/.exec(warning)?.[1]
  if (command !== undefined) await run(...command.replaceAll("'", '').split(' '))
}
await expectWarnings(...OF_DATA)
assert.match(await run('role', 'list'), /^narrowed-role .*shop:\*:\* r\b/m)

logStep('compare what no warning named')
const nacos = await new NacosHttpSession(`${admin.url}/nacos`).login('nacos', ADMIN.password)
const [source, copy] = await Promise.all(
  [nacos, new NacosHttpSession(`${cairn.url}/nacos`)].map(async (session) => {
    const api = await openNacos(session)
    const details = (name: string): ReturnType<typeof api.service> =>
      api.service({ namespaceId: 'shop', serviceName: `DEFAULT_GROUP@@${name}` })
    const changed = await details('changed')
    const reset = await details('reset')
    const instances = (changed?.instances ?? [])
      .filter(({ ip, clusterName }) => `${ip} ${clusterName}` !== '127.0.0.3 east')
      .map(({ healthy: _healthy, ...fields }) => JSON.stringify(fields))
    const names = ['changed', 'cleared', 'gray'].map((dataId) => {
      return { tenant: 'shop', group: 'G', dataId }
    })
    return {
      namespace: (await api.namespaces())?.find(({ namespace }) => namespace === 'shop'),
      configs: await Promise.all(names.map((name) => api.config(name))),
      settings: changed?.settings,
      clusters: new Set([changed, reset].flatMap((each) => each?.clusters ?? [])),
      instances: instances.toSorted(),
    }
  }),
)
assert.deepEqual(copy, source)
assert.equal(copy?.instances.length, 3)
logStep('every change was applied or named')
