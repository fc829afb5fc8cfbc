/** Damages each kind of file that a start reads, and compares the warning with a real restart. */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import type { ClusterResponse } from '../../../src/api/cluster.ts'
import { hasEtcd, startEtcds } from '../../support/etcd-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, MAIN, makeDirectory, TestServer } from '../../support/server.ts'
import { CA, GOOD, writeFiles } from '../../support/tls-fixture.ts'

const SERVICE = 61_234
const STRANGER = 61_235

function runAs(user: number): readonly string[] {
  return [`--reuid=${user}`, `--regid=${user}`, '--clear-groups', '--bounding-set=-all']
}

const probe = ['sh', '-c', 'test -x "$0" && test -r "$1"', process.execPath, MAIN]
/** If only root can reach the checkout, root without capabilities stands in for the service. */
const USER = spawnSync('setpriv', [...runAs(SERVICE), ...probe]).status === 0 ? SERVICE : 0
const SETTINGS = `access.first_admin_file = "@/admin"
[http]
tls_cert = "@/http.crt"
tls_key = "@/http.key"
console_url = "http://127.0.0.1/"
[grpc]
tls_cert = "@/grpc.crt"
tls_key = "@/grpc.key"
[dns]
workers = 1
dot_port = 0
tls_cert = "@/dns.crt"
tls_key = "@/dns.key"
zones_dir = "@/zones"
resolv_conf = "@/resolv.conf"
tsig_keys_file = "@/tsig"
cookie_secret = "file:@/cookie"
[oidc]
issuer = "http://127.0.0.1:1"
client_id = "cairn"
client_secret_file = "@/secret"
roles = { ops = "admin" }
[bridge.old]
url = "https://127.0.0.1:1"
username = "cairn"
password_file = "@/secret"
ca = "@/remote.crt"
[notify.team]
url = "https://127.0.0.1:1"
secret_file = "@/secret"
ca = "@/remote.crt"
`
const CLUSTER = `[cluster]
ca = "@/ca.crt"
cert = "@/member.crt"
key = "@/member.key"
etcd_password_file = "@/etcd-password"
`
const FILES = {
  'conf.d/a.toml': '',
  'resolv.conf': 'nameserver 127.0.0.9\n',
  'remote.crt': CA.cert,
  'ca.crt': CA.cert,
  'etcd-password': 'secret',
  admin: 'ops a-long-password',
  tsig: `transfer ${btoa('a'.repeat(32))}\n`,
  cookie: `["${'ab'.repeat(16)}"]`,
  secret: 'a-long-enough-secret',
}

const DAMAGES = {
  missing: (path: string) => rmSync(path, { recursive: true }),
  unreadable: (path: string) => {
    chownSync(path, STRANGER, STRANGER)
    chmodSync(path, 0o700)
  },
  invalid: (path: string) => writeFileSync(path, Buffer.of(0xff, 0x3d, 0x0a)),
}
type Damage = keyof typeof DAMAGES

function listCases(
  files: readonly string[],
  damages: readonly Damage[] = ['missing', 'unreadable', 'invalid'],
): readonly (readonly [string, Damage])[] {
  return files.flatMap((file) => damages.map((damage) => [file, damage] as const))
}

function prepareDirectory(settings: string): string {
  const folder = makeDirectory()
  for (const name of ['conf.d', 'zones']) mkdirSync(join(folder, name))
  writeFiles(folder, { ...FILES, 'cairn.toml': settings.replaceAll('@', folder) })
  for (const name of ['http', 'grpc', 'dns', 'member'])
    writeFiles(folder, { [`${name}.crt`]: GOOD.cert, [`${name}.key`]: GOOD.key })
  execFileSync('chown', ['-R', `${USER}:${USER}`, folder])
  return folder
}

function start(folder: string): Promise<TestServer> {
  const wrapper = ['setpriv', ...runAs(USER)]
  const cache = join(tmpdir(), 'compiled-by-service')
  mkdirSync(cache, { recursive: true })
  chownSync(cache, USER, USER)
  const env = { NODE_COMPILE_CACHE: cache }
  return TestServer.start({ flags: ['-c', join(folder, 'cairn.toml')], wrapper, env }, folder)
}

/** Returns the running server's warning, and the output of the restart if that fails. */
async function damageAndRestart(settings: string, files: string, damage: Damage) {
  const folder = prepareDirectory(settings)
  await using server = await start(folder)
  for (const file of files.split(' ')) DAMAGES[damage](join(folder, file))
  // One check finds both faults, so this one shows when the check is over.
  DAMAGES[damage === 'missing' ? damage : 'unreadable'](join(folder, 'zones'))
  server.signal('SIGHUP')
  const warning = await eventually(async () => {
    const response = await sendRequest(`${server.url}/cairn/v1/cluster`)
    const { problems } = ((await response.json()) as ClusterResponse).health
    expect(problems.map(({ code }) => code)).toContain('zones_unreadable')
    return problems.find(({ code }) => code === 'start_blocked')?.message
  })
  await server.stop()
  const failure = await start(folder).then((next) => next[Symbol.asyncDispose](), String)
  return { warning, failure }
}

async function expectAgreement(settings: string, files: string, damage: Damage): Promise<void> {
  const { warning, failure } = await damageAndRestart(settings, files, damage)
  if (failure === undefined) expect(warning).toBeUndefined()
  else expect(warning ?? '', failure).toContain(files)
}

// Each server waits 5 s before it confirms a fault.
vi.setConfig({ maxConcurrency: 3 })
const isRoot = process.getuid?.() === 0

test.runIf(isRoot).concurrent.each([
  ...listCases(['cairn.toml', 'conf.d/a.toml', 'tsig', 'cookie']),
  ...listCases(['http.crt', 'grpc.key', 'dns.key']),
  // None of these stops a start, so they share a case.
  ...listCases([
    'admin resolv.conf secret remote.crt data/operator-key data/access-mode data/crashes.json',
  ]),
  ...listCases(['data/durable.db', 'data/copy.db'], ['missing', 'unreadable']),
  ...listCases(['conf.d', 'data'], ['unreadable']),
])('a server warns exactly if it cannot restart: %s %s', async (files, damage) => {
  await expectAgreement(SETTINGS, files, damage)
})

test
  .runIf(isRoot && hasEtcd)
  .concurrent.each([
    ...listCases(['ca.crt', 'member.key', 'etcd-password']),
    ...listCases(['data/replica.db'], ['missing', 'unreadable']),
  ])('a member warns exactly if it cannot restart: %s %s', async (files, damage) => {
  await using etcd = (await startEtcds(['a']))[0]
  await expectAgreement(`${SETTINGS}${CLUSTER}etcd = ["${etcd?.url}"]\n`, files, damage)
})
