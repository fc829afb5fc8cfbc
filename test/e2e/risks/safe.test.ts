import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually } from '../../support/eventually.ts'
import { runInProcess } from '../../support/in-process.ts'
import { IS_LONG, seedCount } from '../../support/long.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, spawnCairn, TestServer, type CairnRunResult } from '../../support/server.ts'
import { startUpstream, type Upstream } from './answers.ts'
import { APPLY, hostsOf, Shop } from './rollout.ts'

let server: TestServer
let upstream: Upstream

beforeAll(async () => {
  upstream = await startUpstream()
  const folder = makeDirectory()
  mkdirSync(join(folder, 'zones'))
  const zone = '$TTL 60\n@ SOA ns admin 1 1h 1h 1w 5\n@ NS ns1.nacos.\ncrm CNAME legacy.nacos.\n'
  writeFileSync(join(folder, 'zones/file.example.zone'), zone)
  const flags = ['--health.checks=true', `--dns.forward=${upstream.address}`]
  server = await TestServer.start({ flags }, folder)
})

afterAll(async () => {
  upstream[Symbol.dispose]()
  await server[Symbol.asyncDispose]()
})

function cairn(line: string, file = '', key?: string): Promise<CairnRunResult> {
  const { folder, url } = server
  for (const name of ['input', 'input.toml']) writeFileSync(join(folder, name), file)
  const env = key === undefined ? {} : { CAIRN_KEY: key, CAIRN_SERVER_DATA_DIR: 'none' }
  return runInProcess([...line.split(' '), '--server', url], { folder, env })
}

/** After the many lookups of an earlier test, the server records a lookup only at its next tick. */
async function lookUp(name: string, countedFor = name): Promise<void> {
  using dns = new DnsClient(server.dns)
  await dns.query(name, 'A')
  await eventually(async () => {
    expect((await cairn(`callers ${countedFor}`)).stdout).toContain('127.0.0.1')
  })
}

test('apply makes before it breaks', { timeout: 300_000 }, async () => {
  await using shop = await Shop.start([server])
  const last = seedCount(20, 1)
  await shop.replace(last)

  expect(await shop.apply([30], '', '--safe', '--dry-run')).toMatchObject({ code: 1, stderr: '' })
  const dead = await shop.apply([30], '', '--timeout=0')
  expect(dead).toMatchObject({ code: 3, stdout: '', stderr: expect.stringContaining('127.1.30.1') })
  await shop.waitForRequests()
  expect(hostsOf(last)).toContain(shop.served.at(-1))

  if (IS_LONG) {
    // Generation 32 is healthy throughout, but the file gives it no traffic.
    await shop.listen(32)
    shop.write([31, 32], 'split = { "v=32" = 0 }')
    const child = spawnCairn([...APPLY, '--server', server.url], { folder: server.folder })
    expect(String(await once(child.stderr ?? child, 'data'))).toContain('waiting')
    child.kill('SIGKILL')
    await once(child, 'exit')
    await shop.listen(31)
    expect(await shop.apply([31, 32], 'split = { "v=32" = 0 }')).toMatchObject({ code: 0 })
    await shop.waitForRequests()
    expect(hostsOf(31)).toContain(shop.served.at(-1))
    expect(shop.served.filter((host) => hostsOf(32).includes(host))).toEqual([])
  }
  expect(shop.failures).toEqual([])
})

test('a rollout that turns the check off says that it has not checked', async () => {
  const apply = 'apply input.toml --owner plain --prune --wait --safe'
  const before = `[service.plain]\ninstances = ["127.0.0.1:${server.http}"]\n`
  expect(await cairn(apply, before)).toMatchObject({ code: 0 })
  const after = '[service.plain]\ncheck = { type = "none" }\ninstances = ["127.0.0.2:80"]\n'
  const stderr = expect.stringMatching(/not checked.*127.0.0.2:80/)
  expect(await cairn(apply, after)).toMatchObject({ code: 0, stderr })
})

function formatFleet(size: number, version: number): string {
  const instances = Array.from(
    { length: size },
    (_, i) => `{ address = "127.0.3.${i + 1}:80", metadata = { v = "${version}" } }`,
  )
  const policy = `check = { type = "none" }\nroute = "v=${version}"`
  return `[service.fleet${size}]\n${policy}\ninstances = [${instances.join()}]\n`
}

test.each([40, 60])('a rollout can relabel and reroute %i instances', async (size) => {
  const apply = `apply input.toml --owner fleet${size} --prune --wait`
  expect(await cairn(apply, formatFleet(size, 1))).toMatchObject({ code: 0 })
  expect(await cairn(`${apply} --safe`, formatFleet(size, 2))).toMatchObject({ code: 0 })
})

test('names that two services swap in a rollout resolve throughout', async () => {
  const apply = 'apply input.toml --owner colours --prune --wait --safe'
  const names = ['live', 'preview']
  const swap = async (): Promise<void> => {
    names.reverse()
    const tables = ['blue', 'green'].map(
      (colour, i) =>
        `[service.${colour}]\nnames.${names[i]} = ["v=1", "*"]\n` +
        `check = { type = "none" }\ninstances = ["127.0.2.${i + 1}:80"]\n`,
    )
    expect(await cairn(apply, tables.join(''))).toMatchObject({ code: 0 })
  }
  await swap()
  using dns = new DnsClient(server.dns)
  const done = new AbortController()
  const failures = new Set<string>()
  const traffic = names.map(async (name) => {
    while (!done.signal.aborted)
      if ((await dns.addresses(`${name}.nacos`)).length === 0) failures.add(name)
  })
  try {
    for (let i = 0; i < 10; i++) await swap()
  } finally {
    done.abort()
    await Promise.all(traffic)
  }
  expect(failures).toEqual(new Set())
  await expect.poll(() => dns.addresses('live.nacos')).toEqual(['127.0.2.2'])
})

test('a drain counts beside an edit, and when metadata begins it', async () => {
  await cairn('instance add relay gone.nacos:0')
  await cairn('instance set relay gone.nacos:0 --enabled=false')
  await cairn('host drain gone.nacos')
  const enabled = await cairn('instance set relay gone.nacos:0 --enabled=true --safe')
  expect(enabled).toMatchObject({ code: 0 })
  await cairn('instance add spool 127.0.0.16:0')
  const drained = await cairn('instance set spool 127.0.0.16:0 --metadata dns.drain=true --safe')
  expect(drained).toMatchObject({ code: 3 })
})

test('a lookup of an ALIAS counts for its service, which --safe keeps', async () => {
  const add = 'record add till.corp.example ALIAS till.nacos --safe'
  expect(await cairn(add)).toMatchObject({ code: 3 })
  await cairn('instance add till 127.0.0.6:0')
  expect(await cairn(add)).toMatchObject({ code: 0 })
  await lookUp('till.corp.example', 'till.nacos')
  const { code, stdout } = await cairn('service delete till --safe -o json')
  expect(code).toBe(3)
  expect(JSON.parse(stdout)).toMatchObject([
    {
      risks: [
        { kind: 'name_in_use', name: 'till.nacos', clients: 1 },
        { kind: 'alias_without_target', name: 'till.corp.example' },
      ],
    },
  ])
  expect((await cairn('record delete till.corp.example')).stderr).toContain('127.0.0.1')
})

test('--safe keeps a name whose use is unknown, and names its callers and aliases', async () => {
  await cairn('record add new.corp.example 10.0.0.1')
  expect(await cairn('record delete new.corp.example --safe --dry-run')).toMatchObject({ code: 3 })
  expect(await cairn('record delete new.corp.example')).toMatchObject({ code: 0, stderr: '' })

  await cairn('instance add legacy 127.0.0.7:0')
  await cairn('record add shop.corp.example ALIAS legacy.nacos')
  await lookUp('legacy.nacos')
  const { code, stderr } = await cairn('service delete legacy --safe')
  expect(code).toBe(3)
  expect(stderr).toContain(
    'legacy.nacos would be deleted. 1 client has asked for it, last 127.0.0.1',
  )
  expect(stderr).not.toContain('no healthy instance')
  expect(stderr).toContain('shop.corp.example is an alias of legacy.nacos')
  expect(stderr).toContain('crm.file.example is an alias of legacy.nacos')
})

test('a subscriber does not hide that the use of a name is unknown', async () => {
  await using subscriber = createSocket('udp4')
  await once(subscriber.bind(0, '127.0.0.1'), 'listening')
  await cairn('namespace add stage --alias stg')
  await cairn('instance add pay 127.0.0.8:0 --namespace stage')
  const query = `namespaceId=stage&serviceName=pay&udpPort=${subscriber.address().port}`
  await sendRequest(`${server.url}/nacos/v1/ns/instance/list?${query}&clientIP=127.0.0.1`, {
    headers: { 'user-agent': 'Nacos-Java-Client:v1.4.1' },
  })
  const deletion = await cairn('service delete pay --namespace stage --safe --dry-run')
  expect(deletion.stderr).toContain('1 Nacos client subscribes')
  expect(deletion.stderr).not.toContain('cannot rule out')
  expect(await cairn('namespace set stage --alias test --safe --yes')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('pay.default.stg.nacos, and Cairn cannot rule out a use'),
  })
})

test('--accept retires one name, and a second mistake is still refused', async () => {
  const apply = 'apply input.toml --owner retire --prune'
  const tables = ['old', 'vital'].map((name) => `[service.${name}]\ninstances = ["127.0.0.9:1"]\n`)
  await cairn(apply, tables.join(''))
  await lookUp('old.nacos')

  const used = await cairn(`${apply} --safe`, tables[1])
  expect(used).toMatchObject({ code: 3, stderr: expect.stringMatching(/--accept old.nacos\n$/) })
  const mistake = await cairn(`${apply} --safe --accept old.nacos`, '[service]\n')
  expect(mistake.code).toBe(3)
  expect(mistake.stderr).toMatch(
    /deletes vital.nacos, .* long enough.* add --accept vital.nacos\n$/,
  )
  const accepted = await cairn(`${apply} --safe --accept OLD.nacos. --accept x.nacos`, tables[1])
  expect(accepted).toMatchObject({ code: 0, stderr: expect.stringContaining('old.nacos') })
  expect(accepted.stderr).toContain('x.nacos')
  expect(await cairn('service show old')).toMatchObject({ code: 4 })
  expect(await cairn('service delete vital --safe --accept vital.nacos')).toMatchObject({ code: 0 })
})

test('a deletion rejects an alias, and its dry run shows the risks', async () => {
  await cairn('instance add kept 127.0.0.10:1')
  await cairn('instance add last 127.0.0.10:0')
  await cairn('record add cname.kept.example CNAME kept.nacos')
  await cairn('record add alias.kept.example ALIAS kept.nacos')
  await cairn('record add *.wild.kept.example CNAME kept.nacos')
  await cairn('record add chain.kept.example CNAME alias.kept.example')
  for (const alias of ['cname', 'alias', 'any.wild', 'chain']) {
    const { code, stdout, stderr } = await cairn(
      `service delete ${alias}.kept.example --accept-all`,
    )
    expect([code, stdout]).toEqual([2, ''])
    const type = alias === 'alias' ? 'ALIAS' : 'CNAME'
    expect(stderr).toContain(`cairn record delete ${alias}.kept.example ${type}\n`)
    expect(stderr).toContain('cairn service delete kept\n')
  }
  await cairn('record add alias.kept.example TXT neighbour')
  expect(await cairn('record delete alias.kept.example ALIAS --accept-all')).toMatchObject({
    code: 0,
  })
  expect((await cairn('record list alias.kept.example')).stdout).toContain('neighbour')
  expect((await cairn('service delete kept.nacos --dry-run')).stderr).not.toContain('leads to')

  const remove = 'instance delete last 127.0.0.10:0 --dry-run'
  expect(await cairn(`${remove} --safe`)).toMatchObject({ code: 3 })
  expect(JSON.parse((await cairn(`${remove} -o json`)).stdout)).toMatchObject([
    { changed: true, dryRun: true, risks: [{ kind: 'no_healthy_instance' }] },
  ])
  for (const name of ['kept', 'last'])
    expect((await cairn(`instance list ${name}`)).stdout).toContain('127.0.0.10')
})

test('a name with one dead host name can still lose its working one', async () => {
  await cairn('instance add east 127.0.0.8:0')
  await cairn('instance add front east.nacos:0')
  await cairn('instance add front west.nacos:0 --accept front.nacos')
  expect(await cairn('instance delete front east.nacos:0 --safe')).toMatchObject({ code: 3 })
  expect(await cairn('service delete front --safe')).toMatchObject({ code: 3 })
  expect(await cairn('instance delete front west.nacos:0 --safe')).toMatchObject({ code: 0 })
})

test('a record that takes a name from a wildcard is a risk', async () => {
  await cairn('zone add wild.corp.example')
  await cairn('record add *.wild.corp.example 10.0.0.2')
  const { code, stderr } = await cairn('record add _acme.app.wild.corp.example TXT x --safe')
  expect(code).toBe(3)
  expect(stderr).toContain(' app.wild.corp.example would no longer get the A records of *.wild')
})

test('an alias overrides an outside name only if its target exists', async () => {
  const override = 'record add www.shop.example CNAME'
  expect(await cairn(`${override} typo.elsewhere.example`)).toMatchObject({ code: 3 })
  expect(await cairn(`${override} www.elsewhere.example`)).toMatchObject({ code: 0 })
})

test('an alias whose outside target is missing has nothing to lose', async () => {
  const repoint = 'record set lost.shop.example CNAME'
  for (const target of ['typo.elsewhere.example', 'other-typo.elsewhere.example']) {
    const stderr = expect.stringContaining(target)
    expect(await cairn(`${repoint} ${target}`)).toMatchObject({ code: 0, stderr })
  }
})

function listAsked(): ReadonlySet<string> {
  return new Set(upstream.asked.filter((name) => /^h|\.arpa$/.test(name)))
}

test('an import asks the upstream server about its 20 shortest names', async () => {
  const names = Array.from({ length: 30 }, (_, i) => `${'h'.repeat(30 - i)}.site.example`)
  const hosts = [...names, 'hhshort'].map((name, i) => `10.1.0.${i + 1} ${name}\n`).join('')
  await cairn('record import input --dry-run --skip-upstream', hosts)
  expect(listAsked()).toEqual(new Set())
  const { code, stderr } = await cairn('record import input --safe', hosts)
  expect(listAsked()).toEqual(new Set(names.slice(10)))
  expect([code, stderr]).toEqual([0, 'note: did not check 10 outside names\n'])
})

test('apply warns of a namespace that does not exist', async () => {
  const file = 'namespace = "prdo"\n[service.a]\nttl = 1\n'
  expect((await cairn('apply input.toml --dry-run', file)).stderr).toContain(
    'namespace prdo does not',
  )
})

function formatDatabase(password: string): string {
  writeFileSync(join(server.folder, 'password'), password, { mode: 0o600 })
  return '[service.db]\ncheck = { type = "postgres", user = "m", password_file = "password" }\n'
}

test('a reader checks files, and learns neither a password nor an alias', async () => {
  await cairn('apply input.toml --owner db', formatDatabase('right'))
  await cairn('record add secret.corp.example db.nacos')
  await cairn('user add boss --admin --generate')
  await cairn('user add ci --without-password')
  await cairn('role grant ci reader@public')
  const key = /cairn_\S+/.exec((await cairn('key add ci')).stdout)?.[0]
  expect(await cairn('auth enable --yes')).toMatchObject({ code: 0 })

  const check = 'apply input.toml --owner db --prune --dry-run -o json'
  const right = await cairn(check, formatDatabase('right'), key)
  expect(right).toMatchObject({ code: 0, stdout: expect.stringContaining('write permission') })
  expect(await cairn(check, formatDatabase('wrong'), key)).toEqual(right)
  expect((await cairn('apply input.toml', formatDatabase('wrong'), key)).code).toBe(77)
  const elsewhere = await cairn(check, 'namespace = "prd"\n[service.a]\nttl = 1\n', key)
  expect(elsewhere).toMatchObject({ code: 77, stderr: expect.stringContaining('role reader@prd') })
  const pruned = await cairn(`${check} --safe`, '[service]\n', key)
  expect(pruned).toMatchObject({ code: 3, stderr: expect.stringContaining('1 risk not shown') })
  expect(JSON.stringify(pruned)).not.toContain('secret')
  expect((await cairn('callers a.wild.corp.example', '', key)).stderr).toContain('may not read')
})
