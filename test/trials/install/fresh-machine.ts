// Installs Cairn on a bare Debian with the exact commands of the documentation, then checks the
// service, a DNS name, that Debian's Prometheus has data for every panel, and access from
// another host. Only the commands that download packages use this host's network.
// Usage: `fresh-machine.ts CLONE BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { DASHBOARDS } from '../../../grafana/build.ts'
import { parseExamples } from '../../architecture/readme-examples.ts'
import { emptyPanels, makeTraffic, seriesOf } from '../../support/board-metrics.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const HERE = fileURLToPath(import.meta.url)
const PORTS = { http: 8848, grpc: 9848, dns: 53 }
const INSTALL_PAGE = 'docs/install/packages.md'
const COMMAND_TIMEOUT_MS = 30_000
const PROMETHEUS = 9090
/** The address of the machine, as set in `fresh-machine.sh`. */
const ADDRESS = '10.77.53.2'
/** This host's address on the link to the machine. */
const GATEWAY = '10.77.53.1'
/** The only record of the upstream name server. */
const UPSTREAM_RECORD = { name: 'www.example.com', address: '192.0.2.80' }
/**
 * Rounds to wait for data. Two minutes suffice for every rate, so data still missing then will not
 * appear.
 */
const ROUNDS = 12
const ROUND_MS = 10_000
/** The flags of `nsenter` that enter the machine but stay in this host's network namespace. */
const WITH_HOST_NETWORK = ['-m', '-p', '-u']

if (process.argv[2] === 'boards') await checkBoards()
else await main(process.argv[2] ?? '', process.argv[3] ?? '')

async function main(project: string, base: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-fresh-'))
  execFileSync('cp', ['-a', base, join(folder, 'root')])
  const machine = spawn(
    'sh',
    [join(ROOT, 'test/trials/install/fresh-machine.sh'), folder, project],
    {
      stdio: 'inherit',
    },
  )
  const ended = once(machine, 'exit')
  try {
    const leader = join(folder, 'leader')
    while (!existsSync(leader)) {
      if (machine.exitCode !== null) throw new Error(`no machine: see ${folder}`)
      await sleep(500)
    }
    followDocuments(readFileSync(leader, 'utf8').trim())
  } finally {
    machine.kill()
    await ended
    spawnSync('rm', ['-rf', '--one-file-system', folder])
  }
}

function followDocuments(leader: string): void {
  const type = (script: string, namespaces: readonly string[] = ['-a']): void => {
    console.log(script.replaceAll(/^/gm, '$ '))
    const login = ['runuser', '-l', 'ops', '-c', `set -e; cd cairn 2>/dev/null || true\n${script}`]
    run('nsenter', ['-t', leader, ...namespaces, '-r', '-w', ...login])
  }
  type(blockWith('docs/getting-started.md', 'apt install'), WITH_HOST_NETWORK)
  type('git clone /srv/cairn.git cairn')
  type(blockWith(INSTALL_PAGE, 'systemd/install.sh'), WITH_HOST_NETWORK)
  type('cairn health --wait 60; cairn service list')
  // The traffic for the dashboards adds instances to `orders`, so use another service.
  type('cairn register site 127.0.0.1:8848 --persistent')
  type('[ "$(dig +short @127.0.0.1 site.nacos)" = 127.0.0.1 ] && cairn why site')
  // Zone files and transfers are off by default but have dashboard panels, so enable them.
  type(`sudo cp zones/example.test.zone /etc/cairn/zones/
    echo 'dns.transfer_allow = ["127.0.0.1"]' | sudo tee /etc/cairn/conf.d/transfers.toml
    cairn server --check-config && sudo systemctl restart cairn`)
  // The block also connects to Cairn, so it needs the machine's loopback interface.
  type('sudo apt install prometheus', WITH_HOST_NETWORK)
  type(blockWith('docs/operations/monitoring.md', 'apt install prometheus'))
  run('nsenter', ['-t', leader, '-n', process.execPath, HERE, 'boards'])

  // This comes last, because the traffic for the dashboards has no credentials.
  using _ = startUpstream(leader)
  type(recipeIn(INSTALL_PAGE, 'serve-network'))
  const addAccount = blockWith(INSTALL_PAGE, 'client@public')
  type(`${addAccount}sudo cairn key add orders >/tmp/orders.key`)
  const [key = ''] =
    /cairn_\S+/.exec(readFileSync(`/proc/${leader}/root/tmp/orders.key`, 'utf8')) ?? []
  checkFromOtherHost(key)
}

/** Gives the machine a name server on its own link, so that Cairn forwards no query elsewhere. */
function startUpstream(leader: string): Disposable {
  writeFileSync(`/proc/${leader}/root/etc/resolv.conf`, `nameserver ${GATEWAY}\n`)
  const flags = `--keep-in-foreground --conf-file=/dev/null --pid-file --no-resolv --no-hosts
    --bind-interfaces --listen-address=${GATEWAY}
    --host-record=${UPSTREAM_RECORD.name},${UPSTREAM_RECORD.address}`
  return spawn('dnsmasq', flags.split(/\s+/), { stdio: 'inherit' })
}

/** Checks authentication, service names and forwarding from outside the machine. */
function checkFromOtherHost(key: string): void {
  const url = `http://${ADDRESS}:8848/nacos/v1/ns/instance/list?serviceName=site`
  const curl = ['-s', '-o', '/dev/null', '-w', '%{http_code}', url]
  assert.equal(outputOf('curl', curl), '403')
  assert.equal(outputOf('curl', ['-H', `Authorization: Bearer ${key}`, ...curl]), '200')
  assert.equal(outputOf('dig', ['+short', `@${ADDRESS}`, 'site.nacos']), '127.0.0.1')
  const { name, address } = UPSTREAM_RECORD
  assert.equal(outputOf('dig', ['+short', `@${ADDRESS}`, name]), address)
  console.log('another host can authenticate, resolve a service and resolve a forwarded name')
}

function outputOf(program: string, args: readonly string[]): string {
  return execFileSync(program, args, { encoding: 'utf8', timeout: COMMAND_TIMEOUT_MS }).trim()
}

/** Returns the shell block that follows the marker `<!-- recipe:NAME -->`. */
function recipeIn(document: string, name: string): string {
  const [, rest = ''] = readFileSync(join(ROOT, document), 'utf8').split(`<!-- recipe:${name} -->`)
  const [example] = parseExamples(rest)
  if (example === undefined) throw new Error(`${document} has no recipe ${name}`)
  return example.script
}

function blockWith(document: string, command: string): string {
  const examples = parseExamples(readFileSync(join(ROOT, document), 'utf8'))
  const found = examples.find(({ script }) => script.includes(command))
  if (found === undefined) throw new Error(`${document} has no block with ${command}`)
  return found.script
}

function run(program: string, args: readonly string[]): void {
  const { status } = spawnSync(program, args, { stdio: 'inherit' })
  if (status !== 0) throw new Error(`exited with ${status}`)
}

/**
 * Checks that Prometheus has data for each panel. Runs in the machine's network
 * namespace.
 */
async function checkBoards(): Promise<void> {
  let empty: readonly string[] = ['all']
  for (let round = 0; round < ROUNDS && empty.length > 0; round++) {
    await makeTraffic(PORTS)
    await sleep(ROUND_MS)
    empty = (await Promise.all(DASHBOARDS.map((each) => emptyPanels(PROMETHEUS, each)))).flat()
  }
  console.log(`panels without data: ${empty.join(', ') || 'none'}`)
  const alerts = await seriesOf(PROMETHEUS, 'ALERTS{alertstate="firing"}')
  console.log(`alerts that fire: ${alerts}`)
  if (empty.length > 0 || alerts > 0) process.exitCode = 1
}
