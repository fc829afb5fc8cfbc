// Sets up a cluster on three hosts with two addresses each, where outgoing connections use the
// address that is not in the member list. Requires root and Debian's etcd-server.
import { Machines } from './machines.ts'
import { expectAnswer, HOSTS, NAMES, register, logStep } from './set-up.ts'

using machines = new Machines()
const installed = machines.install()
for (const name of NAMES) {
  machines.add(name, HOSTS[name], installed)
  const known = HOSTS[name]
  const first = HOSTS[name].replace(/\d$/, '10$&')
  machines.do(name, `ip addr flush dev eth0; ip addr add ${first}/24 dev eth0`)
  machines.do(name, `ip addr add ${known}/24 dev eth0; systemctl enable --now cairn`)
}
logStep('three hosts with two addresses each')
console.log(machines.do('a', `cairn cluster init a=${HOSTS.a}`))
for (const name of ['b', 'c'] as const) {
  const join = machines.do('a', `cairn cluster token ${name}`).trim()
  machines.do(name, `${join} --address ${HOSTS[name]}`)
  logStep(`${name} has joined`)
}
register(machines, 'c', 'orders', '10.9.0.7')
expectAnswer(machines, NAMES, 'orders', '10.9.0.7')
console.log(machines.do('c', 'cairn cluster status'))
