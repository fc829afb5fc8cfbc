// Upgrades a cluster that 0.11.0 has formed from member files, and then renews its certificates,
// adds a member and rescues it. Later releases write no such files, so the trial needs 0.11.0.
// Usage: `member-files.ts NEW OLD`, with two installed trees. Requires root and etcd-server.
import assert from 'node:assert/strict'
import { Machines, retry } from './machines.ts'
import { expectAnswer, HOSTS, logStep, register, type Name } from './set-up.ts'

const CERTIFICATE = '/var/lib/cairn/cluster/member.crt'
const ADDRESSES = { ...HOSTS, w: '10.0.0.6' }

const [next = '', old = ''] = process.argv.slice(2)
assert.notEqual(old, '', 'usage: member-files.ts NEW OLD')
using machines = new Machines()
let writes = 0

/** Checks that a write on the first host reaches all, and that they still have the first write. */
function expectCluster(...names: readonly Name[]): void {
  const service = `write-${++writes}`
  register(machines, names[0] ?? 'a', service, '10.9.0.2')
  expectAnswer(machines, names, service, '10.9.0.2')
  expectAnswer(machines, names, 'write-1', '10.9.0.2')
}

function upgrade(name: string): void {
  const tree = '/usr/lib/cairn.new'
  machines.do(name, `cp -a ${next}/usr/lib/cairn ${tree}; sh ${tree}/swap.sh ${tree}`)
  machines.do(name, 'cairn cluster update-etcd-yaml')
  assert.doesNotMatch(machines.do(name, 'cairn version'), /0\.11\.0/)
}

function restart(name: Name): void {
  machines.do(name, 'systemctl restart cairn; cairn health --wait 60; cairn cluster status --wait')
}

function expectRenewal(name: string, renew: () => void): void {
  const before = machines.do(name, `cat ${CERTIFICATE}`)
  renew()
  retry(() => assert.notEqual(machines.do(name, `cat ${CERTIFICATE}`), before), 60_000)
  logStep(`${name} has a new certificate`)
}

for (const name of ['a', 'b', 'w'] as const) machines.add(name, ADDRESSES[name], old)
machines.do('a', `cairn cluster init a=${HOSTS.a} b=${HOSTS.b} --witness w=${ADDRESSES.w}`)
for (const name of ['b', 'w'] as const) {
  machines.do('a', `scp ${name}.cairn-member.json root@${ADDRESSES[name]}:`)
  machines.do(name, `cairn cluster join ${name}.cairn-member.json`)
}
machines.do('w', 'systemctl start cairn-etcd')
for (const name of ['a', 'b']) machines.do(name, 'systemctl start cairn')
expectCluster('a', 'b')

upgrade('b')
restart('b')
expectCluster('a', 'b')
expectCluster('b', 'a')
upgrade('a')
restart('a')
upgrade('w')
expectCluster('a', 'b')

// The certificates of the files last three years. With a longer lifetime, their renewal is due.
const lifetime = `printf '[cluster]\\ncert_lifetime = "87600h"\\n' >/etc/cairn/conf.d/lifetime.toml`
for (const name of ['a', 'b'] as const) {
  machines.do(name, lifetime)
  expectRenewal(name, () => restart(name))
}
expectRenewal('w', () => machines.do('w', machines.do('b', 'cairn cluster token --witness w')))
expectCluster('b', 'a')

machines.add('c', HOSTS.c, next)
machines.do('c', machines.do('b', 'cairn cluster token c'))
expectCluster('c', 'a', 'b')

// The host that wrote the files survives alone, and b returns as a new host.
for (const name of ['b', 'c', 'w']) machines.destroy(name)
retry(() => assert.equal(machines.run('a', 'cairn cluster status').status, 1), 30_000)
machines.do('a', 'cairn cluster rescue --discard')
machines.add('b', HOSTS.b, next)
machines.do('b', machines.do('a', 'cairn cluster token b'))
expectCluster('b', 'a')
logStep('the cluster is rescued')
