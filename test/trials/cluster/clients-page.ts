// Follows "Connect hosts to a cluster" on client hosts of the cluster a, b and c.
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { machine } from 'node:os'
import { fileURLToPath } from 'node:url'
import { retry, type Machines } from './machines.ts'
import { readBlocks, readRecipe, runBlock, type Block } from './page-blocks.ts'
import { logStep, NAMES } from './set-up.ts'

export const FLOATING_ADDRESS = '10.0.0.53'
const PROGRAMS = fileURLToPath(new URL('../../../.cache/recipe-programs', import.meta.url))
const RESOLVED = `${PROGRAMS}/usr/lib/systemd/systemd-resolved`
const LIBRARIES = `${PROGRAMS}/usr/lib/${machine()}-linux-gnu/systemd`
const BLOCKS = readBlocks('cluster-clients.md')

/** The test hosts' `systemctl` cannot read Debian's units, so these commands replace them. */
const UNITS = {
  dnsmasq: '/usr/sbin/dnsmasq --keep-in-foreground --conf-dir=/etc/dnsmasq.d',
  haproxy: '/usr/sbin/haproxy -db -f /etc/haproxy/haproxy.cfg',
  'systemd-resolved': `env LD_LIBRARY_PATH=${LIBRARIES} ${RESOLVED}`,
}

/** The client hosts that resolve names, each with the section that sets it up. */
const RESOLVERS = {
  floating: 'Floating address',
  dnsmasq: 'Local dnsmasq',
  resolved: 'systemd-resolved',
}

function blocksOf(section: string): readonly Block[] {
  return BLOCKS.filter(({ heading }) => heading === section)
}

/** Runs blocks with `client` in the place of the host `app`. */
function run(machines: Machines, blocks: readonly Block[], client: string, key = ''): void {
  for (const { heading, script } of blocks) {
    runBlock(machines, script.replace('# on app', `# on ${client}`).replace('YOUR-KEY', key))
    logStep(heading)
  }
}

export function addClientHost(
  machines: Machines,
  name: string,
  address: string,
  installed: string,
): void {
  machines.add(name, address, installed)
  for (const [unit, command] of Object.entries(UNITS)) {
    machines.do(name, `echo ExecStart=${command} >/usr/lib/systemd/system/${unit}.service`)
  }
  machines.do(
    name,
    `mkdir -p /etc/dnsmasq.d /run/haproxy; rm -f /etc/resolv.conf
    echo nameserver 127.0.0.53 >/etc/resolv.conf
    id systemd-resolve || useradd --system systemd-resolve`,
  )
}

/** Adds one client host for each way to resolve names, and returns their names. */
export function addResolvingHosts(machines: Machines, installed: string): readonly string[] {
  const hasResolved = existsSync(RESOLVED)
  if (!hasResolved) logStep('skipping systemd-resolved: run test/support/recipe-programs.sh')
  const hosts = Object.entries(RESOLVERS).filter(([name]) => hasResolved || name !== 'resolved')
  for (const [index, [name, section]] of hosts.entries()) {
    addClientHost(machines, name, `10.0.0.${21 + index}`, installed)
    // systemd-resolved needs dnsmasq, but not its resolv.conf.
    if (name === 'resolved') run(machines, blocksOf(RESOLVERS.dnsmasq).slice(0, 1), name)
    run(machines, blocksOf(section), name)
    retry(
      () => assert.match(machines.do(name, 'getent hosts orders.nacos'), /^10\.9\.0\.7 /),
      30_000,
    )
  }
  return hosts.map(([name]) => name)
}

/** Waits until exactly one of the members holds the floating address, and returns that member. */
export function awaitHolder(machines: Machines, members: readonly string[]): string {
  return retry(() => {
    const holders = members.filter((name) => {
      return machines.do(name, `ip -o addr show to ${FLOATING_ADDRESS}`) !== ''
    })
    assert.equal(holders.length, 1, `the holders are [${holders.join()}]`)
    return holders[0] ?? ''
  }, 30_000)
}

/** Starts HAProxy with its own recipe, and with the name servers of this page. */
function startHaproxy(machines: Machines, client: string): void {
  const members = readRecipe('docs/operations/cluster-clients.md', 'haproxy-members')
  const recipe = readRecipe('docs/dns/load-balancers.md', 'haproxy')
  const settings = recipe.replace(/^ *nameserver .*\n/m, members)
  const frontend = 'frontend orders\n    bind :8080\n    default_backend orders\n'
  machines.do(client, `cat >>/etc/haproxy/haproxy.cfg <<'END'\n${settings}${frontend}END`)
  machines.do(client, 'systemctl restart haproxy')
  logStep('Load balancers')
}

/** Runs every block of the page, and checks each client while `a` is frozen. */
export function followClientsPage(machines: Machines, installed: string): void {
  const sections = [...Object.values(RESOLVERS), 'Commands and units']
  assert.deepEqual([...new Set(BLOCKS.map(({ heading }) => heading))], sections)
  const hosts = addResolvingHosts(machines, installed)
  machines.do('b', 'cairn user add apps --role client@public --generate')
  const [key] = /cairn_\S+/.exec(machines.do('b', 'cairn key add apps')) ?? []
  run(machines, blocksOf('Commands and units'), 'floating', key)
  machines.do('a', 'kill -STOP "$(cat /run/cairn.pid)"')
  startHaproxy(machines, 'floating')
  const backends = `python3 -c "import socket; s = socket.socket(socket.AF_UNIX)
s.connect('/run/haproxy/admin.sock'); s.send(b'show servers state\\n'); print(s.makefile().read())"`
  retry(() => assert.match(machines.do('floating', backends), / 10\.9\.0\.7 /), 30_000)
  retry(() => assert.notEqual(awaitHolder(machines, NAMES), 'a'))
  for (const name of hosts) assert.match(machines.do(name, 'getent hosts orders.nacos'), /^10\.9/)
  const services = 'set -a; . /etc/cairn/register.env; cairn service list'
  retry(() => assert.match(machines.do('floating', services), /^orders /m), 60_000)
  const doctor = 'cairn doctor --server 10.0.0.2'
  retry(() => assert.match(machines.run('floating', doctor).stdout, /only 2 of 3 members/), 30_000)
  machines.do('a', 'kill -CONT "$(cat /run/cairn.pid)"')
  for (const name of hosts) machines.destroy(name)
  retry(() => machines.do('b', 'cairn cluster status --strict'), 60_000)
}
