// Installs Cairn on a bare Debian 12 with the exact commands of the documentation, then checks the
// service, a DNS name, and that Debian's Prometheus has data for every dashboard query. Requires
// root, debootstrap, systemd-container, nftables and network access for packages. Takes about five
// minutes.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { DASHBOARDS } from '../../grafana/build.ts'
import { CLUSTER } from '../../grafana/cluster.ts'
import { parseExamples } from '../architecture/readme-examples.ts'
import { emptyIn, exprsOf, makeTraffic, seriesOf } from './board-metrics.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const HERE = fileURLToPath(import.meta.url)
const PORTS = { http: 8848, grpc: 9848, dns: 53 }
const PROMETHEUS = 9090
/** The address of the machine, as set in `fresh-machine.sh`. */
const ADDRESS = '10.77.53.2'
/**
 * Rounds to wait for data. Two minutes suffice for every rate, so data still missing then will not
 * appear.
 */
const ROUNDS = 12
const ROUND_MS = 10_000

if (process.argv[2] === 'boards') await checkBoards()
else await main()

async function main(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-fresh-'))
  const machine = spawn('sh', [join(ROOT, 'test/e2e/fresh-machine.sh'), folder, ROOT], {
    stdio: 'inherit',
  })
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
  const type = (script: string): void => {
    console.log(script.replaceAll(/^/gm, '$ '))
    const login = ['runuser', '-l', 'ops', '-c', `set -e; cd cairn 2>/dev/null || true\n${script}`]
    run('nsenter', ['-t', leader, '-a', '-r', '-w', ...login])
  }
  const readme = readFileSync(join(ROOT, 'README.md'), 'utf8')
  type(`sudo apt update; sudo ${/first\s`(apt install [^`]+)`/.exec(readme)?.[1]}`)
  type(blockWith('README.md', 'git clone').replace('ADDRESS-OF-THIS-REPOSITORY', '/srv/cairn.git'))
  type(blockWith('systemd/README.md', 'systemd/install.sh'))
  type('until curl -sf http://127.0.0.1:8848/readyz; do sleep 0.5; done; cairn services')
  type('cairn register orders 10.0.0.7:8080 --persistent')
  type('[ "$(dig +short @127.0.0.1 orders.nacos)" = 10.0.0.7 ] && cairn why orders')
  // Zone files and transfers are off by default but have dashboard panels, so enable them.
  type(`sudo cp zones/example.test.zone /etc/cairn/zones/
    sudo sed -i 's|^#transfer_allow = .*|transfer_allow = ["127.0.0.1"]|' /etc/cairn/cairn.toml
    sudo sed -i 's|^#listen = .*|listen = ["0.0.0.0"]|; s|^#open = .*|open = true|' /etc/cairn/cairn.toml
    cairn server --check-config && sudo systemctl restart cairn`)
  type(blockWith('docs/operations/monitoring.md', 'apt install prometheus'))
  console.log('from another machine:')
  run('curl', ['-sf', `http://${ADDRESS}:8848/nacos/v1/ns/instance/list?serviceName=orders`])
  run('dig', ['+short', `@${ADDRESS}`, 'orders.nacos'])
  run('nsenter', ['-t', leader, '-n', process.execPath, HERE, 'boards'])
}

function blockWith(document: string, command: string): string {
  const examples = parseExamples(readFileSync(join(ROOT, document), 'utf8'))
  const found = examples.find(({ script }) => script.includes(command))
  if (found === undefined) throw new Error(`${document} has no block with ${command}`)
  return found.script
}

function run(program: string, args: readonly string[]): void {
  const { status } = spawnSync(program, args, { stdio: 'inherit' })
  if (status !== 0) throw new Error(`it ended with ${status}`)
}

/**
 * Checks that Prometheus has data for each dashboard query. Runs in the machine's network
 * namespace.
 */
async function checkBoards(): Promise<void> {
  const exprs = DASHBOARDS.filter((dashboard) => dashboard !== CLUSTER).flatMap(exprsOf)
  let empty: readonly string[] = exprs
  for (let round = 0; round < ROUNDS && empty.length > 0; round++) {
    await makeTraffic(PORTS)
    await sleep(ROUND_MS)
    empty = await emptyIn(PROMETHEUS, exprs)
  }
  console.log(`${exprs.length} queries, without data: ${empty.length}`)
  for (const expr of empty) console.log(`  ${expr}`)
  const alerts = await seriesOf(PROMETHEUS, 'ALERTS{alertstate="firing"}')
  console.log(`alerts that fire: ${alerts}`)
  if (empty.length > 0 || alerts > 0) process.exitCode = 1
}
