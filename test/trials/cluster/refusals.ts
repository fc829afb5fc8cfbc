// Tests what real members refuse: bad tokens, an expired certificate without the CA key, and the
// removal of the last server. Requires root and Debian's etcd-server.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Machines, retry } from './machines.ts'
import { expectAnswer, HOSTS, logStep, register } from './set-up.ts'

/** Longer than a renewal and a restart take on a busy host. */
const LIFETIME_S = 45
const FILES = '/var/lib/cairn/cluster'
const EXIT_NO_PERMISSION = 77
const FOREIGN = '10.0.0.9'

using machines = new Machines()
const installed = machines.install()

function invite(via: string, args: string): string {
  return machines.do(via, `cairn cluster token ${args}`).split('\n')[1] ?? ''
}

/** Checks that a join on c is refused, and that c is still a server of its own. */
function expectRefusal(command: string, reason: RegExp): void {
  const { status, stderr } = machines.run('c', command)
  assert.match(stderr, reason)
  assert.equal(status, EXIT_NO_PERMISSION)
  machines.do('c', 'test ! -e /etc/cairn/etcd.yaml; cairn health --wait 60')
  logStep(stderr.trim())
}

/** Keeps c off until its certificate has expired, runs `script` on it and starts it again. */
async function expire(script: string): Promise<void> {
  machines.do('c', 'systemctl stop cairn cairn-etcd')
  const isValid = `openssl x509 -checkend 0 -in ${FILES}/member.crt`
  while (machines.run('c', isValid).status === 0) await sleep(1_000)
  machines.do('c', `${script}; systemctl start cairn`)
}

for (const [name, address] of Object.entries({ ...HOSTS, foreign: FOREIGN })) {
  machines.add(name, address, installed)
  machines.do(name, 'systemctl enable --now cairn; cairn health --wait 60')
}
for (const name of ['a', 'foreign']) machines.do(name, 'cairn cluster init')
const used = invite('a', 'b')
machines.do('b', used)
expectRefusal(used, /was used by another host/)
expectRefusal(invite('a', 'c --expires 1ms'), /has expired/)
const own = invite('a', 'c')
const foreign = invite('foreign', 'c')
expectRefusal(foreign.replace(FOREIGN, HOSTS.a), /does not match the token's CA/)
expectRefusal(own.replace(HOSTS.a, FOREIGN), /does not match the token's CA.*was not sent/)
// With the right pin, the other cluster's secret reaches the member.
expectRefusal(own.replace(/[^.]+$/, foreign.split('.').at(-1) ?? ''), /unknown to this cluster/)
assert.doesNotMatch(machines.do('foreign', 'cat /run/log/cairn'), /cluster_join_/)
machines.destroy('foreign')

const setting = `[cluster]\\ncert_lifetime = "${LIFETIME_S}s"\\n`
machines.do('c', `printf '${setting}' >/etc/cairn/conf.d/lifetime.toml; ${own}`)
await expire('true')
register(machines, 'c', 'renewed', '10.9.0.1')
expectAnswer(machines, ['a', 'c'], 'renewed', '10.9.0.1')
retry(() => machines.do('a', 'cairn cluster status --strict'), 60_000)
logStep('c was off until its certificate expired, and has renewed it')

await expire(`rm ${FILES}/ca.key`)
const advice = retry(() => machines.do('c', "grep 'To rejoin' /run/log/cairn"), 60_000)
logStep(advice.trim())
for (const name of ['a', 'c']) console.log(machines.run(name, 'cairn cluster status').stdout)
machines.do('a', 'cairn cluster remove c')
machines.do('c', invite('a', 'c'))
register(machines, 'c', 'rejoined', '10.9.0.2')
expectAnswer(machines, ['a', 'c'], 'rejoined', '10.9.0.2')

machines.do('a', 'cairn cluster remove c')
machines.destroy('c')
machines.add('c', HOSTS.c, installed)
machines.do('c', invite('a', '--witness c'))
retry(() => machines.do('a', "cairn cluster status | grep -q 'the loss of 1'"), 60_000)
const both = machines.do('c', 'exec 2>&1; cairn cluster remove a & cairn cluster remove b & wait')
assert.equal(both.match(/^Removed /gm)?.length, 1, both)
assert.match(both, /is the last server/)
logStep('of two simultaneous removals, one is refused; all: nothing wrong')
