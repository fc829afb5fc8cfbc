// Creates a cluster on three minimal Debian machines and updates it with `cairn deploy` under
// client load.
// Usage: `update.ts NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import type { Load } from './load.ts'
import { stubAptGet, Versions } from './operator.ts'
import { logStep } from './set-up.ts'

const LOAD = fileURLToPath(new URL('load.ts', import.meta.url))
const SETTINGS = new URL('../../../systemd/cairn.toml', import.meta.url)
const OPEN = 'allow_unauthenticated'
const HOSTS = ['a', 'b', 'c'].map((name, at) => ({ name, address: `10.0.0.${at + 1}` }))
const ADDRESSES = HOSTS.map(({ address }) => address).join(' ')

const [deb = '', base = ''] = process.argv.slice(2)
await using machines = new BootedMachines(base)
for (const { name, address } of HOSTS) {
  await machines.add(name, address)
  machines.operate(`ssh-keyscan ${address} 2>/dev/null >>/root/.ssh/known_hosts`)
}
const versions = new Versions(machines.directory, deb)
const programs = stubAptGet(machines, base)
const all = HOSTS.map(({ address }) => `admin@${address}`).join(' ')
const buildOf = (name: string): string | undefined =>
  /"build": "(.*)"/.exec(machines.do(name, 'cat /usr/lib/cairn/package.json'))?.[1]
const processor = (): number =>
  HOSTS.reduce((sum, { name }) => sum + machines.cpuSecondsOf(name), 0)

// The test clients do not authenticate.
const settings = join(machines.directory, 'cairn.toml')
writeFileSync(
  settings,
  readFileSync(SETTINGS, 'utf8').replace(`#${OPEN} = false`, `${OPEN} = true`),
)
logStep('three minimal hosts are running')
const began = performance.now()
const before = processor()
const own = machines.operate(`export PATH=${programs}:$PATH
  ${versions.first} deploy ${all} --cluster --settings ${settings} --yes >&2; times`)
const took = (performance.now() - began) / 1_000
const minutes = [...own.matchAll(/(\d+)m([\d.]+)s/g)]
const here = minutes.reduce((sum, [, m, s]) => sum + 60 * Number(m) + Number(s), 0)
machines.do('a', 'cairn register orders 10.9.0.7:80 --persistent')
await eventually(() => assert.match(machines.do('c', 'cairn service list'), /^orders /m))
logStep(
  `the cluster formed after ${took.toFixed(1)} s; CPU time: ${here.toFixed(1)} s\nlocally and ${(processor() - before).toFixed(1)} s on the three hosts`,
)
const keys = `grep -rl 'PRIVATE KEY' ${machines.directory}/home /tmp/cairn-*/*.json || true`
assert.equal(machines.operate(keys).trim(), `${machines.directory}/home/id_ed25519`)

const load = machines.begin(`${process.execPath} ${LOAD} ${ADDRESSES}`)
load.stderr.pipe(process.stderr)
await once(load.stdout, 'data')
const seen = text(load.stdout)
const updated = machines.attempt(`${versions.add('next')} deploy ${all} --yes`)
load.stdin.end()
const { wrong, lost, together, ...counts } = JSON.parse(await seen) as Load
logStep(`updated under load: ${JSON.stringify(counts)}\n${updated.stdout}`)
assert.equal(updated.stdout.match(/ next +done /g)?.length, 3, updated.stderr)
assert.equal(updated.status, 0)
assert.doesNotMatch(updated.stderr, /warning: the backup failed; continuing without one/)
assert.deepEqual({ wrong, lost, together }, { wrong: [], lost: [], together: 0 })

// After the first failure, the other members are not updated.
const strict = versions.add('strict', "console.error('server.name is wrong'); process.exit(78)")
const refused = machines.attempt(`${strict} deploy ${all} --yes`)
assert.equal(refused.status, 1)
assert.match(refused.stdout, /next +failed, rolled back /)
assert.equal(refused.stdout.match(/next +skipped/g)?.length, 2)
assert.match(refused.stderr, /server\.name is wrong/)
for (const { name } of HOSTS) assert.equal(buildOf(name), 'next')
logStep(`a version that rejects the settings was rolled back\n${refused.stdout}`)

machines.do('b', `sed -i '/^${OPEN} /s/true/7/' /etc/cairn/cairn.toml`)
const checked = machines.attempt(`${versions.add('later')} deploy ${all} --yes`)
assert.equal(checked.status, 1)
assert.match(
  checked.stderr,
  /admin@10\.0\.0\.2: .*access\.allow_unauthenticated[^]*Nothing was changed/,
)
machines.do('b', `sed -i '/^${OPEN} /s/7/true/' /etc/cairn/cairn.toml`)
logStep(`settings that are already invalid abort the update: ${checked.stderr.split('\n').at(-3)}`)

// If the connection drops, the server finishes on its own and the operator is informed.
const isAtWork = 'systemctl is-active cairn-deploy'
const cut = machines.begin(`${versions.add('cut')} deploy admin@10.0.0.1 --yes`)
const errors = text(cut.stderr)
const ended = once(cut, 'exit')
await eventually(() => machines.do('a', isAtWork))
machines.setLink('a', 'down')
assert.deepEqual(await ended, [1, null])
await eventually(() => assert.notEqual(machines.run('a', isAtWork).status, 0))
const alone = buildOf('a')
assert.ok(alone === 'cut' || alone === 'next')
assert.equal(machines.run('a', 'systemctl is-active cairn').status, 0)
machines.setLink('a', 'up')
assert.match(
  await errors,
  /: the SSH connection was lost \(.*\); the deployment continues on the host\. Run the /,
)
logStep(`after an interrupted deployment, the server runs version "${alone}"`)
machines.operate(`${versions.add('cut2')} deploy ${all} --yes`)
for (const { name } of HOSTS) assert.equal(buildOf(name), 'cut2')
logStep('the next deployment needs no unlocking')

// A rollback keeps the data written after the update.
machines.do(
  'a',
  'cairn register late 10.9.0.8:80 --persistent; echo a=1 | cairn config set late.properties -',
)
machines.operate(`${versions.first} deploy ${all} --rollback --yes`)
for (const { name } of HOSTS) {
  assert.notEqual(buildOf(name), 'cut2')
  await eventually(() => {
    assert.match(machines.do(name, 'cairn service list'), /^late /m)
    assert.equal(machines.do(name, 'cairn config get late.properties'), 'a=1\n')
  })
}
logStep('all members run the previous version and retain what was published since')
