/**
 * Lets an apex with MX and TXT records follow a service, through glibc, musl, Unbound and BIND.
 * Then tries secondaries, an export and a rollback. Usage, as root: run.ts NEW-CAIRN OLD-CAIRN
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { enterNamespaces } from '../../support/network.ts'
import { logStep } from '../cluster/set-up.ts'
import { RELAY as CAIRN, SECONDARIES, startSecondaries } from '../transfers/secondaries.ts'

enterNamespaces()

const [UNBOUND, BIND, INSIDER] = ['127.77.0.20', '127.77.0.21', '127.77.0.30']
const [A, B, STATIC] = ['127.77.1.1', '127.77.1.2', '192.0.2.1']
const APEX = 'shop.example'
const LOOKUPS = 200
const [next = '', old = ''] = process.argv.slice(2)
const folder = mkdtempSync(join(tmpdir(), 'cairn-alias-'))
const options = { cwd: folder, env: { ...process.env, CAIRN_CONFIG: join(folder, 'cairn.toml') } }
await using stack = new AsyncDisposableStack()
stack.defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))

const FILES = {
  'cairn.toml': `server.listen = ["${CAIRN}"]
    [dns]
    port = 53
    warm_up = "0s"
    secondaries = ${JSON.stringify(Object.values(SECONDARIES))}
    namespace_networks.prod = ["${INSIDER}/32"]`,
  'services.toml': `[service.shop]
    instances = ["${A}:6379", "${B}:6379"]
    grace = 0
    check = { type = "tcp", interval = "1s" }
    [service.db]
    instances = ["${A}:6379", "${B}:6379"]
    check = { type = "redis" }
    route = "role=primary"`,
  'unbound.conf': `server:
    interface: ${UNBOUND}
    module-config: iterator
    do-not-query-localhost: no
    username: ""
    chroot: ""
    pidfile: ""
    stub-zone:
    name: ${APEX}
    stub-addr: ${CAIRN}`,
  'named.conf': `options { pid-file none; session-keyfile none; listen-on { ${BIND}; };
    listen-on-v6 { none; }; dnssec-validation no; forward only; forwarders { ${CAIRN}; }; };
    controls { };`,
  'resolv.conf': '',
}
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), `${text}\n`)
sh(`ip address add ${BIND}/32 dev lo; ip address add ${SECONDARIES.bind}/32 dev lo
  mount --bind resolv.conf /etc/resolv.conf
  cc -o glibc ${import.meta.dirname}/lookup.c; musl-gcc -o musl ${import.meta.dirname}/lookup.c`)
const primary = start(`redis-server --bind ${A} --protected-mode no --repl-diskless-sync-delay 0`)
start(`redis-server --bind ${B} --protected-mode no --replicaof ${A} 6379`)
let program = next
let server = startCairn()
cairn('apply services.toml --wait', `zone add ${APEX}`)
cairn(
  ...["MX '10 mail.example'", 'TXT spf', STATIC, 'ALIAS shop.nacos'].map(
    (record) => `record add ${APEX} ${record}`,
  ),
)
start('unbound -d -c unbound.conf')
start('named -g -n1 -c named.conf')
startSecondaries(
  folder,
  53,
  new Map([[`${APEX}.`, '@ 60 SOA ns. admin. 1 1 1 1w 5\n@ 60 NS ns.\n']]),
  stack,
)
await eventually(() => [UNBOUND, BIND].map((resolver) => dig(resolver, 'SOA')))

cairn(`instance set shop ${A}:6379 --weight 9`)
await expectShares('weights of 9 and 1', { [A]: 0.9, [B]: 0.1 })
cairn(`instance drain shop ${A}:6379 --wait`)
await expectShares('a drain', { [B]: 1 })
cairn(`instance undrain shop ${A}:6379`, `record set ${APEX} ALIAS db.nacos`)
await expectShares('a primary', { [A]: 1 })
primary.kill('SIGKILL')
await expectShares('no primary', {})
sh(`redis-cli -h ${B} replicaof no one`)
await expectShares('a failover', { [B]: 1 })
cairn('namespace add prod', `instance add pay ${B}:6379 -n prod --check none`)
cairn(`record set ${APEX} ALIAS pay.default.prod.nacos --accept ${APEX}`)
await expectShares('a view', {})
assert.equal(dig(CAIRN, `A -b ${INSIDER}`), B)
cairn(`record set ${APEX} ALIAS shop.nacos`)
await expectShares('a failed check', { [B]: 1 })
await expectStaticOnSecondaries()

const exported = cairn(`record export ${APEX}`)
writeFileSync(join(folder, 'export.zone'), exported)
sh(`named-compilezone -i local -o compiled.zone ${APEX} export.zone`)
for (const file of ['export.zone', 'compiled.zone']) {
  cairn(`record delete ${APEX} ALIAS`)
  assert.equal(dig(CAIRN, 'A'), STATIC)
  cairn(`record import ${file} --force`)
  assert.equal(dig(CAIRN, 'A'), B)
}
logStep('BIND reads the export, and both its output and the export restore the ALIAS')

await switchTo(old)
assert.equal(dig(CAIRN, 'A'), B)
expectOtherRecords(CAIRN)
cairn(`record add ${APEX} CAA '0 issue "ca.example"'`)
await expectStaticOnSecondaries()
await switchTo(next)
assert.equal(dig(CAIRN, 'CAA'), '0 issue "ca.example"')
await expectShares('a rollback, a write and an upgrade', { [B]: 1 })
cairn(`record delete ${APEX} CAA`)
await expectStaticOnSecondaries()
assert.equal(dig(SECONDARIES.knot, 'TYPE65401'), '')

/** Waits for the change to reach Cairn's own answer. No cache may then delay it further. */
async function expectShares(
  subject: string,
  shares: Readonly<Record<string, number>>,
): Promise<void> {
  const addresses = new Set(Object.keys(shares))
  await eventually(() => assert.deepEqual(new Set(lookUp('glibc', CAIRN)), addresses))
  // BIND counts in whole seconds, and keeps an answer with a TTL of 0 until the second has ended.
  await sleep(1_000)
  const counts = [CAIRN, UNBOUND, BIND].flatMap((resolver) =>
    ['glibc', 'musl'].map((libc) => {
      const found = lookUp(libc, resolver)
      expectOtherRecords(resolver)
      const path = `${subject}: ${libc} through ${resolver}`
      assert.deepEqual(new Set(found), addresses, path)
      assert.equal(found.length, addresses.size === 0 ? 0 : LOOKUPS, path)
      return Object.entries(shares)
        .map(([address, share]) => {
          const { length } = found.filter((each) => each === address)
          assert(Math.abs(length / LOOKUPS - share) < 0.1, `${path}: ${length} for ${address}`)
          return length
        })
        .join(':')
    }),
  )
  logStep(`${subject}: ${counts.join(' ')}`)
}

async function expectStaticOnSecondaries(): Promise<void> {
  for (const secondary of Object.values(SECONDARIES)) {
    await eventually(() => assert.equal(dig(secondary, 'SOA'), dig(CAIRN, 'SOA')))
    assert.equal(dig(secondary, 'A'), STATIC)
    expectOtherRecords(secondary)
  }
  logStep('Knot and BIND serve the static address as secondaries')
}

function expectOtherRecords(resolver: string): void {
  assert.deepEqual([dig(resolver, 'MX'), dig(resolver, 'TXT')], ['10 mail.example.', '"spf"'])
}

function lookUp(libc: string, resolver: string): readonly string[] {
  writeFileSync(join(folder, 'resolv.conf'), `nameserver ${resolver}\n`)
  return sh(`./${libc} ${APEX}. ${LOOKUPS}`).split('\n').filter(Boolean)
}

function dig(resolver: string, type: string): string {
  return sh(`dig +short @${resolver} ${APEX} ${type}`).trim()
}

async function switchTo(release: string): Promise<void> {
  server.kill()
  await once(server, 'exit')
  program = release
  server = startCairn()
}

function startCairn(): ChildProcess {
  const child = start(`${program} server`)
  cairn('health --wait 60')
  return child
}

function cairn(...commands: readonly string[]): string {
  return commands.map((command) => sh(`${program} ${command}`)).join('')
}

function start(command: string): ChildProcess {
  const child = spawn('sh', ['-c', `exec ${command}`], { ...options, stdio: 'ignore' })
  stack.defer(() => void child.kill('SIGKILL'))
  return child
}

function sh(script: string): string {
  return execFileSync('sh', ['-ec', script], { ...options, encoding: 'utf8', stdio: 'pipe' })
}
