// Runs every shell block of the cluster pages on fresh machines, verbatim.
// Requires root, etcd-server and etcd-client. With `-v`, prints the output of the blocks.
import assert from 'node:assert/strict'
import { awaitHolder, followClientsPage } from './clients-page.ts'
import { Machines, retry } from './machines.ts'
import { readBlocks, runBlock } from './page-blocks.ts'
import { expectAnswer, NAMES, register, logStep } from './set-up.ts'

const PAGES = ['cluster.md', 'cluster-certificates.md', 'cluster-recovery.md']
const TRIED_AS_CHORES = new Set(['Restart members', 'Change a shared setting or zone'])
const ADDRESSES = { a: 1, b: 2, c: 3, d: 4, e: 5, w: 6 } as const
type Host = keyof typeof ADDRESSES

using machines = new Machines()
const installed = machines.install()
const blocks = PAGES.flatMap(readBlocks)
const unused = new Set(blocks.filter(({ heading }) => !TRIED_AS_CHORES.has(heading)))
let writes = 0

/** Runs the first unused block below `heading`, or else its last block, and returns the output. */
function follow(heading: string): string {
  const section = blocks.filter((each) => each.heading === heading)
  const block = section.find((each) => unused.has(each)) ?? section.at(-1)
  assert.ok(block, `no block below "${heading}"`)
  unused.delete(block)
  const output = runBlock(machines, block.script)
  logStep(heading + (process.argv.includes('-v') ? `\n${output}` : ''))
  return output
}

function add(...names: readonly Host[]): void {
  for (const name of names) machines.add(name, `10.0.0.${ADDRESSES[name]}`, installed)
}

function replace(...names: readonly Host[]): void {
  for (const name of names) machines.destroy(name)
  add(...names)
}

/** Checks that a write on the first host reaches all, and that they still have the first write. */
function expectCluster(...names: typeof NAMES): void {
  const service = `write-${++writes}`
  register(machines, names[0] ?? 'a', service, '10.9.0.2')
  expectAnswer(machines, names, service, '10.9.0.2')
  expectAnswer(machines, names, 'before', '10.9.0.1')
}

function loseEtcdData(name: Host): void {
  machines.do(name, 'systemctl stop cairn-etcd; rm -r /var/lib/cairn/etcd')
  machines.do(name, 'systemctl start cairn-etcd')
}

function awaitNoLeader(): void {
  retry(() => assert.equal(machines.run('a', 'cairn cluster status').status, 1), 30_000)
}

/** Returns which of the members' etcds and peer ports accept the keys of the removed member d. */
function doorsOpenToD(): string {
  const tls =
    '--http1.1 -k --cert /var/lib/cairn/cluster/member.crt --key /var/lib/cairn/cluster/member.key'
  // With the CA key, a removed member can issue itself a certificate in a current member's name.
  const forged = '-quiet -alpn cairn-requests/1 -cert forged.crt -key forged.key'
  return machines.do(
    'd',
    `cd /var/lib/cairn/cluster
    openssl req -x509 -CA ca.crt -CAkey ca.key -subj /CN=b -newkey rsa:2048 -nodes \
      -addext basicConstraints=CA:FALSE -out forged.crt -keyout forged.key 2>/dev/null
    for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
      if curl -sf ${tls} https://$host:2379/version >/dev/null; then echo client; fi
      if curl -sf ${tls} https://$host:2380/version >/dev/null; then echo raft; fi
      if echo '{"kind":"status"}' | openssl s_client ${forged} $host:7848 2>&1 | grep -q isReady
      then echo peer; fi
    done`,
  )
}

/** Joins d while it accepts no Raft connections. It still catches up over those that it opens. */
function expectNoVoteBehindFirewall(): void {
  const chain =
    'chain input { type filter hook input priority 0; iif != lo tcp dport 2380 reject; }'
  machines.do('d', `nft 'table inet closed { ${chain}; }'`)
  const { stderr } = machines.run('d', machines.do('a', 'cairn cluster token d'))
  assert.match(stderr, /no member can connect to 10\.0\.0\.4 on port 2380, so d has no vote/)
  machines.do('d', 'cairn health --wait 60')
  assert.match(machines.do('a', 'cairn cluster status'), /etcd on d does not vote yet/)
  machines.do('d', 'systemctl stop cairn cairn-etcd; nft delete table inet closed')
  logStep('a host behind a firewall gets no vote')
}

add(...NAMES)
for (const name of NAMES) machines.do(name, 'systemctl enable --now cairn')
register(machines, 'a', 'before', '10.9.0.1')
machines.do(
  'a',
  `printf '$TTL 60\\n@ SOA ns admin 1 60 60 60 60\\n@ NS ns\\nns A 192.0.2.1\\n' >/etc/cairn/zones/saved.test.zone`,
)
assert.match(follow('Form a cluster'), /tolerates no failure[^]*tolerates the loss of 1/)
assert.match(follow('Connect clients'), /^10\.9\.0\.7$/m)
expectCluster('c', 'a', 'b')
// Only a makes backups, from its next restart.
machines.do('a', `printf '[backup]\\ntime = "04:17"\\n' >/etc/cairn/conf.d/backup.toml`)
// The floating address stays set during the following changes of members.
followClientsPage(machines, installed)

add('d', 'e')
expectNoVoteBehindFirewall()
assert.match(follow('Grow or shrink'), /5 voting members and tolerates the loss of 2/)
assert.match(follow('Grow or shrink'), /3 voting members[^]*e has held the CA key/)
machines.destroy('e')

machines.do(
  'b',
  "sed -i 's/^quota-backend-bytes:.*/quota-backend-bytes: 9000000000/' /etc/cairn/etcd.yaml",
)
assert.doesNotMatch(machines.do('b', 'cairn cluster status'), /backup/)
replace('a')
assert.match(follow('Replace a member'), /backup.time = "04:17"[^]*tolerates the loss of 1/)
expectCluster('a', 'b', 'c')
machines.do('a', 'systemctl is-active cairn-keepalived')
awaitHolder(machines, [...NAMES, 'd'])

// As in a cluster that 0.3.0 has made, only the first host has the key, beside its settings.
for (const name of NAMES) machines.do(name, 'mv /var/lib/cairn/cluster/ca.key .')
machines.do('a', 'mkdir /etc/cairn/cluster; cp ca.key /etc/cairn/cluster')
assert.match(follow('Share the CA key'), /a, b, c hold the CA key/)

assert.equal(doorsOpenToD(), 'client\nraft\npeer\n'.repeat(3))
follow('Replace the CA')
retry(() => assert.equal(doorsOpenToD(), ''))
follow('Change the other secrets')
machines.destroy('d')
expectCluster('b', 'a', 'c')

loseEtcdData('a')
follow('Replace a member')
expectCluster('a', 'b', 'c')

// b survives with the old data, and c is a new host.
machines.do('b', 'systemctl stop cairn-etcd')
replace('c')
awaitNoLeader()
assert.match(follow('The quorum is permanently lost'), /no quorum without b, c/)
expectCluster('b', 'a', 'c')
machines.do('b', 'grep -qx "quota-backend-bytes: 9000000000" /etc/cairn/etcd.yaml')

for (const name of NAMES) loseEtcdData(name)
awaitNoLeader()
assert.match(follow('The quorum is permanently lost'), /in its replica/)
expectCluster('b', 'a', 'c')
follow('etcd has lost its data')
expectCluster('c', 'a', 'b')
follow('etcd is full')

const backup = retry(
  () => machines.do('a', 'set -- /var/lib/cairn/backups/*.backup; base64 -w 0 "$1"'),
  30_000,
)
replace(...NAMES)
machines.do(
  'a',
  `systemctl enable --now cairn; cairn health --wait 60; echo ${backup} | base64 -d >cairn.backup`,
)
follow('All hosts are lost')
expectCluster('c', 'a', 'b')
awaitHolder(machines, NAMES)
assert.equal(machines.do('c', 'dig +short @10.0.0.2 ns.saved.test'), '192.0.2.1\n')
assert.match(machines.do('c', 'cairn user list; cairn settings'), /apps[^]*"04:17"/)

machines.do('a', 'cairn cluster remove c')
retry(() => assert.notEqual(machines.run('c', 'systemctl is-active cairn').status, 0), 30_000)
assert.match(machines.run('c', 'cairn server').stderr, /c was removed .* `cairn cluster token c`/)
add('w')
machines.do('w', 'systemctl enable --now cairn; cairn health --wait 60')
follow('Two servers and a witness')
retry(() => assert.match(machines.do('a', 'cairn cluster status'), /^w .* follower /m), 60_000)
machines.do('w', '! systemctl is-active cairn && ! test -e /var/lib/cairn/cluster/ca.key')
assert.match(machines.run('w', 'cairn cluster token x').stderr, /a witness cannot admit members/)
const certificate = machines.do('w', 'cat /var/lib/cairn/cluster/member.crt')
follow('Two servers and a witness')
assert.notEqual(machines.do('w', 'cat /var/lib/cairn/cluster/member.crt'), certificate)
machines.destroy('b')
expectCluster('a')

for (const name of ['c', 'w'] as const) machines.destroy(name)
replace('a')
assert.match(follow('Without systemd'), / leader /)
assert.deepEqual([...unused], [])
