/** The parts of a release that the judge does not see: messages, repeats and ways out. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { runInProcess } from '../../support/in-process.ts'
import { IS_LONG } from '../../support/long.ts'
import { eventually, spawnCairn, TestServer, type CairnRunResult } from '../../support/server.ts'
import { Backends } from './backends.ts'

/** No scheduled check follows the first few, so a release depends on the checks that it starts. */
const CHECK = 'check = { type = "http", path = "/ok", interval = "1h", rise = 1, fall = 1 }'
const FAST_CHECK = CHECK.replace('1h', '1s')

let server: TestServer
let backends: Backends

beforeAll(async () => {
  // One test counts the checks of 1,000 services on one host. The default limit would skip some.
  const flags = ['--health.checks=true', '--health.checks-per-host=3000']
  server = await TestServer.start({ flags })
  backends = new Backends(await freeHttpPort())
})

afterAll(async () => {
  backends[Symbol.dispose]()
  await server[Symbol.asyncDispose]()
})

function cairn(line: string): Promise<CairnRunResult> {
  return runInProcess([...line.split(' '), '--server', server.url], { folder: server.folder })
}

/** Returns an instance of a service file. */
function at(host: string, options = ''): string {
  return `{ address = "${host}:${backends.port}"${options === '' ? '' : `, ${options}`} }`
}

/** Writes a service's file, and returns the command that applies it. */
function write(name: string, instances: readonly string[], policy = CHECK): string {
  const text = `[service.${name}]\n${policy}\ninstances = [${instances.join(', ')}]\n`
  writeFileSync(join(server.folder, `${name}.toml`), text)
  return `apply ${name}.toml --owner ${name} --wait`
}

function release(...file: Parameters<typeof write>): Promise<CairnRunResult> {
  return cairn(write(...file))
}

/** Like `release`, but ends after the first round of trials. */
function releaseAtOnce(...file: Parameters<typeof write>): Promise<CairnRunResult> {
  return cairn(`${write(...file)} --timeout 0`)
}

async function start(...hosts: readonly string[]): Promise<void> {
  for (const host of hosts) await backends.start(host, ['/ok', '/ready'])
}

async function expectAnswer(name: string, ...hosts: readonly string[]): Promise<void> {
  using dns = new DnsClient(server.dns)
  await eventually(async () => {
    expect((await dns.addresses(`_all.${name}.nacos`)).toSorted()).toEqual(hosts)
  })
}

test('a failed release explains itself, and each repeat checks again', async () => {
  const [old, first, second] = ['127.3.1.1', '127.3.1.2', '127.3.1.3']
  await start(old, first)
  await release('repeat', [at(old)])
  const replacement = [at(first), at(second)]
  const failed = await releaseAtOnce('repeat', replacement)
  expect(failed.code).toBe(3)
  expect(failed.stderr).toContain(`${second}:${backends.port} fails its check: connection refused`)
  expect(failed.stderr).toContain('--accept repeat.nacos')

  expect((await cairn('service show repeat')).stdout).not.toContain(first)

  await start(second)
  backends.stop(first)
  const repeated = await releaseAtOnce('repeat', replacement)
  expect(repeated).toMatchObject({
    code: 3,
    stderr: expect.stringMatching(/127\.3\.1\.2:\d+ fails/),
  })
  await expectAnswer('repeat', old)

  await start(first)
  expect(await release('repeat', replacement)).toMatchObject({ code: 0 })
  await expectAnswer('repeat', first, second)
})

test('a failed release leaves nothing to undo, and --accept forces it', async () => {
  const [old, dead] = ['127.3.2.1', '127.3.2.2']
  await start(old)
  await release('force', [at(old)])
  expect(await releaseAtOnce('force', [at(dead)])).toMatchObject({ code: 3 })
  expect(await release('force', [at(old)])).toMatchObject({ code: 0, stdout: 'no changes\n' })

  const forced = await cairn(
    `${write('force', [at(dead)])} --prune --timeout 0 --accept force.nacos`,
  )
  expect(forced.stderr).toContain('the files are applied, but 1 name is not up')
  await expectAnswer('force')
})

test('a stopped standby, a disabled instance and an idle colour hold up nothing', async () => {
  const blue = 'metadata = { colour = "blue" }'
  const policy = `${CHECK}\nroute = "colour=blue"`
  await start('127.3.3.1', '127.3.3.2')
  await release('idle', [at('127.3.3.1', blue)], policy)
  const instances = [
    at('127.3.3.2', blue),
    at('127.3.3.3', `${blue}, standby = true`),
    at('127.3.3.4', `${blue}, enabled = false`),
    at('127.3.3.5', 'metadata = { colour = "green" }'),
  ]
  const { code, stderr } = await release('idle', instances, policy)
  expect(code, stderr).toBe(0)
  expect(stderr.match(/127[\d.]+(?=:\d+ of idle.nacos gets no traffic)/g)).toEqual([
    '127.3.3.3',
    '127.3.3.5',
  ])
  await expectAnswer('idle', '127.3.3.2')
})

test('a mistyped check changes nothing, and a right one may come with a new instance', async () => {
  const hosts = ['127.3.4.1', '127.3.4.2', '127.3.4.3'] as const
  await start(...hosts)
  await release('typo', [at(hosts[0]), at(hosts[1])])
  await expectAnswer('typo', hosts[0], hosts[1])
  const typo = await releaseAtOnce('typo', [at(hosts[0]), at(hosts[1])], CHECK.replace('ok', 'okk'))
  expect(typo).toMatchObject({ code: 3, stdout: '' })
  expect(typo.stderr).toMatch(/127\.3\.4\.1:\d+ fails the new check: HTTP 404/)
  expect((await cairn('export typo')).stdout).not.toContain('okk')

  const replaced = await release('typo', [at(hosts[0]), at(hosts[2])], CHECK.replace('ok', 'ready'))
  expect(replaced).toMatchObject({ code: 0 })
  await expectAnswer('typo', hosts[0], hosts[2])
})

function withCanary(percent: number): string {
  return `${CHECK}\nsplit = { "v=2" = ${percent} }`
}

test('a share grows only for a canary that works', async () => {
  const instances = [at('127.3.5.1'), at('127.3.5.2', 'metadata = { v = "2" }')]
  await start('127.3.5.1', '127.3.5.2')
  await release('canary', instances.slice(0, 1))
  expect(await release('canary', instances, withCanary(5))).toMatchObject({ code: 0 })
  expect(await release('canary', instances, withCanary(20))).toMatchObject({ code: 0 })
  backends.stop('127.3.5.2')
  expect(await releaseAtOnce('canary', instances, withCanary(50))).toMatchObject({ code: 3 })
  expect(await release('canary', instances, withCanary(0))).toMatchObject({ code: 0 })
})

test('turning a check off revives no instance, and the ways back work', async () => {
  const hosts = ['127.3.6.1', '127.3.6.2', '127.3.6.3'] as const
  const instances = hosts.map((host) => at(host))
  await start(...hosts)
  await release('off', instances)
  await expectAnswer('off', ...hosts)
  for (const host of hosts.slice(1)) backends.stop(host)
  await cairn('service set off check=tcp,fall=1,rise=1')
  await expectAnswer('off', hosts[0])

  const advice = /127\.3\.6\.2:\d+ .*stays unhealthy; to bring it back/
  write('off', instances, 'check = { type = "none" }')
  const preview = await cairn('apply off.toml --owner off --dry-run')
  expect(preview.stderr).toMatch(advice)
  expect((await cairn('service set off check=none')).stderr).toMatch(advice)
  const { stdout } = await cairn('why off')
  expect(stdout).toContain('to bring it back')
  expect(stdout).not.toContain('checks are failing')
  await expectAnswer('off', hosts[0])

  await start(...hosts.slice(1))
  await cairn(`instance delete off ${hosts[1]}:${backends.port}`)
  await cairn(`instance add off ${hosts[1]}:${backends.port}`)
  await expectAnswer('off', hosts[0], hosts[1])
  await cairn('service set off check=tcp,rise=1')
  await expectAnswer('off', ...hosts)
})

/** Stops an instance that has `FAST_CHECK`, and waits until it is unhealthy. */
async function stopAndNotice(name: string, host: string): Promise<void> {
  backends.stop(host)
  await eventually(async () => {
    expect((await cairn(`instance list ${name}`)).stdout).toMatch(RegExp(`${host}:.*unhealthy`))
  })
}

test('with --safe, a name that fails open keeps its instance until a new one works', async () => {
  const [old, next] = ['127.3.7.1', '127.3.7.2']
  await start(old)
  await release('open', [at(old)], FAST_CHECK)
  await stopAndNotice('open', old)
  const replace = `${write('open', [at(next)], FAST_CHECK)} --safe`
  expect(await cairn(`${replace} --timeout 0`)).toMatchObject({ code: 3 })
  await expectAnswer('open', old)

  await start(next)
  expect(await cairn(replace)).toMatchObject({ code: 0 })
  await expectAnswer('open', next)
})

const BLUE = 'metadata = { colour = "blue" }'
const GREEN = 'metadata = { colour = "green" }'

function routeTo(colour: string, check = FAST_CHECK): string {
  return `${check}\nroute = "colour=${colour}"`
}

test('a colour that starts only in part gets the verdict that a repeat would give', async () => {
  const [blue, repaired, dead] = ['127.3.8.1', '127.3.8.2', '127.3.8.3']
  const instances = [at(blue, BLUE), at(repaired, GREEN), at(dead, GREEN)]
  // An instance that has never passed would count as new, and hold up the switch.
  await start(blue, repaired, dead)
  await release('partly', instances, routeTo('blue'))
  await eventually(async () =>
    expect((await cairn('service show partly')).stdout).not.toContain('pending'),
  )
  for (const ip of [repaired, dead]) await stopAndNotice('partly', ip)
  expect(await releaseAtOnce('partly', instances, routeTo('green'))).toMatchObject({ code: 3 })

  const flip = cairn(`${write('partly', instances, routeTo('green'))} --prune --timeout 2`)
  await sleep(500)
  await start(repaired)
  const { code, stderr } = await flip
  expect(code, stderr).toBe(0)
  expect(stderr).toMatch(/127\.3\.8\.3:\d+ of partly.nacos gets no traffic/)
  await expectAnswer('partly', repaired)
})

test('the old colour serves until the switch, although it fails the new check', async () => {
  const [blue, green, spare] = ['127.3.9.1', '127.3.9.2', '127.3.9.3']
  const instances = [at(blue, BLUE), at(green, GREEN), at(spare, `${BLUE}, standby = true`)]
  await backends.start(blue, ['/ok'])
  await start(green, spare)
  await release('moved', instances, routeTo('blue'))
  await eventually(() => expect(backends.checkCounts.get(green)).toBeGreaterThan(1))
  await stopAndNotice('moved', green)
  await backends.start(green, ['/ready'])

  using dns = new DnsClient(server.dns)
  const answers = new Set<string>()
  const check = FAST_CHECK.replace('/ok', '/ready').replace('rise = 1', 'rise = 5')
  const flip = release('moved', instances, routeTo('green', check))
  do answers.add((await dns.addresses('moved.nacos')).join())
  while ((await Promise.race([flip, sleep(20)])) === undefined)
  expect(await flip).toMatchObject({ code: 0 })
  expect(answers.difference(new Set([blue, green]))).toEqual(new Set())
  await expectAnswer('moved', green)
  expect((await cairn('export moved')).stdout).toMatch(/rise = 5, fall = 1\b/)
})

test('a change that begins to move traffic during the wait tries its new instances', async () => {
  const [kept, pruned, added] = ['127.3.30.1', '127.3.30.2', '127.3.30.3']
  await backends.start(kept, ['/ok'])
  await release('late', [at(kept), at(pruned)], FAST_CHECK)
  // The command waits for `kept` to pass the new check. Pruning a dead instance moves nothing.
  const check = FAST_CHECK.replace('/ok', '/ready')
  const late = cairn(`${write('late', [at(kept), at(added)], check)} --prune --timeout 10`)
  await sleep(500)
  await start(pruned, added)
  await eventually(() => expect(backends.checkCounts.has(added)).toBe(true))
  backends.stop(kept)
  await start(kept)
  expect(await late).toMatchObject({ code: 0 })
  await expectAnswer('late', kept, added)
})

test('the advice for an emergency covers the aliases of the name', async () => {
  const instances = [at('127.3.31.1', BLUE), at('127.3.31.2', GREEN)]
  await start('127.3.31.1')
  await release('aliased', instances, routeTo('blue'))
  expect(await cairn('record add shop.corp.example aliased.nacos')).toMatchObject({ code: 0 })
  const flip = `${write('aliased', instances, routeTo('green'))} --prune --timeout 0`
  const [, flags] = /To switch anyway, add (.*)/.exec((await cairn(flip)).stderr) ?? []
  expect(flags).toContain('--accept shop.corp.example')
  expect((await cairn(`${flip} ${flags}`)).stderr).toContain('the files are applied')
})

test('a canary with 0% is promoted in the two runs that the refusal advises', async () => {
  const [stable, canary] = [at('127.3.32.1'), at('127.3.32.2', 'metadata = { v = "2" }')]
  await start('127.3.32.1', '127.3.32.2')
  await release('promoted', [stable, canary], withCanary(0))
  const stderr = expect.stringContaining('first give them 100% in the split')
  expect(await release('promoted', [canary])).toMatchObject({ code: 3, stderr })
  expect(await release('promoted', [stable, canary], withCanary(100))).toMatchObject({ code: 0 })
  expect(await release('promoted', [canary])).toMatchObject({ code: 0 })
  await expectAnswer('promoted', '127.3.32.2')
})

/** Returns 60 instances, which are more than one write holds. */
function listFleet(version: number): readonly string[] {
  const label = `metadata = { v = "${version}" }`
  return Array.from({ length: 60 }, (_, i) => at(`127.3.${10 + version}.${i + 1}`, label))
}

function withRoute(version: number): string {
  return `check = { type = "none" }\nroute = "v=${version}"`
}

test('new routing for many instances takes one run', async () => {
  expect(await release('fleet', listFleet(1), withRoute(1))).toMatchObject({ code: 0 })
  const { code, stderr } = await release('fleet', listFleet(2), withRoute(2))
  expect(code, stderr).toBe(0)
  const { stdout } = await cairn('instance list fleet')
  expect(stdout.match(/127\.3\.\d+\./g)).toEqual(Array.from({ length: 60 }, () => '127.3.12.'))
})

test.runIf(IS_LONG)('all instances of a large service are tried', async () => {
  const hosts = Array.from({ length: 200 }, (_, i) => `127.3.20.${i + 1}`)
  await start('127.3.21.1', ...hosts.slice(0, -1))
  await release('large', [at('127.3.21.1')])
  const instances = hosts.map((host) => at(host))
  const failed = await cairn(`${write('large', instances)} --prune --timeout 5`)
  expect(failed.stderr.match(/^large.nacos: [\d.]+/gm)).toEqual(['large.nacos: 127.3.20.200'])
  await start('127.3.20.200')
  expect(await release('large', instances)).toMatchObject({ code: 0 })
})

test.runIf(IS_LONG)('a file of 1,000 unchanged services starts no check', async () => {
  await start('127.3.22.1')
  const tables = Array.from({ length: 1_000 }, (_, i) => {
    return `[service.many${i}]\n${CHECK}\ninstances = [${at('127.3.22.1')}]\n`
  })
  writeFileSync(join(server.folder, 'many.toml'), tables.join(''))
  const apply = 'apply many.toml --owner many'
  // On a busy host, the server can respond too late to so many new services.
  await eventually(async () => expect(await cairn(apply)).toMatchObject({ code: 0 }))
  // Each instance gets three checks before the long interval begins.
  await eventually(() => expect(backends.checkCounts.get('127.3.22.1')).toBe(3_000))
  expect(await cairn(`${apply} --wait`)).toEqual({ code: 0, stdout: 'no changes\n', stderr: '' })
  expect(backends.checkCounts.get('127.3.22.1')).toBe(3_000)
})

test.runIf(IS_LONG)('a release that is killed while it waits can be repeated', async () => {
  await start('127.3.23.1')
  await release('killed', [at('127.3.23.1')])
  const words = `${write('killed', [at('127.3.23.2')])} --prune --server ${server.url}`.split(' ')
  const child = spawnCairn(words, { folder: server.folder })
  expect(String(await once(child.stderr ?? child, 'data'))).toContain('waiting')
  child.kill('SIGKILL')
  await once(child, 'exit')
  expect(await releaseAtOnce('killed', [at('127.3.23.2')])).toMatchObject({ code: 3 })
  await start('127.3.23.2')
  expect(await release('killed', [at('127.3.23.2')])).toMatchObject({ code: 0 })
  await expectAnswer('killed', '127.3.23.2')
})

test.runIf(IS_LONG && HAS_REDIS)(
  'a replica is replaced, and the last one in two runs',
  async () => {
    await using primary = await Redis.start({ host: '127.3.24.1' })
    await using first = await primary.startReplica({ host: '127.3.24.2' })
    await using second = await primary.startReplica({ host: '127.3.24.3' })
    await using third = await primary.startReplica({ host: '127.3.24.4' })
    const policy = 'check = { type = "redis" }\nroute = "role=primary"\nnames.ro = "role=replica"'
    const list = (...replicas: readonly Redis[]): readonly string[] =>
      [primary, ...replicas].map(({ host, port }) => `"${host}:${port}"`)
    expect(await release('db', list(first, second), policy)).toMatchObject({ code: 0 })
    await expectAnswer('ro', first.host, second.host)

    const replace = (...replicas: readonly Redis[]): Promise<CairnRunResult> =>
      cairn(`${write('db', list(...replicas), policy)} --prune`)
    expect(await replace(first, third)).toMatchObject({ code: 0 })
    await expectAnswer('ro', first.host, third.host)

    const refused = await replace(second)
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringContaining('use two runs') })
    expect(await cairn(write('db', list(second), policy))).toMatchObject({ code: 0 })
    await eventually(async () => {
      expect((await cairn('service show db')).stdout).toMatch(
        /127\.3\.24\.3:\d+\s+healthy\s+replica/,
      )
    })
    expect(await replace(second)).toMatchObject({ code: 0 })
    await expectAnswer('ro', second.host)
  },
)
