// Tests `cairn deploy` against minimal Debian machines with real systemd and sshd.
// Usage: `deploy.ts NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { stubAptGet, Versions } from './operator.ts'
import { logStep } from './set-up.ts'

/** Code that a faulty version runs instead of the server. Its other commands still work. */
const FAULTS = {
  broken: "console.error('this version is broken'); process.exit(70)",
  deaf: 'setInterval(() => {}, 1_000); await new Promise(() => {})',
}

const HOSTS = ['a', 'b', 'c'].map((name, at) => ({ name, address: `10.0.0.${at + 1}` }))

const [deb = '', base = ''] = process.argv.slice(2)
await using machines = new BootedMachines(base)
for (const { name, address } of HOSTS) {
  await machines.add(name, address)
  machines.operate(`ssh-keyscan ${address} 2>/dev/null >>/root/.ssh/known_hosts`)
}
logStep('three minimal hosts are running')
const versions = new Versions(machines.directory, deb)
const cairn = versions.first

/** Files that the machine writes on its own, namely logs and the sudo marker. */
const others = '-path "/var/l*/systemd/*" -o -path "/var/log/*" -o -name ".sudo_as*"'
machines.do('a', 'touch /tmp/mark')
assert.match(machines.operate(`${cairn} deploy admin@10.0.0.1 --dry-run`), /install: \d+\.\d+\.\d+/)
assert.equal(machines.do('a', `find / -xdev -newer /tmp/mark -type f -not '(' ${others} ')'`), '')
logStep('the dry run changed no file')

machines.operate(`${cairn} deploy admin@10.0.0.1 --yes`)
machines.do('a', 'cairn register db 10.0.0.7:80 --persistent')
logStep('Cairn is installed')

const BACKUP = '/var/lib/cairn/before-update.backup'
machines.do(
  'a',
  `mkdir /root/outside; echo secret >/root/outside/file
  ln -s /root/outside ${BACKUP}; ln -s /root/outside/file ${BACKUP}.part`,
)
machines.operate(`${versions.add('good')} deploy admin@10.0.0.1 --yes`)
assert.match(machines.do('a', 'cairn service list'), /^db /m)
assert.equal(machines.do('a', 'cat /root/outside/*'), 'secret\n')
assert.equal(machines.do('a', `stat -c '%F %a' ${BACKUP}`), 'regular file 600\n')
logStep('Cairn is updated, and its backup has followed no link in the data directory')

for (const [name, fault] of Object.entries(FAULTS)) {
  const { status, stdout, stderr } = machines.attempt(
    `${versions.add(name, fault)} deploy admin@10.0.0.1 --yes`,
  )
  assert.equal(status, 1)
  assert.match(stdout, /\d+\.\d+\.\d+ good +\d+\.\d+\.\d+ good +failed, rolled back/)
  if (name === 'broken') assert.match(stderr, /this version is broken/)
  assert.match(machines.do('a', 'cairn service list'), /^db /m)
  logStep(`the ${name} version was rolled back`)
}

machines.operate(`${cairn} deploy admin@10.0.0.1 --rollback --yes`)
assert.doesNotMatch(machines.do('a', 'cat /usr/lib/cairn/package.json'), /good/)
assert.match(machines.do('a', 'cairn service list'), /^db /m)
logStep('rolled back to the first version')

const programs = stubAptGet(machines, base)
const all = HOSTS.map(({ address }) => `admin@${address}`).join(' ')
machines.operate(`PATH=${programs}:$PATH ${cairn} deploy ${all} --cluster --yes`)
machines.do('a', 'cairn register orders 10.9.0.7:80 --persistent')
await eventually(() => assert.match(machines.do('c', 'cairn service list'), /^orders /m))
logStep('the hosts form a cluster')

machines.operate(`${cairn} deploy ${all} --floating-address 10.0.0.53 --yes`)
assert.match(machines.do('a', 'cairn cluster status'), /10\.0\.0\.53: held by [abc]\n/)
logStep('the cluster has a floating address')

const CA = 'cat /var/lib/cairn/cluster/ca.crt'
const oldCa = machines.do('c', CA)
machines.operate(`${cairn} deploy ${all} --replace-ca --yes`)
assert.ok(HOSTS.every(({ name }) => !machines.do(name, CA).includes(oldCa)))
logStep('the CA is replaced')

machines.do('a', 'cairn cluster remove a; rm -r /var/lib/cairn/* /etc/cairn /usr/lib/cairn*')
machines.operate(`${cairn} deploy ${all} --cluster --yes`)
assert.match(machines.do('a', 'cairn service list'), /^orders /m)
logStep('the first host is reinstalled and has joined again')

const { stderr } = machines.attempt(`${versions.add('next')} deploy ${all} --yes & sleep 5
  ${cairn} deploy admin@10.0.0.3 --yes; wait`)
assert.match(stderr, /admin@10\.0\.0\.3: another deployment is running: \S+ since \d\d:\d\d UTC/)
for (const { name } of HOSTS) {
  assert.match(machines.do(name, 'cat /usr/lib/cairn/package.json'), /"build": "next"/)
}
logStep('members are updated one at a time, and a concurrent deployment is rejected')

// Whenever the deploy command is killed, each server keeps a complete version and no lock remains.
for (const seconds of [1, 3, 5, 8, 12]) {
  machines.attempt(`timeout -s KILL ${seconds} ${versions.add(`v${seconds}`)} deploy ${all} --yes`)
  const last = machines.attempt(`${cairn} deploy ${all} --yes`)
  assert.equal(last.status, 0, last.stderr)
  logStep(`killed after ${seconds} s, and deployed again`)
}
