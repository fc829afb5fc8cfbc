// Installs, upgrades and removes the RPM on a booted Debian machine, then deploys a cluster to
// machines that have no apt and whose etcd is in /usr/local/bin, as on the Red Hat family.
// Usage: `rpm-package.ts NEW.rpm OLD.rpm NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { Versions } from './operator.ts'
import { logStep } from './set-up.ts'

const [newer = '', older = '', deb = '', base = ''] = process.argv.slice(2)
const HOSTS = { a: '10.0.0.1', b: '10.0.0.2', c: '10.0.0.3' }

await using machines = new BootedMachines(base)
const run = (script: string): string => machines.do('a', `set -e; ${script}`).trim()
const expectInDns = (): Promise<void> =>
  eventually(() => {
    assert.equal(machines.operate(`dig +short @${HOSTS.a} before.nacos`), '127.0.0.1\n')
  })

await machines.add('a', HOSTS.a)
copyFileSync(newer, join(machines.directory, 'a/srv/new.rpm'))
copyFileSync(older, join(machines.directory, 'a/srv/old.rpm'))
run(`rpm -i --nodeps /srv/old.rpm; cairn health --wait 60
  cairn register before 127.0.0.1:22 --persistent
  printf 'server.listen = ["0.0.0.0"]\\naccess.allow_unauthenticated = true\\n' >/etc/cairn/conf.d/network.toml
  systemctl restart cairn`)
await expectInDns()
logStep('the RPM starts the server, which reads conf.d')

const pid = run('systemctl show -P MainPID cairn')
run('rpm -U --nodeps /srv/new.rpm; systemctl is-active cairn; systemctl is-enabled cairn')
assert.notEqual(run('systemctl show -P MainPID cairn'), pid)
await expectInDns()
logStep("an upgrade restarts the server, and the old package's scripts do not stop it")

run('rpm -e cairn; test ! -e /usr/lib/cairn; test -e /var/lib/private/cairn/durable.db')
assert.doesNotMatch(run('ss -lntu'), /:(?:53|8848) /)
logStep('removal stops the server and keeps the data')

await machines.add('b', HOSTS.b)
await machines.add('c', HOSTS.c)
for (const [name, address] of Object.entries(HOSTS)) {
  machines.do(name, 'rm /usr/bin/apt-get; mkdir -p /etc/selinux; touch /etc/selinux/config')
  machines.operate(`ssh-keyscan ${address} 2>/dev/null >>/root/.ssh/known_hosts`)
}
const targets = Object.values(HOSTS).map((address) => `admin@${address}`)
const deploy = `${new Versions(machines.directory, deb).first} deploy ${targets.join(' ')} --cluster --yes`
assert.match(machines.attempt(deploy).stderr, /etcd is not installed[^]*Nothing was changed/)
for (const name of Object.keys(HOSTS)) {
  copyFileSync('/usr/bin/etcd', join(machines.directory, name, 'usr/local/bin/etcd'))
}
run('cp /etc/cairn/cairn.toml /srv/before.toml')
machines.operate(deploy)
assert.equal(run('cairn cluster status').match(/\bUP\b/g)?.length, 3)
run('test ! -L /usr/bin/cairn; cmp /etc/cairn/cairn.toml /srv/before.toml')
assert.match(run('cairn settings'), /^cluster\.members = .*conf\.d\/cluster\.toml:/m)
await expectInDns()
logStep('cairn deploy creates a cluster without apt, and writes its settings to conf.d')
