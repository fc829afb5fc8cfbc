import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { parseAccountName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'
import { as, securedFixture } from '../../adapters/http/secured-fixture.ts'
import { runBesideOthers } from '../../support/in-process.ts'

const ADMIN = internalGrant({ action: 'admin' })
const NACOS_TERMS = /group|cluster|DEFAULT|subscri|ephemeral|persistent/
const INSTANCE = 'POST /nacos/v1/ns/instance?port=80&ephemeral=false'
/** Commands refuse to send some changes to a server that is too old. */
const SERVER = { version: '0.13.0' }

let http: HttpFixture
let url = ''

afterEach(() => http[Symbol.asyncDispose]())

/** Runs a command, and returns all that it has printed. */
async function cairn(line: string, env: Record<string, string> = {}): Promise<string> {
  const { stdout, stderr } = await runBesideOthers(line.split(' '), { CAIRN_SERVER: url, ...env })
  return stdout + stderr
}

function useTerminal(): void {
  const { isTTY } = process.stdout
  Object.assign(process.stdout, { isTTY: true, hasColors: () => false })
  onTestFinished(() => void Object.assign(process.stdout, { isTTY }))
}

describe('the terms of Nacos', () => {
  beforeEach(async () => {
    http = new HttpFixture(SERVER)
    url = await http.server.listen({ host: '127.0.0.1', port: 0 })
    for (const ip of ['10.0.0.1', '10.0.0.2'])
      await http.text(`${INSTANCE}&serviceName=web&ip=${ip}`)
  })

  test.each([
    ['service list', 'web.nacos'],
    ['service show web', '10.0.0.1:80'],
    ['instance list web', '10.0.0.1:80'],
    ['callers web', 'DNS clients'],
    ['host show 10.0.0.1', 'web'],
    ['instance drain web 10.0.0.1:80', 'web 10.0.0.1:80 is drained'],
    ['instance delete web 10.0.0.1:80 --dry-run', 'would deregister web 10.0.0.1:80\n'],
    ['instance delete web 10.0.0.1:80', 'deregistered web 10.0.0.1:80\n'],
  ])('are not on the terminal of a site with only the defaults: %s', async (line, expected) => {
    useTerminal()
    const output = await cairn(line)
    expect(output).toContain(expected)
    expect(output).not.toMatch(NACOS_TERMS)
    expect(output).not.toMatch(/GROUP|CLUSTER|KIND|Group|Subscribers/)
  })

  test('are on the terminal of a site that uses them', async () => {
    useTerminal()
    await http.text(`${INSTANCE}&serviceName=cart&groupName=shop&ip=10.0.0.1`)
    await http.text('POST /nacos/v1/ns/instance?serviceName=web&ip=10.0.0.3&port=80&clusterName=HZ')
    await http.text('GET /nacos/v1/ns/instance/list?serviceName=web&udpPort=9&clientIP=127.0.0.1')
    expect(await cairn('service list')).toMatch(/GROUP.*\n(?:.*\n)?cart .* shop /)
    expect(await cairn('service show cart --group shop')).toMatch(/^Group +shop$/m)
    const instances = await cairn('instance list web')
    expect(instances).toMatch(/^10\.0\.0\.1:80 .* DEFAULT +persistent$/m)
    expect(instances).toMatch(/^10\.0\.0\.3:80 .* HZ +ephemeral$/m)
    expect(await cairn('callers web')).toMatch(/^Subscribers +1$/m)
    expect(await cairn('instance delete web 10.0.0.3:80')).toContain('(ephemeral, cluster HZ)')
  })

  test('stay in a pipe', async () => {
    expect(await cairn('instance list web')).toMatch(/^10\.0\.0\.1:80 .* DEFAULT +persistent$/m)
    expect(await cairn('callers web')).toMatch(/^Subscribers +0$/m)
    expect(await cairn('instance delete web 10.0.0.1:80')).toContain(
      '(persistent, cluster DEFAULT)',
    )
  })

  test('stay in JSON, even on a terminal', async () => {
    useTerminal()
    expect(await cairn('service show web -o json')).toContain('"DEFAULT_GROUP@@web"')
    const deleted = await cairn('instance delete web 10.0.0.1:80 -o json')
    expect(deleted).toContain('(persistent, cluster DEFAULT)')
  })

  test.each([
    ['DEFAULT_GROUP', '"web in public has no instance'],
    ['shop', '"shop@@web in public has no instance'],
  ])("are in the API's errors only for another group than the default: %s", async (group, text) => {
    const query = `serviceName=web&groupName=${group}&ip=10.0.0.9&port=80`
    expect(await http.text(`GET /cairn/v1/instance/checks?${query}`)).toContain(text)
  })
})

function register(query: string): Promise<string> {
  return http.text(`${INSTANCE}&${query}&${as('ops')}`)
}

async function drainAndUndrain(account: string): Promise<readonly string[]> {
  const options = { endsAt: undefined, note: '' }
  const key = await http.member.accountAdmin.addKey(ADMIN, parseAccountName(account), options)
  const env = { CAIRN_KEY: key ?? '' }
  const drained = await cairn('host drain 10.0.0.1', env)
  const undrained = await cairn('host undrain 10.0.0.1', env)
  expect(drained).toContain('drained web 10.0.0.1:80')
  expect(undrained).toContain('undrained web 10.0.0.1:80')
  return [drained, undrained]
}

describe('the warning that a host may have more instances', () => {
  const WARNING = 'this covers only what you may read in public; the host may have more'

  beforeEach(async () => {
    http = await securedFixture(
      { deploy: 'public:*:naming/*', team: 'public:*:naming/web' },
      SERVER,
    )
    url = await http.server.listen({ host: '127.0.0.1', port: 0 })
    for (const ip of ['10.0.0.1', '10.0.0.2']) await register(`serviceName=web&ip=${ip}`)
  })

  test('is not given to a user who may read every service of the site', async () => {
    for (const output of await drainAndUndrain('deploy')) expect(output).not.toContain('warning')
  })

  test('is given once another namespace has a service, which it does not name', async () => {
    await register('serviceName=ledger&namespaceId=finance&ip=10.0.0.1')
    for (const output of await drainAndUndrain('deploy')) {
      expect(output).toContain(WARNING)
      expect(output).not.toMatch(/finance|ledger/)
    }
    for (const output of await drainAndUndrain('ops')) expect(output).not.toContain(WARNING)
  })

  test('is given to a user who may read only a part of a namespace', async () => {
    await register('serviceName=ledger&ip=10.0.0.1')
    for (const output of await drainAndUndrain('team')) expect(output).toContain(WARNING)
  })
})
