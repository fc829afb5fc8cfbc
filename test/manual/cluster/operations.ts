// Tests cluster operations on three fresh machines: backup and restore, a rolling update, loss of
// all etcd data, loss of quorum, and adding members.
//
// Usage: `operations.ts [INSTALL]`, where INSTALL is the systemd/install.sh of the other version.
import { HOSTS, NAMES, expectAnswer, register, logStep, setUp } from './set-up.ts'
import { Machines, retry } from './machines.ts'

const [, , other] = process.argv

using machines = new Machines()
const now = machines.install()
const next = other === undefined ? now : machines.install(other)
setUp(machines, now)
expectAnswer(machines, NAMES, 'before', '10.9.0.1')

machines.do('b', 'cairn backup all.backup')
register(machines, 'c', 'later', '10.9.0.2')
expectAnswer(machines, NAMES, 'later', '10.9.0.2')
machines.do('c', `cp ../${HOSTS.b}/all.backup . && cairn restore all.backup`)
expectAnswer(machines, NAMES, 'later', '')
expectAnswer(machines, NAMES, 'before', '10.9.0.1')

for (const name of NAMES) {
  machines.do(name, `rm -rf /usr/lib/cairn /usr/bin/cairn; cp -r ${next}/usr /`)
  machines.do(name, 'systemctl restart cairn')
  register(machines, name, `with-${name}`, '10.9.0.3')
  expectAnswer(machines, NAMES, `with-${name}`, '10.9.0.3')
}
logStep('rolling update completed')

for (const name of NAMES) {
  const lose = 'systemctl stop cairn; systemctl stop cairn-etcd; rm -r /var/lib/cairn/etcd'
  machines.do(name, name === 'c' ? `${lose} /var/lib/cairn/replica.db*` : lose)
}
for (const name of ['c', 'b', 'a'] as const) machines.do(name, 'systemctl start cairn')
register(machines, 'c', 'on-nothing', '10.9.0.5')
expectAnswer(machines, ['c'], 'before', '')
expectAnswer(machines, ['a', 'b'], 'before', '10.9.0.1')
machines.do('a', 'grep -q cluster_data_lost /run/log/cairn')
machines.do('a', 'cairn backup copy.backup && cairn restore copy.backup')
expectAnswer(machines, NAMES, 'before', '10.9.0.1')
logStep('lost etcd data was restored from a replica')

for (const name of ['b', 'c'] as const)
  machines.do(name, 'systemctl stop cairn; systemctl stop cairn-etcd')
retry(() => {
  if (machines.run('a', 'cairn cluster status').status !== 1) throw new Error('a leader is elected')
}, 30_000)
expectAnswer(machines, ['a'], 'before', '10.9.0.1')
console.log(machines.do('a', 'cairn cluster rescue'))
machines.do(
  'a',
  'systemctl stop cairn-etcd; cairn cluster rescue --discard; systemctl restart cairn',
)
expectAnswer(machines, ['a'], 'with-c', '10.9.0.3')
register(machines, 'a', 'alone', '10.9.0.4')

const { b, c } = HOSTS
for (const [name, host] of [
  ['b', b],
  ['c', c],
] as const) {
  machines.do('a', `cairn cluster add ${name}=${host}; scp ${name}.cairn-member.json root@${host}:`)
  machines.do('a', 'systemctl restart cairn')
  machines.do(
    name,
    `cairn cluster join ${name}.cairn-member.json --discard; systemctl restart cairn`,
  )
  expectAnswer(machines, ['a', name], 'alone', '10.9.0.4')
  retry(() => {
    if (machines.do('a', 'cairn cluster status').includes('learner'))
      throw new Error('not a voting member yet')
  }, 60_000)
}
console.log(machines.do('a', 'cairn cluster status'))
