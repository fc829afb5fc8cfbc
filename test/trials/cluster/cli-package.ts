// Tests how the cairn and cairn-cli packages replace each other on a booted Debian machine.
// Usage: `cli-package.ts NEW.deb NEW-CLI.deb OLD.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { BootedMachines } from './booted.ts'
import { logStep } from './set-up.ts'

const [server = '', cli = '', old = '', base = ''] = process.argv.slice(2)
const APT = 'apt-get -qq -y'
const UNITS = 'cd /usr/lib/systemd/system; echo cairn*'
const LINK = '/etc/systemd/system/ssh.service.wants/cairn-register@ssh.service'

await using machines = new BootedMachines(base)
await machines.add('host', '10.0.0.1')
for (const [name, file] of Object.entries({ server, cli, old })) {
  copyFileSync(file, join(machines.directory, `host/srv/${name}.deb`))
}
const run = (script: string): string => machines.do('host', `set -e; ${script}`).trim()
const registration = (): string =>
  run('systemctl show -p ActiveState -p InvocationID cairn-register@ssh')

run(`${APT} install /srv/old.deb; cairn health --wait 60`)
run('cairn register before 127.0.0.1:22 --persistent')
assert.match(machines.run('host', 'dpkg -i /srv/cli.deb').stderr, /cairn-cli conflicts with cairn/)
run(`${APT} install /srv/server.deb; cairn health --wait 60`)
assert.match(run('cairn service list'), /^before /m)
run(`echo CAIRN_SERVER=http://127.0.0.1:8848 >/etc/cairn/register.env
  printf '[service.ssh]\\ninstances = [":22"]\\n' >/etc/cairn/services/ssh.toml
  systemctl enable --now cairn-register@ssh`)
assert.match(run('cairn service list'), /^ssh /m)
const registered = registration()
logStep('cairn over the old release: the data is preserved, and the unit works')

run(`${APT} install /srv/cli.deb`)
assert.equal(run(UNITS), 'cairn-config@.service cairn-nginx.service cairn-register@.service')
assert.doesNotMatch(run('ss -lntu'), /:8848 /)
assert.equal(registration(), registered)
assert.match(machines.run('host', 'sh /usr/lib/cairn/uninstall.sh').stderr, /apt remove cairn-cli/)
run(`${APT} install /srv/server.deb; cairn health --wait 60`)
assert.match(run('cairn service list'), /^before /m)
run(`${APT} purge cairn-cli; test -e /etc/cairn/services/ssh.toml; test -e ${LINK}`)
assert.equal(registration(), registered)
logStep('each package replaces the other, and the registration is not restarted')

run(`${APT} install /srv/cli.deb; ${APT} purge cairn; test ! -e /var/lib/private/cairn`)
assert.equal(run('cd /etc/cairn; echo * services/*'), 'register.env services services/ssh.toml')
run(`dpkg -i /srv/cli.deb; cairn version; test -e ${LINK}`)
assert.equal(registration(), registered)
logStep("purging cairn removes the server's settings and data, and keeps the files of cairn-cli")

run(`${APT} remove cairn-cli; systemctl restart ssh; test -e /etc/cairn/services/ssh.toml`)
run(`${APT} purge cairn-cli`)
assert.equal(run("find /etc /usr /var/lib/private -name 'cairn*'"), '')
logStep('the application restarts after cairn-cli is removed, and purging leaves no file')

run('touch /usr/lib/systemd/system/cairn.service')
assert.match(
  machines.run('host', 'dpkg -i /srv/cli.deb').stderr,
  /server is installed on this host/,
)
logStep('cairn-cli does not overwrite a server that dpkg does not track')
