// Runs the playbook of docs/services/release.md against three booted Debian hosts, while
// steady requests pass through Debian's nginx. Each host runs two applications: `orders` is listed
// in a service file, and `billing` registers itself.
// Usage: `rolling-release.ts NEW.deb NEW-CLI.deb BASE [RELEASES]`. See ../README.md.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { readRecipe } from './page-blocks.ts'
import { logStep } from './set-up.ts'
import { NO_RETRIES, SteadyClient } from './steady-client.ts'

const GUIDE = 'docs/services/release.md'
const CAIRN = '10.0.0.53'
const HOSTS = { a: '10.0.0.11', b: '10.0.0.12', c: '10.0.0.13' } as const
/** The port of each application, and of nginx for that application. */
const PORTS = { orders: 8080, billing: 8081 } as const
type Application = keyof typeof PORTS

/**
 * One program runs both applications. The one named `slow` listens and registers late, so that the
 * other cannot hide a wait that is missing. A `broken` `orders` answers 500, and a `broken`
 * `billing` never registers.
 */
function buildProgram(version: string, slow: Application, broken?: Application): string {
  return `#!/usr/bin/python3
import http.server, os, signal, socket, threading, time, urllib.request
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_broken = '${broken}' == 'orders' and self.server.server_port == ${PORTS.orders}
        self.send_response(500 if is_broken else 200)
        self.end_headers()
        self.wfile.write(('${version} ' + socket.gethostname()).encode())
    def log_message(self, *args): pass
def call(method, path):
    query = '?serviceName=billing&port=${PORTS.billing}'
    query += '&ip=%(ADDRESS)s&accessToken=%(CAIRN_KEY)s' % os.environ
    url = 'http://${CAIRN}:8848/nacos/v1/ns/instance' + path + query
    urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=5).read()
def serve(name, port):
    time.sleep(3 if name == '${slow}' else 0)
    server = http.server.HTTPServer(('', port), Handler)
    if name == 'billing': threading.Thread(target=register, daemon=True).start()
    server.serve_forever()
def register():
    call('POST', '')
    while True:
        time.sleep(5)
        call('PUT', '/beat')
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
for name, port in ${JSON.stringify(Object.entries(PORTS))}:
    if name != 'billing' or '${broken}' != 'billing':
        threading.Thread(target=serve, args=(name, port), daemon=True).start()
signal.sigwait([signal.SIGTERM])
call('DELETE', '')
`
}

const [serverPackage = '', cliPackage = '', base = '', count = '10'] = process.argv.slice(2)
await using machines = new BootedMachines(base)
const onCairn = (script: string): string => machines.do('cairn', `set -e; ${script}`)
const put = (name: string, path: string, text: string): void =>
  writeFileSync(join(machines.directory, name, path), `${text}\n`)
const work = join(machines.directory, 'operator')
mkdirSync(work)
execFileSync('dpkg-deb', ['-x', cliPackage, join(work, 'cli')])

await machines.add('cairn', CAIRN)
copyFileSync(serverPackage, join(machines.directory, 'cairn', 'p.deb'))
onCairn('dpkg -i /p.deb; rm /p.deb')
onCairn(readRecipe('docs/install/packages.md', 'serve-network'))
onCairn('cairn health --wait 60')
const account = onCairn(readRecipe(GUIDE, 'account'))
const [key = ''] = /cairn_\S+/.exec(account) ?? []

for (const [name, address] of Object.entries(HOSTS)) {
  await machines.add(name, address)
  machines.operate(`ssh-keyscan ${address} 2>/dev/null >>/root/.ssh/known_hosts`)
  put(name, 'usr/local/bin/orders', buildProgram('v0', 'orders'))
  const environment = `Environment=ADDRESS=${address} CAIRN_KEY=${key}`
  put(
    name,
    'etc/systemd/system/orders.service',
    `[Service]\n${environment}\nExecStart=/usr/local/bin/orders`,
  )
  machines.do(name, 'systemctl stop nginx; chmod 755 /usr/local/bin/orders; systemctl start orders')
}
const instances = JSON.stringify(Object.values(HOSTS).map((ip) => `${ip}:${PORTS.orders}`))
put(
  'cairn',
  'srv/orders.toml',
  `[service.orders]\ninstances = ${instances}\ncheck = { type = "http", path = "/" }`,
)
onCairn('cairn apply /srv/orders.toml --owner git --wait')

// To save a machine, nginx runs beside Cairn.
const names = Object.keys(PORTS).join(' ')
put(
  'cairn',
  'etc/cairn/nginx.env',
  readRecipe(GUIDE, 'nginx-watch-env').replace('orders', names).replace('10.0.0.1', CAIRN),
)
onCairn('systemctl enable --now cairn-nginx')
const sites = Object.entries(PORTS).map(([name, port]) =>
  readRecipe(GUIDE, 'nginx-watch').replaceAll('orders', name).replace('8080', String(port)),
)
put('cairn', 'etc/nginx/conf.d/sites.conf', sites.join('') + NO_RETRIES)
await eventually(() =>
  assert.equal(onCairn('cat /etc/nginx/cairn/*.conf').match(/10\.0/g)?.length, 6),
)
onCairn('sh /usr/lib/cairn/reload-nginx.sh')
const clients = Object.values(PORTS).map((port) => new SteadyClient(machines, 'cairn', port))

const playbook = readRecipe(GUIDE, 'ansible-rolling')
assert.doesNotMatch(playbook, /pause|sleep|wait_for|delay/)
writeFileSync(join(work, 'release.yml'), playbook)
const inventory = Object.entries(HOSTS).map(([name, ip]) => `${name} ansible_host=${ip}`)
const variables = 'ansible_user=admin\nansible_python_interpreter=/usr/bin/python3'
writeFileSync(join(work, 'hosts'), `[web]\n${inventory.join('\n')}\n[web:vars]\n${variables}\n`)

for (let round = 1; round <= Number(count); round++)
  await release(`v${round}`, round % 2 === 0 ? 'orders' : 'billing')
const totals = clients.map(({ answers }) => answers.length).join(' and ')
logStep(`none of ${totals} requests failed during ${count} rolling releases`)

for (const broken of ['orders', 'billing'] as const) {
  const { status, stdout } = play(buildProgram('broken', 'orders', broken))
  assert.notEqual(status, 0, stdout)
  assert.match(stdout, new RegExp(`not back after \\d+ s: [^;]*${broken}`))
  for (const name of ['b', 'c'])
    assert.doesNotMatch(machines.do(name, 'cat /usr/local/bin/orders'), /'broken '/)
  for (const client of clients) assert.deepEqual(client.failures, [])
  await release(`after-${broken}`, broken)
  logStep(`a broken ${broken} stops the play at the first host, and the next release repairs it`)
}

function play(program: string): { readonly status: number | null; readonly stdout: string } {
  writeFileSync(join(work, 'orders'), program)
  const environment =
    `CAIRN_SERVER=http://${CAIRN}:8848 CAIRN_KEY=${key} PATH=${work}/cli/usr/bin:$PATH
    ANSIBLE_HOME=${work} ANSIBLE_PIPELINING=true LC_ALL=C.UTF-8`.replaceAll(/\s+/g, ' ')
  // Ansible refuses to write to the non-blocking pipes of this process.
  return machines.attempt(`cd ${work}
    ${environment} ansible-playbook -i hosts release.yml </dev/null >log 2>&1
    status=$?; cat log; exit $status`)
}

/** Releases a version, and waits until all hosts serve it. No request may have failed. */
async function release(version: string, slow: Application): Promise<void> {
  const { status, stdout } = play(buildProgram(version, slow))
  assert.equal(status, 0, stdout)
  for (const client of clients) {
    await eventually(() => {
      const { answers } = client
      if (answers.includes(`${version} c`)) return
      const lists = onCairn('cat /etc/nginx/cairn/*.conf; journalctl -n 30 -u cairn-nginx')
      assert.fail(`c does not serve ${version}: ${answers.slice(-9).join()}\n${lists}\n${stdout}`)
    })
    for (const name of Object.keys(HOSTS)) assert.ok(client.answers.includes(`${version} ${name}`))
    assert.deepEqual(client.failures, [])
  }
}
