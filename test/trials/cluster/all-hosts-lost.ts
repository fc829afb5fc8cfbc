// Destroys all hosts of a cluster on booted Debian machines, and follows the manual to get it back
// from one encrypted scheduled backup. Then replaces the CA and rescues a member, under the real
// units.
// Usage: `all-hosts-lost.ts NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BootedMachines, makeImage } from './booted.ts'
import { retry } from './machines.ts'
import { readBlocks, runBlock } from './page-blocks.ts'
import { logStep, NAMES } from './set-up.ts'

const PAGES = ['cluster.md', 'cluster-recovery.md', 'cluster-certificates.md']
const WAIT_MS = 120_000

const [installed = '', base = ''] = process.argv.slice(2)
assert.notEqual(base, '', 'usage: all-hosts-lost.ts NEW.deb BASE')
using work = mkdtempDisposableSync(join(tmpdir(), 'cairn-lost-'))
const image = makeImage(join(work.path, 'image'), base, { installed, next: installed })
await using machines = new BootedMachines(image)

function on(name: string, script: string): string {
  return machines.do(name, `set -e; cd /root\n${script}`)
}

function follow(heading: string, edit = (script: string): string => script): void {
  const block = PAGES.flatMap(readBlocks).find((each) => each.heading === heading)
  assert.ok(block, `no block below "${heading}"`)
  logStep(`${heading}\n${runBlock({ do: on }, edit(block.script))}`)
}

async function bootAll(): Promise<void> {
  for (const [index, name] of NAMES.entries()) await machines.add(name, `10.0.0.${index + 1}`)
  for (const name of NAMES) on(name, 'cairn health --wait 120')
  machines.operate('ip neigh flush all')
}

/** Deletes the plain backups of the first start. A server without a backup soon makes one. */
function renewBackups(): void {
  for (const name of NAMES) {
    on(name, 'systemctl stop cairn; rm -rf /var/lib/cairn/backups; systemctl start cairn')
    on(name, 'cairn cluster status --wait')
  }
}

function expectServing(key: string): void {
  for (const address of ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.53']) {
    const dig = `dig +short @${address} db.nacos ns.example.test`
    retry(() => assert.equal(machines.operate(dig), '10.9.0.1\n192.0.2.1\n'), WAIT_MS)
  }
  const curl = "curl -s --noproxy '*' -o /dev/null -w %{http_code} 10.0.0.3:8848/cairn/v1/users"
  assert.equal(machines.operate(curl), '403')
  assert.equal(machines.operate(`${curl} -H 'Authorization: Bearer ${key}'`), '200')
  for (const name of NAMES) {
    retry(
      () => on(name, 'cairn cluster status --strict; ls /var/lib/cairn/backups/*.backup'),
      WAIT_MS,
    )
    assert.equal(
      on(name, 'head -qn 1 /var/lib/cairn/backups/*.backup | sort -u'),
      'age-encryption.org/v1\n',
    )
    assert.equal(on(name, 'find /var/lib/cairn/ -user root; find /run -name "cairn-data.*"'), '')
  }
  logStep('all members serve the data and the zone, require a key and make encrypted backups')
}

const identity = execFileSync('age-keygen', { encoding: 'utf8', stdio: 'pipe' })
const [recipient = ''] = /\bage1\w+/.exec(identity) ?? []
const saveIdentity = `echo ${btoa(identity)} | base64 -d >backup.key`

await bootAll()
const setUp = on(
  'a',
  `cairn user add ops --admin --generate; cairn auth enable --yes; cairn key add ops
  cairn register db 10.9.0.1:5432 --persistent
  printf '$TTL 60\\n@ SOA ns admin 1 60 60 60 60\\n@ NS ns\\nns A 192.0.2.1\\n' >/etc/cairn/zones/example.test.zone
  printf '[backup]\\ntime = "03:17"\\nrecipients = ["${recipient}"]\\n' >/etc/cairn/conf.d/backup.toml
  printf '[dns]\\ncookie_secret = ["${'ab'.repeat(16)}"]\\n' >/etc/cairn/conf.d/cookies.toml`,
)
const [key = ''] = /\bcairn_\S+/.exec(setUp) ?? []
follow('Form a cluster')
for (const name of NAMES) on(name, 'cairn cluster float 10.0.0.53')
renewBackups()
expectServing(key)
const backup = on('c', 'base64 -w 0 /var/lib/cairn/backups/*.backup')

for (const name of NAMES) await machines.destroy(name)
await bootAll()
on('a', `echo ${backup} | base64 -d >cairn.backup; ${saveIdentity}`)
follow('All hosts are lost', (script) =>
  script.replace('restore cairn.backup', '$& --identity backup.key'),
)
renewBackups()
expectServing(key)

const ca = on('a', 'cairn cluster replace-ca >/dev/null; base64 -w 0 new-ca.pem')
for (const name of ['b', 'c'])
  on(name, `echo ${ca} | base64 -d >new-ca.pem; cairn cluster replace-ca new-ca.pem`)
for (const name of NAMES) on(name, 'cairn cluster replace-ca --finish')
follow('Change the other secrets')
on(
  'b',
  `${saveIdentity}; cairn cluster sync a; cairn backup /var/lib/cairn/own.backup --with-settings
  cairn restore /var/lib/cairn/own.backup --identity backup.key`,
)
for (const name of ['b', 'c']) on(name, 'systemctl stop cairn-etcd')
retry(() => on('a', 'cairn cluster rescue'), WAIT_MS)
follow('The quorum is permanently lost')
expectServing(key)
logStep('all: nothing wrong')
