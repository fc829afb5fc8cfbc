// Follows the manual's recipes for the unit `cairn-nginx` and for HAProxy on booted Debian
// machines: a Cairn server that also runs the instances, and a proxy with cairn-cli and Debian's
// nginx and HAProxy. Neither proxy repeats a request, so each one to a stopped instance fails.
// Usage: `nginx-watch.ts NEW.deb NEW-CLI.deb BASE [RELEASES]`. See ../README.md.
import assert from 'node:assert/strict'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { readRecipe } from './page-blocks.ts'
import { logStep } from './set-up.ts'
import { NO_RETRIES, SteadyClient } from './steady-client.ts'

const GUIDE = 'docs/dns/load-balancers.md'
const NGINX_GUIDE = 'docs/services/release.md'
const CAIRN = '10.0.0.53'
const PROXY = '10.0.0.11'
const NGINX_PORT = 8080
const HAPROXY_PORT = 8081
/** The proxy's sshd holds this port. */
const BUSY_PORT = 22
const UPSTREAM_FILE = 'etc/nginx/conf.d/orders.conf'
const HAPROXY_FILE = 'etc/haproxy/haproxy.cfg'
const HAPROXY_CONFIG = `defaults
    mode http
    retries 0
    timeout connect 5s
    timeout client 5s
    timeout server 5s
${readRecipe(GUIDE, 'haproxy')}
frontend front
    default_backend orders
    bind :${HAPROXY_PORT}`

const [serverPackage = '', cliPackage = '', base = '', count = '20'] = process.argv.slice(2)
await using machines = new BootedMachines(base)
const onCairn = (script: string): string => machines.do('cairn', `set -e; ${script}`).trim()
const onProxy = (script: string): string => machines.do('proxy', `set -e; ${script}`).trim()
const put = (name: string, path: string, text: string): void =>
  writeFileSync(join(machines.directory, name, path), `${text}\n`)
const readJournal = (): string => onProxy('journalctl -u cairn-nginx -o cat')
const get = (port: number): string =>
  onProxy(
    `python3 -c "import urllib.request as r; print(r.urlopen('http://127.0.0.1:${port}/').read())"`,
  )

/** The ports of the running instances. Each answers with its port. */
let running: readonly number[] = []
let nextPort = 9000

/** Replaces all instances by two new ones. `afterwards` runs the moment that the command ends. */
function release(afterwards: (oldUnits: string) => string): void {
  const oldUnits = running.map((port) => `orders-${port}`).join(' ')
  running = [nextPort++, nextPort++]
  for (const port of running) {
    onCairn(`mkdir /srv/${port}; echo ${port} >/srv/${port}/index.html
      systemd-run -q --unit=orders-${port} -p StandardError=null \\
        python3 -m http.server -d /srv/${port} ${port}`)
  }
  const instances = JSON.stringify(running.map((port) => `${CAIRN}:${port}`))
  const check = '{ type = "http", path = "/", interval = "1s" }'
  put('cairn', 'srv/orders.toml', `[service.orders]\ninstances = ${instances}\ncheck = ${check}`)
  onCairn(`cairn apply /srv/orders.toml --owner git --wait; ${afterwards(oldUnits)}`)
}

async function expectNginxToFollow(): Promise<void> {
  await eventually(() => assert.match(get(NGINX_PORT), new RegExp(running.join('|'))))
}

for (const [name, address, file] of [
  ['cairn', CAIRN, serverPackage],
  ['proxy', PROXY, cliPackage],
] as const) {
  await machines.add(name, address)
  copyFileSync(file, join(machines.directory, name, 'p.deb'))
  machines.do(name, 'dpkg -i /p.deb; rm /p.deb')
}
onCairn('systemctl stop haproxy nginx')
onCairn(readRecipe('docs/install/packages.md', 'serve-network'))
onCairn('cairn health --wait 60')
release(() => 'true')
put(
  'proxy',
  'etc/cairn/nginx.env',
  readRecipe(NGINX_GUIDE, 'nginx-watch-env').replace('10.0.0.1', CAIRN),
)
onProxy('systemctl enable --now cairn-nginx')
put('proxy', UPSTREAM_FILE, readRecipe(NGINX_GUIDE, 'nginx-watch') + NO_RETRIES)
put('proxy', HAPROXY_FILE, HAPROXY_CONFIG)
onProxy('systemctl reload nginx; sh /usr/lib/cairn/reload-haproxy.sh')
for (const port of [NGINX_PORT, HAPROXY_PORT]) await eventually(() => get(port))
const clients = [NGINX_PORT, HAPROXY_PORT].map((port) => new SteadyClient(machines, 'proxy', port))

for (let round = 0; round < Number(count); round++) {
  release((oldUnits) => `systemctl stop ${oldUnits}`)
  const [drained, ...others] = running
  onCairn(
    `cairn instance drain orders ${CAIRN}:${drained} --wait; systemctl stop orders-${drained}`,
  )
  running = others
}
for (const client of clients) {
  assert.deepEqual(client.failures, [])
  assert.equal(new Set(client.answers).size, 2 * Number(count) + 2)
}
assert.match(onCairn('cairn callers orders'), new RegExp(PROXY))
const totals = clients.map(({ answers }) => answers.length).join(' and ')
logStep(`none of ${totals} requests to nginx and HAProxy failed in ${count} releases and drains`)

const countReloads = (): number => readJournal().split('command succeeded').length
const reloads = countReloads()
onCairn('systemctl restart cairn; cairn health --wait 60')
await sleep(10_000)
assert.equal(countReloads(), reloads)
logStep('a restart of Cairn causes no reload')

const OTHER_SITE = '/etc/nginx/conf.d/other.conf'
for (const [cause, fault, repair] of [
  [
    'Address already in use',
    `echo 'server { listen ${BUSY_PORT}; }' >${OTHER_SITE}`,
    `rm ${OTHER_SITE}`,
  ],
  [
    '"/var/log/shop/access.log" failed',
    `echo 'server { listen 8090; access_log /var/log/shop/access.log; }' >${OTHER_SITE}`,
    'mkdir /var/log/shop',
  ],
] as const) {
  onProxy(fault)
  release(() => 'true')
  await eventually(() => assert.ok(readJournal().includes(cause), readJournal()))
  assert.doesNotMatch(get(NGINX_PORT), new RegExp(running.join('|')))
  onProxy(repair)
  await expectNginxToFollow()
  logStep(`the journal says ${cause}, and nginx gets the list after the repair`)
}

await overflowZone()
logStep("the journal reports a full zone, and the recipe's zone holds 1,500 instances")

put('proxy', HAPROXY_FILE, `${HAPROXY_CONFIG}\n    bind :${BUSY_PORT}`)
const rejected = machines.run('proxy', 'sh /usr/lib/cairn/reload-haproxy.sh')
assert.equal(rejected.status, 1)
assert.match(rejected.stderr, /Address already in use/)
put('proxy', HAPROXY_FILE, HAPROXY_CONFIG)
onProxy('sh /usr/lib/cairn/reload-haproxy.sh')
logStep("HAProxy's reload script fails with the cause, and succeeds after the repair")

onCairn('systemctl stop cairn')
await machines.powerOff('proxy')
await machines.powerOn('proxy', PROXY)
await expectNginxToFollow()
onCairn('systemctl start cairn; cairn health --wait 60')
release(() => 'true')
await expectNginxToFollow()
logStep('the proxy boots and serves its last list while Cairn is down, and then follows again')

/** Adds a service whose instances are all a port of nginx itself, on different addresses. */
async function overflowZone(): Promise<void> {
  applyLarge(1, 2)
  onProxy("sed -i 's/^NAMES=.*/& large/' /etc/cairn/nginx.env; systemctl restart cairn-nginx")
  configureLarge('256k')
  onProxy('sh /usr/lib/cairn/reload-nginx.sh')
  applyLarge(2, 1_500)
  await eventually(() => assert.match(readJournal(), /no memory in upstream zone "large"/))
  assert.match(get(8091), /127\.1\./)
  configureLarge('4m')
  await eventually(() => assert.match(get(8091), /127\.2\./))
}

function configureLarge(size: string): void {
  const recipe = readRecipe(NGINX_GUIDE, 'nginx-watch').replaceAll('orders', 'large')
  const site = recipe.replace('4m', size).replace('8080', '8091')
  put('proxy', OTHER_SITE, `${site}server { listen 8092; return 200 $server_addr; }`)
}

function applyLarge(subnet: number, length: number): void {
  const instances = Array.from(
    { length },
    (_, i) => `127.${subnet}.${i >> 7}.${1 + (i & 127)}:8092`,
  )
  const table = `[service.large]\ncheck = { type = "none" }\ninstances = `
  put('cairn', 'srv/large.toml', table + JSON.stringify(instances))
  onCairn('cairn apply /srv/large.toml --owner large')
}
