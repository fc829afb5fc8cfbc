// Tests two servers with a witness that runs only etcd. One server fails while the other keeps
// accepting writes, and then all certificates are renewed.
import { HOSTS, expectAnswer, register, logStep } from './set-up.ts'
import { Machines } from './machines.ts'

using machines = new Machines()
const installed = machines.install()
for (const name of ['a', 'b', 'c'] as const) machines.add(name, HOSTS[name], installed)
const { a, b, c } = HOSTS

machines.do('a', `cairn cluster init a=${a} b=${b} --witness c=${c}`)
for (const [name, host] of [
  ['b', b],
  ['c', c],
] as const) {
  machines.do('a', `scp ${name}.cairn-member.json root@${host}:`)
  logStep(machines.do(name, `cairn cluster join ${name}.cairn-member.json`).trim())
}
machines.do('c', 'systemctl enable --now cairn-etcd')
for (const name of ['a', 'b'] as const) machines.do(name, 'systemctl enable --now cairn')
register(machines, 'a', 'before', '10.9.0.1')
expectAnswer(machines, ['a', 'b'], 'before', '10.9.0.1')

machines.do('b', 'systemctl stop cairn; systemctl stop cairn-etcd')
register(machines, 'a', 'with-the-witness', '10.9.0.2')
machines.do('b', 'systemctl start cairn')
expectAnswer(machines, ['a', 'b'], 'with-the-witness', '10.9.0.2')

const serial = 'openssl x509 -serial -noout -in /var/lib/cairn/cluster/member.crt'
const old = machines.do('b', serial)
logStep(machines.do('a', 'cairn cluster renew').trim())
for (const [name, host] of [
  ['b', b],
  ['c', c],
] as const) {
  machines.do('a', `scp ${name}.cairn-member.json root@${host}:`)
  machines.do(name, `cairn cluster join ${name}.cairn-member.json`)
}
for (const name of ['a', 'b'] as const) machines.do(name, 'systemctl reload cairn')
if (machines.do('b', serial) === old) throw new Error('b has its old certificate')
register(machines, 'b', 'renewed', '10.9.0.3')
expectAnswer(machines, ['a', 'b'], 'renewed', '10.9.0.3')
console.log(machines.do('a', 'cairn cluster status'))
