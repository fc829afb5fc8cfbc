// Tests that `cairn deploy` reports all host problems before it changes anything.
// Usage: `deploy-preflight.ts NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { BootedMachines } from './booted.ts'
import { Versions } from './operator.ts'
import { logStep } from './set-up.ts'

// Containers share the host clock and cannot run a very old Debian, so these two scripts fake both
// conditions.
const CLOCK = `cat >/usr/local/bin/date <<'END'
#!/bin/sh
if [ "$*" = +%s ]; then exec expr $(/bin/date +%s) - 3600; fi
exec /bin/date "$@"
END
chmod +x /usr/local/bin/date`
const OLD = `sed -i 's/^PRETTY_NAME=.*/PRETTY_NAME="Debian GNU\\/Linux 9 (stretch)"/' /etc/os-release
printf '#!/bin/sh\\necho glibc 2.24\\n' >/usr/local/bin/getconf; chmod +x /usr/local/bin/getconf`

const UNFIT = {
  taken: 'port 53 is already in use; choose another port with --settings FILE',
  full: '… MB free in /usr, but 500 MB are required',
  'no-data': '… MB free in /var/lib, but 50 MB are required',
  late: "the host's clock is 60 minutes behind the local clock",
  old: 'Debian GNU/Linux 9 (stretch) is too old: Node needs glibc 2.28',
  plain: 'the host does not run systemd',
}

const [deb = '', base = ''] = process.argv.slice(2)
await using machines = new BootedMachines(base)
const names = Object.keys(UNFIT)
const addressOf = (name: string): string => `10.0.0.${names.indexOf(name) + 1}`
for (const name of names) {
  await machines.add(name, addressOf(name), name === 'plain' ? 'sshd' : 'systemd')
  machines.operate(`ssh-keyscan ${addressOf(name)} 2>/dev/null >>/root/.ssh/known_hosts`)
}
machines.do('taken', 'systemd-run -q systemd-socket-activate -d -l 0.0.0.0:53 cat')
machines.setDisk('full', 20 + Number(machines.do('full', "df -m / | awk 'NR == 2 { print $3 }'")))
machines.do(
  'no-data',
  'cd /var/lib; mkdir -p private/cairn; mount -t tmpfs -o size=1m t private/cairn',
)
machines.do('late', CLOCK)
machines.do('old', OLD)
logStep('each host has a different problem')

const { first } = new Versions(machines.directory, deb)
const marks = names.map((name) => machines.do(name, 'ls -d /usr/lib/* /etc/*'))
const all = [...names.map((name) => `admin@${addressOf(name)}`), 'admin@10.0.0.99']
const { status, stdout, stderr } = machines.attempt(`${first} deploy ${all.join(' ')} --yes`)
assert.equal(status, 1)
assert.equal(stdout, '')
assert.equal(
  stderr.replaceAll(/\d+ MB free/g, '… MB free'),
  [
    ...names.map((name) => `admin@${addressOf(name)}: ${UNFIT[name as keyof typeof UNFIT]}`),
    'admin@10.0.0.99: 10.0.0.99: no route to host (if ssh works with this host, add --openssh)',
    'Nothing was changed.',
    '',
  ].join('\n'),
)
const after = names.map((name) => machines.do(name, 'ls -d /usr/lib/* /etc/*'))
assert.deepEqual(after, marks)
logStep(`one command reports every problem and changes nothing:\n${stderr}`)
