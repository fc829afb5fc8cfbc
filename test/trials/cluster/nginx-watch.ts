// Follows the recipe "Older nginx" of docs/dns/load-balancers.md on booted Debian machines: a Cairn
// server that also runs the instances, and a proxy with cairn-cli and Debian's nginx.
// Usage: `nginx-watch.ts NEW.deb NEW-CLI.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { readRecipe } from './page-blocks.ts'
import { logStep } from './set-up.ts'

const GUIDE = 'docs/dns/load-balancers.md'
const CAIRN = '10.0.0.53'
const PROXY = '10.0.0.11'
const RELEASES = 20
/** The time within which the guide promises that a change reaches nginx. */
const DELAY_MS = 5_000
/** Prints the port that answered each request, or the error. */
const CLIENT = `import time, urllib.request
while True:
    try: print(urllib.request.urlopen('http://127.0.0.1:8080/', timeout=5).read().decode().strip())
    except Exception as error: print('failed', error)
    time.sleep(0.02)
`

const [serverPackage = '', cliPackage = '', base = ''] = process.argv.slice(2)
await using machines = new BootedMachines(base)
const onCairn = (script: string): string => machines.do('cairn', `set -e; ${script}`).trim()
const onProxy = (script: string): string => machines.do('proxy', `set -e; ${script}`).trim()
const put = (name: string, path: string, text: string): void =>
  writeFileSync(join(machines.directory, name, path), `${text}\n`)
const listAnswers = (): string[] => onProxy('cat /srv/answers').split('\n')
const listFailures = (): string[] => listAnswers().filter((line) => line.startsWith('failed'))
const countReloads = (): string =>
  onProxy("journalctl -u cairn-nginx | grep -c 'command succeeded'")

function startInstance(port: number): void {
  onCairn(`mkdir /srv/${port}; echo ${port} >/srv/${port}/index.html
    systemd-run -q --unit=orders-${port} python3 -m http.server -d /srv/${port} ${port}`)
}

function release(...ports: readonly number[]): void {
  for (const port of ports) startInstance(port)
  const instances = JSON.stringify(ports.map((port) => `${CAIRN}:${port}`))
  const check = '{ type = "http", path = "/", interval = "1s" }'
  put('cairn', 'srv/orders.toml', `[service.orders]\ninstances = ${instances}\ncheck = ${check}`)
  onCairn('cairn apply /srv/orders.toml --owner git --prune --safe --wait')
}

for (const [name, address, file] of [
  ['cairn', CAIRN, serverPackage],
  ['proxy', PROXY, cliPackage],
] as const) {
  await machines.add(name, address)
  copyFileSync(file, join(machines.directory, name, 'p.deb'))
  machines.do(name, 'dpkg -i /p.deb; rm /p.deb')
}
onCairn(readRecipe('docs/install/packages.md', 'serve-network'))
onCairn('cairn health --wait 60')
release(9000, 9001)
put('proxy', 'etc/systemd/system/cairn-nginx.service', readRecipe(GUIDE, 'nginx-watch-unit'))
onProxy('systemctl enable --now cairn-nginx')
put('proxy', 'etc/nginx/conf.d/orders.conf', readRecipe(GUIDE, 'nginx-watch'))
onProxy('systemctl reload nginx')
const get =
  'python3 -c "import urllib.request as r; print(r.urlopen(\'http://127.0.0.1:8080/\').read())"'
await eventually(() => assert.match(onProxy(get), /900[01]/))
put('proxy', 'srv/client.py', CLIENT)
onProxy(
  'systemd-run -q --unit=client -p StandardOutput=file:/srv/answers python3 -u /srv/client.py',
)

const last = 9000 + 2 * RELEASES
for (let port = 9002; port <= last; port += 2) {
  release(port, port + 1)
  await sleep(DELAY_MS)
  onCairn(`systemctl stop orders-${port - 2} orders-${port - 1}`)
}
assert.deepEqual(listFailures(), [])
assert.equal(new Set(listAnswers()).size, 2 * RELEASES + 2)
logStep(`no request of ${listAnswers().length} failed during ${RELEASES} releases`)

const reloads = countReloads()
onCairn('systemctl restart cairn; cairn health --wait 60')
await sleep(2 * DELAY_MS)
assert.equal(countReloads(), reloads)
logStep('a restart of Cairn causes no reload')

onCairn(`cairn instance drain orders ${CAIRN}:${last}`)
await sleep(DELAY_MS)
const seen = listAnswers().length
await sleep(DELAY_MS)
assert.deepEqual([...new Set(listAnswers().slice(seen))], [String(last + 1)])
assert.deepEqual(listFailures(), [])
assert.match(onCairn('cairn callers orders'), new RegExp(PROXY))
logStep('a drained instance gets no request after five seconds, and cairn callers has the proxy')

onCairn('systemctl stop cairn')
await machines.powerOff('proxy')
await machines.powerOn('proxy', PROXY)
await eventually(() => assert.match(onProxy(get), new RegExp(String(last + 1))))
onCairn(
  `systemctl start cairn; cairn health --wait 60; cairn instance undrain orders ${CAIRN}:${last}`,
)
await eventually(() => assert.match(onProxy(get), new RegExp(String(last))))
logStep('the proxy boots and serves its last list while Cairn is down, and then follows again')
