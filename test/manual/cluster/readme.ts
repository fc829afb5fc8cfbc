// Follows docs/operations/cluster.md verbatim on three fresh machines, from installation until each
// serves persistent instances over DNS. Requires root and Debian's etcd-server.
import { Machines } from './machines.ts'
import { expectAnswer, NAMES, register, logStep, setUp } from './set-up.ts'

using machines = new Machines()
const installed = machines.install()
logStep('installed')
setUp(machines, installed)
expectAnswer(machines, NAMES, 'before', '10.9.0.1')
// A new cluster requires authentication.
machines.do('b', 'cairn auth disable')
register(machines, 'c', 'orders', '10.9.0.7')
expectAnswer(machines, NAMES, 'orders', '10.9.0.7')
console.log(machines.do('c', 'cairn cluster status'))
