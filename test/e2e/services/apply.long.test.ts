import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { DURABLE_DB_FILE } from '../../../src/app/server/storage.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { runInProcess } from '../../support/in-process.ts'
import { eventually, runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

let server: TestServer

beforeAll(async () => {
  server = await TestServer.start({
    flags: ['--health.checks=true', '--access.allow-unauthenticated=false'],
  })
})
afterAll(() => server[Symbol.asyncDispose]())

function cairn(command: string, env: Record<string, string> = {}): Promise<CairnRunResult> {
  const args = [...command.split(' '), `--http.port=${server.http}`]
  return runInProcess(args, { folder: server.folder, env })
}

function write(name: string, content: string): void {
  writeFileSync(join(server.folder, name), content)
}

/** Reads the revision from a copy of the database, because the server locks the original. */
function storeRevision(): number {
  const copy = join(server.folder, 'copy')
  rmSync(copy, { recursive: true, force: true })
  cpSync(join(server.folder, 'data'), copy, { recursive: true })
  using database = new DatabaseSync(join(copy, DURABLE_DB_FILE))
  return Number(database.prepare('SELECT revision FROM store').get()?.['revision'])
}

async function resolve(name: string): Promise<readonly unknown[]> {
  using dns = new DnsClient(server.dns)
  const { answers = [] } = await dns.query(name, 'A')
  return answers.map((answer) => ('data' in answer ? answer.data : undefined))
}

test('files reach DNS, and neither a second run nor an export writes to the store', async () => {
  write('password', 'hunter2\n')
  write(
    'shop.toml',
    `namespace = "prod"
[service.web]
instances = [":${server.http}", "127.0.0.2:1"]
check = { type = "http", path = "/livez", interval = "1h" }
[service."data@@db"]
route = "role=primary"
check = { type = "redis", password_file = "password" }
`,
  )
  expect(await cairn('apply shop.toml')).toMatchObject({
    code: 4,
    stderr: expect.stringMatching(/shop\.toml:\d+:\d+: namespace prod does not exist/),
  })
  await cairn('namespace add prod')
  const initial = storeRevision()
  const dryRun = await cairn('apply shop.toml --dry-run -o json')
  expect(dryRun.code).toBe(1)
  expect(JSON.parse(dryRun.stdout)).toMatchObject({ changed: true, dryRun: true, count: 5 })
  expect(storeRevision()).toBe(initial)

  const first = await cairn('apply shop.toml --owner shop')
  expect(first.code).toBe(0)
  expect(first.stdout).toContain(`+ 127.0.0.1:${server.http}: owner = "shop"\n`)
  expect(first.stdout).toMatch(/\n5 changed\n$/)
  await eventually(async () => {
    expect(await resolve('web.default_group.prod.nacos')).toEqual(['127.0.0.1'])
  })
  expect((await cairn(`instance drain web 127.0.0.2:1 --namespace prod`)).code).toBe(0)
  const exported = await cairn('export --namespace prod')
  expect(first.stdout + exported.stdout).not.toContain('hunter2')
  write('exported.toml', exported.stdout)

  const applied = storeRevision()
  expect(applied).toBeGreaterThan(initial)
  const second = await cairn('apply shop.toml --owner shop --prune -o json')
  expect(JSON.parse(second.stdout)).toMatchObject({ changed: false, count: 0 })
  for (const flags of ['--dry-run', '--owner shop --prune']) {
    const result = await cairn(`apply exported.toml ${flags}`)
    expect(result).toMatchObject({ code: 0, stdout: 'no changes\n' })
  }
  expect(storeRevision()).toBe(applied)
  expect((await cairn('export db.data.prod.nacos')).stdout).toContain('[service.db]\n')
})

function hostFile(host: number, ttl: number): string {
  const shared = `[service.shared]\ninstances = ["127.0.0.${host}:1"]\nttl = ${ttl}`
  return `[service.only-${host}]\nttl = 1\n${shared}`
}

test('owners prune only their own instances, and a conflict stops the whole run', async () => {
  write('a.toml', hostFile(1, 5))
  write('b.toml', hostFile(2, 6))
  await cairn('apply a.toml --owner a --prune')
  const before = storeRevision()
  const conflict = await cairn('apply b.toml --owner b --prune')
  expect(conflict.code).toBe(78)
  expect(conflict.stderr).toContain('b.toml:3:2: service.shared: ttl differs from that of owner a')
  write('a.toml', '')
  const empty = await cairn('apply a.toml --owner a --prune')
  expect([empty.code, storeRevision()]).toEqual([78, before])
  write('more.toml', '[service.more]\nttl = 1')
  const oneEmpty = await cairn('apply a.toml more.toml --owner a --prune')
  expect([oneEmpty.code, storeRevision()]).toEqual([78, before])
  expect(oneEmpty.stderr).toMatch(/^a\.toml: no services/)

  write('b.toml', hostFile(2, 5))
  await cairn('apply b.toml --owner b --prune')
  write('a.toml', '[service]')
  expect((await cairn('apply a.toml --owner a --prune')).code).toBe(0)
  expect((await cairn('export --namespace public')).stdout).toBe(
    '[service.only-2]\nttl = 1\n\n[service.shared]\ninstances = ["127.0.0.2:1"]\nttl = 5\n',
  )
})

test('the client role can apply, prune and export in its namespace, and nowhere else', async () => {
  await cairn('user add ops --admin --generate')
  await cairn('user add host --role client@team --generate')
  const key = (await cairn('key add host')).stdout.trim()
  expect((await cairn('auth enable --yes')).code).toBe(0)
  // The operator key in the data directory would take precedence.
  const env = { CAIRN_KEY: key, CAIRN_SERVER_DATA_DIR: 'elsewhere' }
  const table = '[service.a]\ninstances = ["127.0.0.1:1"]\nnames.b = "*"\ncheck.type = "tcp"'
  write('team.toml', `namespace = "team"\n${table}`)
  write('other.toml', table)

  const before = storeRevision()
  const denied = await cairn('apply team.toml other.toml', env)
  expect([denied.code, storeRevision()]).toEqual([77, before])
  expect(denied.stderr).toContain(
    'service a requires write permission, such as the role client@public',
  )

  expect((await cairn('apply team.toml --owner h --prune', env)).stdout).toContain('3 changed')
  expect((await cairn('export', env)).stdout).toContain('names.b = "*"')
  write('team.toml', '[service]')
  for (const CAIRN_KEY of ['', 'wrong']) {
    const result = await cairn('apply team.toml --owner h --prune', { ...env, CAIRN_KEY })
    expect(result.code).toBe(77)
  }
  expect((await cairn('apply team.toml --owner h --prune', env)).stdout).toContain('3 changed')
})

test.skipIf(!hasOpenssl || !hasEtcd)(
  `owners apply and prune one large service through different members at once ${NO_ETCD}`,
  async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'])
    const run = (member: number, command: string): Promise<CairnRunResult> => {
      const url = cluster.servers[member]?.url ?? ''
      return runCairn([...command.split(' '), '--server', url], { folder: server.folder })
    }
    const applyAll = async (): Promise<readonly string[]> => {
      const runs = [0, 1].map((n) => run(n, `apply ${n}.toml --owner h${n} --prune`))
      return (await Promise.all(runs)).map(({ code, stderr }) => (code === 0 ? '0' : stderr))
    }
    for (const n of [0, 1]) {
      const instances = Array.from({ length: 130 }, (_, i) => `127.0.${n}.${i + 1}:1`)
      write(`${n}.toml`, `[service.big]\nttl = 5\ninstances = ${JSON.stringify(instances)}`)
    }
    expect(await applyAll()).toEqual(['0', '0'])
    const third = await run(2, 'apply 0.toml --owner h0 --prune')
    expect(third.stdout).toBe('no changes\n')
    expect((await run(2, 'export')).stdout.match(/:1"/g)).toHaveLength(260)
    for (const n of [0, 1]) write(`${n}.toml`, '[service]')
    // Whoever turns out to be the last owner would also remove the TTL, which it had not planned.
    const failed = (await applyAll()).filter((result) => result !== '0')
    expect(failed.length).toBeLessThanOrEqual(1)
    for (const stderr of failed) expect(stderr).toContain('somebody else has changed the service')
    expect(await applyAll()).toEqual(['0', '0'])
    await eventually(async () => expect((await run(2, 'export')).code).toBe(4))
  },
)
