// Follows docs/install/containers.md under Podman.
// Usage: `image.ts NEW.deb CLONE PODMAN-BASE BASE NPM-BASE [SCENARIO...]`. See ../README.md.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { readRecipe } from '../cluster/page-blocks.ts'
import { logStep } from '../cluster/set-up.ts'
import { ClientProcess, fetchPackages } from '../nacos/client.ts'
import { java } from '../nacos/clients/list.ts'
import { BASE_IMAGE, PodmanHosts } from './podman-hosts.ts'

const GUIDE = 'docs/install/containers.md'
const JAVA = java('3.2.1')
/** The operator host also plays a client on the internet. */
const STRANGER = '203.0.113.5'
const UPSTREAM_ANSWER = '192.0.2.80'
const COMPOSE = 'docker-compose -f src/packaging/compose.yaml'

const [deb = '', clone = '', podman = '', base = '', npmBase = '', ...selected] =
  process.argv.slice(2)
fetchPackages(JAVA)
await using machines = new PodmanHosts(podman)
await machines.addHost('a', '10.0.0.1')
const checkout = machines.pathOn('a', 'srv/cairn')
mkdirSync(`${checkout}/packages`, { recursive: true })
execFileSync('sh', ['-ec', `git -C ${clone} archive HEAD | tar -xC ${checkout}`])
machines.operate(`ip address add ${STRANGER}/32 dev br0`)
using _ = machines.begin(
  `exec dnsmasq -k -C /dev/null --pid-file= -R -h --address=/#/${UPSTREAM_ANSWER}`,
)

for (const [name, scenario] of Object.entries({ network, compose })) {
  if (selected.length === 0 || selected.includes(name)) await scenario()
}

async function network(): Promise<void> {
  machines.importImage('a', BASE_IMAGE, ['-C', base, '.'])
  copyFileSync(deb, `${checkout}/packages/cairn_0_amd64.deb`)
  const recipe = readRecipe(GUIDE, 'serve-network').replace(/^src.*packages\.sh.*/m, '')
  const output = shell(recipe)
  const [, password = ''] = /password\b.*?(\S+)$/im.exec(output) ?? []
  const outside = ['-t', machines.inside()[1] ?? '', '-n']
  await tryJava(outside, '10.0.0.1', 53, ['ops', password])
  assert.match(
    machines.operate("curl -si 10.0.0.1:8848/cairn/v1/services --noproxy '*'"),
    /^HTTP\S+ 40[13]/,
  )
  assert.match(shell('podman logs cairn'), /console +http:..a:8848/)
  shell('podman healthcheck run cairn; podman exec cairn cairn record add nas.lan 10.0.0.20')
  for (const source of ['10.0.0.100', STRANGER])
    expectAnswer(outside, `@10.0.0.1 -b ${source} example.com`, '')
  assert.equal(shell('podman stop cairn >/dev/null; podman wait cairn'), '0\n')
  const [start = ''] = /^podman run[^]*--wait.*/m.exec(recipe) ?? []
  shell(`podman rm cairn\n${start.replace(' -d ', ' -d -e CAIRN_DNS_FORWARD=10.0.0.100 ')}`)
  expectAnswer(outside, '@10.0.0.1 nas.lan', '10.0.0.20')
  expectAnswer(outside, `@10.0.0.1 -b ${STRANGER} nas.lan`, '')
  expectAnswer(outside, '@10.0.0.1 example.com', UPSTREAM_ANSWER)
  expectAnswer(outside, `@10.0.0.1 -b ${STRANGER} example.com`, '')
  shell('podman rm -f cairn; podman rmi -af')
  logStep('a new container has the data, and answers and forwards only for private addresses')
}

async function compose(): Promise<void> {
  machines.importImage('a', BASE_IMAGE, [
    '-C',
    npmBase,
    '.',
    '-C',
    fetchDownloads(),
    'root/.npm',
    'root/.npmrc',
    'etc/apt/apt.conf',
  ])
  // Podman has no BuildKit.
  shell(
    readRecipe(GUIDE, 'compose-up').replace('docker compose', 'DOCKER_BUILDKIT=0 docker-compose'),
  )
  assert.match(shell(`${COMPOSE} logs`), /console +http:..localhost:8848/)
  logStep('Compose has built the image from source')
  const host = ['-t', machines.leaderOf('a'), '-n']
  await tryJava(host, '127.0.0.1', 5300, [])
  for (const transport of ['+notcp', '+tcp'])
    assert.notEqual(
      machines.attempt(`dig ${transport} +tries=1 @10.0.0.1 -p 5300 nacos SOA`).status,
      0,
    )
  shell(
    `${COMPOSE} exec cairn cairn record add nas.lan 10.0.0.20; ${COMPOSE} down; ${COMPOSE} up --wait`,
  )
  expectAnswer(host, '@127.0.0.1 -p 5300 nas.lan', '10.0.0.20')
  expectAnswer(host, '@127.0.0.1 -p 5300 example.com', '')
  shell(`${COMPOSE} down --volumes; mkdir ../orders`)
  logStep('its ports are closed to other hosts, and a new container has the data')
  const command = '["register", "orders", ":80", "--server", "http://nacos:8848"]'
  writeFileSync(`${checkout}/../orders/Dockerfile`, `FROM cairn-cairn\nCMD ${command}\n`)
  writeFileSync(`${checkout}/../orders/compose.yaml`, readRecipe(GUIDE, 'include'))
  shell('cd ../orders; DOCKER_BUILDKIT=0 docker-compose up -d')
  const address = shell('podman exec orders-orders-1 hostname -i').trim()
  await eventually(() => expectAnswer(host, '@127.0.0.1 -p 5300 orders.nacos', address))
  logStep('an application that includes the file has registered')
}

/** The machines have no route out, so the base image gets npm's cache and no source for apt. */
function fetchDownloads(): string {
  const root = join(machines.directory, 'downloads')
  const script = `mkdir -p ${root}/root ${root}/etc/apt ${root}/work; cd ${root}/work
    echo 'Dir::Etc::SourceList "/dev/null";' >../etc/apt/apt.conf; echo offline=true >../root/.npmrc
    for from in ${checkout} ${checkout}/src/launcher/runtime; do
      cp $from/package*.json .; npm ci --silent --ignore-scripts --no-audit --cache ../root/.npm
    done`
  execFileSync('sh', ['-ec', script], { stdio: 'inherit' })
  return root
}

/** `namespace` has the arguments of `nsenter` for the client's network. */
async function tryJava(
  namespace: readonly string[],
  host: string,
  dnsPort: number,
  login: readonly string[],
): Promise<void> {
  const run = (folder: string): readonly string[] => ['nsenter', ...namespace, ...JAVA.run(folder)]
  using client = new ClientProcess({ ...JAVA, run }, `${host}:8848`, login)
  assert.equal(await client.answer(), 'ready')
  await client.run('subscribe', 'orders')
  await client.run('register', 'orders', '10.0.0.7', '80')
  await client.waitForEvent('orders 1')
  await client.run('publish', 'app', `${checkout}/LICENSE`)
  await client.run('get', 'app', join(client.folder, 'app'))
  expectAnswer(namespace, `@${host} -p ${dnsPort} orders.g.dev.nacos`, '10.0.0.7')
  logStep(`the Java client, and dig over UDP and TCP, work through the ports on ${host}`)
}

function expectAnswer(namespace: readonly string[], query: string, answer: string): void {
  for (const transport of ['+notcp', '+tcp']) {
    const command = [...namespace, 'dig', '+short', transport, ...query.split(' ')]
    assert.equal(execFileSync('nsenter', command, { encoding: 'utf8' }).trim(), answer, query)
  }
}

function shell(script: string): string {
  return machines.shell('a', `cd /srv/cairn\n${script}`)
}
