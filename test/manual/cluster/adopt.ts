// Upgrades a cluster that 0.3.0 has made, and then replaces its first host: once after `share-ca`,
// and once when that host was lost before the upgrade. Requires root and Debian's etcd-server.
//
// Usage: `adopt.ts INSTALL`, where INSTALL is the systemd/install.sh of 0.3.0.
import assert from 'node:assert/strict'
import { Machines } from './machines.ts'
import { runBlock } from './page-blocks.ts'
import { expectAnswer, formWithMemberFiles, HOSTS, logStep, NAMES, register } from './set-up.ts'

using machines = new Machines()
const [old, current] = [machines.install(process.argv[2]), machines.install()]

/** Upgrades all members together, after showing that the first does not run beside the others. */
function upgrade([first = '', ...others]: readonly string[]): void {
  const install = `systemctl stop cairn; rm -rf /usr/lib/cairn; cp -r ${current}/usr/lib /usr`
  machines.do(first, install)
  const { stderr } = machines.run(first, 'timeout 60 cairn server')
  assert.match(stderr, /runs 0\.3\.0.* upgrade every member to 0\.4\.0 first/)
  for (const name of others) machines.do(name, install)
  for (const name of [first, ...others]) machines.do(name, 'systemctl start cairn')
  for (const name of [first, ...others]) machines.do(name, 'cairn health --wait 60')
  logStep('all members are upgraded')
}

for (const isLostBefore of [false, true]) {
  for (const name of NAMES) machines.add(name, HOSTS[name], old)
  formWithMemberFiles(machines)
  register(machines, 'a', 'before', '10.9.0.1')
  if (isLostBefore) machines.destroy('a')
  upgrade(isLostBefore ? ['b', 'c'] : NAMES)
  if (isLostBefore) {
    assert.match(machines.run('b', 'cairn cluster token d').stderr, /cairn cluster replace-ca/)
    runBlock(
      machines,
      `# on b\ncairn cluster remove a; cairn cluster replace-ca; scp new-ca.pem root@${HOSTS.c}:
# on c\ncairn cluster replace-ca new-ca.pem\n# on b and c\ncairn cluster replace-ca --finish`,
    )
  } else {
    machines.do('a', 'cairn cluster share-ca')
    machines.destroy('a')
    machines.do('b', 'cairn cluster remove a')
  }
  machines.add('a', HOSTS.a, current)
  const join = `# on c\ncairn cluster token a\n# on a\ncairn cluster join ${HOSTS.c} --token TOKEN`
  assert.match(runBlock(machines, join), /tolerates the loss of 1/)
  register(machines, 'a', 'after', '10.9.0.2')
  expectAnswer(machines, NAMES, 'after', '10.9.0.2')
  expectAnswer(machines, NAMES, 'before', '10.9.0.1')
  for (const name of NAMES) machines.destroy(name)
}
