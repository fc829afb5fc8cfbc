import { expect, test, vi } from 'vitest'
import { ref } from '../../../core/registry/build.ts'
import { HttpFixture } from '../fixture.ts'
import { as, securedFixture } from '../secured-fixture.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import type { ClientCommandContext } from '../../../../src/app/cli/command-types.ts'
import { runHost } from '../../../../src/app/cli/host/commands.ts'
import { confirmDrain } from '../../../../src/app/cli/services/confirm-drain.ts'
import type { HostArgs, HostVerb } from '../../../../src/app/cli/host/usage.ts'
import { parseRoleName } from '../../../../src/core/auth/ids.ts'
import { parseRight } from '../../../../src/core/auth/permissions.ts'
import type { PushCallback } from '../../../../src/engine/push-delivery.ts'

const IP = '127.0.0.7'
const DRAIN = `/cairn/v1/hosts/drain?ip=${IP}&keep=true`
const REGISTER = `POST /nacos/v1/ns/instance?ip=${IP}`

interface Terminal {
  readonly context: ClientCommandContext
  /** Returns the output since the last call. */
  readonly read: () => string
  readonly host: (verb: HostVerb, ...flags: readonly string[]) => Promise<string>
}

async function openTerminal(http: HttpFixture, isPiped = false): Promise<Terminal> {
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  const parts: string[] = []
  const write = (part: string): void => void parts.push(part)
  const context = {
    url,
    write,
    writeStderr: isPiped ? () => undefined : write,
  } as ClientCommandContext
  const read = (): string => parts.splice(0).join('')
  const host: Terminal['host'] = async (verb, ...names) => {
    const flags = new Map(names.map((name) => [name, 'true'])) as HostArgs['flags']
    await runHost({ verb, positionals: [IP], flags, output: 'table', mayAsk: false }, context)
    return read()
  }
  return { context, read, host }
}

test("a host's drain and its end reach no further than the caller may write", async () => {
  await using http = await securedFixture({
    ann: 'public:*:naming/a',
    bob: 'public:*:naming/b',
    eve: 'public:*:config/*',
  })
  const start = async (port: number): Promise<readonly number[]> => {
    const counts = []
    for (const name of ['a', 'b']) {
      await http.text(`${REGISTER}&serviceName=${name}&port=${port}&${as('ops')}`)
      counts.push((await http.hosts(`serviceName=${name}&${as('ops')}`)).split(IP).length - 1)
    }
    return counts
  }
  await start(1)
  expect((await http.request(`POST ${DRAIN}&${as('eve')}`)).status).toBe(403)
  expect(await http.json(`POST ${DRAIN}&${as('ann')}`)).toMatchObject({
    instances: [{ name: 'a' }],
  })
  expect(await start(2)).toEqual([0, 2])
  expect(await http.json(`GET /cairn/v1/host?ip=${IP}&${as('bob')}`)).toMatchObject({ rules: [] })
  expect(await http.json(`GET /cairn/v1/host/traffic?ip=${IP}&${as('ann')}`)).toMatchObject({
    instances: [],
  })
  expect(await http.json(`DELETE ${DRAIN}&${as('bob')}`)).toMatchObject({ changed: false })
  await http.member.accountAdmin.addPermission(
    internalGrant({ action: 'admin' }),
    parseRoleName('role-of-ann'),
    parseRight('*', 'r'),
  )
  const denied = { name: 'b', error: { code: 'permission_denied' } }
  expect(await http.json(`POST ${DRAIN}&${as('ann')}`)).toMatchObject({
    instances: [{}, {}, denied, denied],
  })
  expect(await start(3)).toEqual([0, 3])
  await http.text(`POST ${DRAIN}&${as('ops')}`)
  expect(await http.json(`DELETE ${DRAIN}&${as('bob')}`)).toMatchObject({
    changed: false,
    otherDrains: [{ by: 'ops' }],
  })
  await http.text(`DELETE ${DRAIN}&force=true&${as('bob')}`)
  expect(await start(4)).toEqual([0, 3])
  expect(await http.json(`DELETE ${DRAIN}&${as('ops')}`)).toMatchObject({
    otherDrains: [{ by: 'ann' }],
  })
  await http.text(`DELETE ${DRAIN}&force=true&${as('ops')}`)
  expect(await start(5)).toEqual([5, 5])
})

test('a host without instances needs --allow-empty, and is then listed', async () => {
  await using http = new HttpFixture()
  const { host } = await openTerminal(http)
  expect((await http.request(`POST ${DRAIN}`)).status).toBe(404)
  await expect(host('drain', 'keep')).rejects.toMatchObject({ code: 'not_found' })
  const output = await host('drain', 'keep', 'allow-empty', 'wait')
  expect(output).toContain('cannot tell')
  expect(output).not.toContain('expired')
  expect(await host('drain', 'keep')).toContain('no changes')
  expect(await host('list')).toMatch(/127\.0\.0\.7\s+drained/)
  expect(await host('show')).toContain('new instances are drained until')
  expect(await host('undrain')).toBe(`instances that register on ${IP} get traffic again\n`)
  expect(await host('list')).toContain('no hosts found')
})

test('a client that undrains each listed address ends the rule, if it may', async () => {
  await using http = await securedFixture({ ann: 'public:*:naming/a' })
  const send = (route: string, name: string, user = 'ops'): Promise<string> =>
    http.text(`${route}?ip=${IP}&port=1&serviceName=${name}&${as(user)}`)
  const show = (user = 'ops'): Promise<unknown> =>
    http.json(`GET /cairn/v1/host?ip=${IP}&${as(user)}`)
  for (const name of ['a', 'b']) await send('POST /nacos/v1/ns/instance', name)
  await http.text(`POST ${DRAIN}&${as('ops')}`)
  await send('DELETE /nacos/v1/ns/instance', 'b')
  expect(await show()).toMatchObject({ kept: [{ name: 'b', port: 1 }] })
  expect(await show('ann')).toMatchObject({ kept: [] })
  await send('DELETE /cairn/v1/host/drain', 'b')
  await send('DELETE /cairn/v1/host/drain', 'a', 'ann')
  expect(await show()).toMatchObject({ kept: [], rules: [{ by: 'ops' }] })
  await send('DELETE /cairn/v1/host/drain', 'a')
  expect(await show()).toMatchObject({ rules: [] })
})

test('piped output has one line for each instance, even a disabled or stopped one', async () => {
  await using http = new HttpFixture()
  const { host } = await openTerminal(http, true)
  await http.text(`${REGISTER}&serviceName=a&port=1`)
  await http.text(`${REGISTER}&serviceName=a&port=2&enabled=false`)
  const both = `drained a ${IP}:1\ndrained a ${IP}:2\n`
  const rule = `instances that register on ${IP} are drained until cairn host undrain\n`
  expect(await host('drain')).toBe(both + rule)
  await http.text(`DELETE /nacos/v1/ns/instance?ip=${IP}&serviceName=a&port=1`)
  expect(await host('show')).toContain('drained, not registered')
  expect(await host('undrain')).toContain(`undrained a ${IP}:1\n`)
})

test('--wait fails while a member serves the host, and only names who is silent', async () => {
  await using http = new HttpFixture()
  const { context, read } = await openTerminal(http)
  const confirm = (isOwn = true): Promise<boolean> =>
    confirmDrain(context, { ip: IP, coversNacos: true, includes: () => isOwn }, 0)
  await http.text(`${REGISTER}&serviceName=a&port=1`)
  await expect(confirm()).rejects.toThrow(`still serves a ${IP}:1`)
  expect(await confirm(false)).toBe(true)
  const pushes: PushCallback[] = []
  http.member.subscriptions.subscribe(internalGrant({ action: 'read', service: ref('a') }), {
    client: { id: 'c', ip: '127.0.0.9', port: 9, agent: '', app: '' },
    push: (_, end) => void pushes.push(end),
  })
  await http.text(`POST ${DRAIN}`)
  for (const ms of [0, 600]) {
    http.clock.pass(ms)
    expect([await confirm(), read()]).toEqual([true, expect.stringContaining('127.0.0.9:9')])
  }
  pushes[0]?.('taken')
  expect([await confirm(), read()]).toEqual([true, ''])
  vi.spyOn(http.member.hostTraffic, 'read').mockResolvedValue({
    instances: [],
    missedMembers: ['b'],
  })
  expect([await confirm(), read()]).toEqual([false, expect.stringContaining('member b')])
})

test('a drain that leaves only a rolled-back canary is refused, or takes the name down', async () => {
  await using http = new HttpFixture()
  const { host } = await openTerminal(http)
  await http.text('POST /nacos/v1/ns/service?serviceName=a', 'metadata={"dns.split":"v=2:0"}')
  await http.text(`${REGISTER}&serviceName=a&port=1`)
  await http.text('POST /nacos/v1/ns/instance?serviceName=a&ip=127.0.0.8&port=1&metadata={"v":"2"}')
  const status = (): Promise<string> => {
    http.clock.pass(1_000)
    return http.text('GET /cairn/v1/services')
  }
  expect(await status()).not.toContain('zero_share')
  await expect(host('drain')).rejects.toThrow('puts a.nacos at risk')
  expect(await host('drain', 'accept-all')).toContain('a.nacos would have no healthy instance')
  expect(await status()).toMatch(/"down".*"only_zero_share"/)
})
