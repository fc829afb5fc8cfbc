// Follows docs/services/containers.md on a Cairn server and two hosts with Podman.
// Usage: `recipes.ts NEW.deb NEW-CLI.deb PODMAN-BASE NGINX-BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { copyFileSync, writeFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { eventually } from '../../support/eventually.ts'
import { readRecipe } from '../cluster/page-blocks.ts'
import { logStep } from '../cluster/set-up.ts'
import { BASE_IMAGE, DOCKER_HOST, PodmanHosts } from './podman-hosts.ts'

const ADDRESSES = { a: '10.0.0.11', b: '10.0.0.12' } as const
const HOSTS = ['a', 'b'] as const
const ROUNDS = 3

const [serverPackage = '', cliPackage = '', base = '', nginx = ''] = process.argv.slice(2)
await using machines = new PodmanHosts(base)
await machines.add('cairn', '10.0.0.1')
copyFileSync(serverPackage, machines.pathOn('cairn', 'p.deb'))
machines.do('cairn', "dpkg -i /p.deb; echo 'nameserver 10.0.0.100' >/etc/resolv.conf")
machines.do('cairn', readRecipe('docs/install/packages.md', 'serve-network'))
const account = machines.do('cairn', readRecipe('docs/services/ordinary-programs.md', 'account'))
const [key = ''] = /cairn_\S+/.exec(account) ?? []

for (const host of HOSTS) {
  await machines.addHost(host, ADDRESSES[host])
  copyFileSync(cliPackage, machines.pathOn(host, 'p.deb'))
  machines.do(host, 'dpkg -i /p.deb; mkdir /srv/packages /srv/shop /srv/cart')
  copyFileSync(serverPackage, machines.pathOn(host, 'srv/packages/cairn_0_amd64.deb'))
  copyFileSync('src/packaging/Containerfile', machines.pathOn(host, 'srv/packages/Containerfile'))
  machines.importImage(
    host,
    BASE_IMAGE,
    ['-C', nginx, '.'],
    `-c 'CMD ["nginx","-g","daemon off;"]'`,
  )
  machines.shell(host, `podman tag ${BASE_IMAGE} shop\n${recipe('container-unit')}`)
}
try {
  await tryUnit('a container', 'shop')
  for (const host of HOSTS) switchToCompose(host)
  await tryUnit('a Compose project', 'shop-web-1')
  await trySidecar()
} catch (error) {
  for (const host of HOSTS) console.log(machines.run(host, 'journalctl').stdout)
  console.log(machines.run('cairn', 'cairn why shop').stdout)
  throw error
}

async function tryUnit(subject: string, container: string): Promise<void> {
  await expectInDns('shop', 'a', 'b')
  assert.match(
    machines.shell('a', `podman exec ${container} getent hosts shop.nacos`),
    /10\.0\.0\.1[12]/,
  )
  using client = machines.begin(
    `exec ${process.execPath} test/trials/cluster/web-client.ts 10.0.0.1 shop.nacos`,
  )
  for (let round = 0; round < ROUNDS; round++) {
    for (const host of HOSTS) {
      machines.do(host, 'systemctl restart shop')
      await expectInDns('shop', 'a', 'b')
    }
  }
  client.stdin.end()
  const outcomes = JSON.parse(await text(client.stdout)) as Record<string, number>
  logStep(`${subject} restarted ${ROUNDS} times on each host: ${JSON.stringify(outcomes)}`)
  assert.deepEqual(Object.keys(outcomes).toSorted(), Object.values(ADDRESSES))
  machines.shell('a', `podman kill ${container}`)
  await expectInDns('shop', 'b')
  logStep('the killed container has left DNS')
  await expectInDns('shop', 'a', 'b')
  logStep('systemd has brought it back')
}

function switchToCompose(host: string): void {
  const project = { services: { web: { image: 'shop', ports: ['80:80'], dns: ['10.0.0.1'] } } }
  writeFileSync(machines.pathOn(host, 'srv/shop/compose.yaml'), JSON.stringify(project))
  const lines = `${recipe('compose-unit')}Environment=${DOCKER_HOST}\n`
  machines.do(host, 'systemctl stop shop')
  machines.shell(host, recipe('container-unit').replace(/(?:^Exec.*\n)+/m, lines))
}

async function trySidecar(): Promise<void> {
  const variables = `CAIRN_SERVER=http://10.0.0.1:8848 CAIRN_KEY=${key}`
  const compose = (host: keyof typeof ADDRESSES, command: string): string =>
    machines.shell(
      host,
      `cd /srv/cart; ${variables} HOST_ADDRESS=${ADDRESSES[host]} docker-compose ${command}`,
    )
  machines.do('a', recipe('sidecar-check'))
  for (const host of HOSTS) {
    machines.shell(host, 'podman build --format docker -t cairn /srv/packages')
    writeFileSync(machines.pathOn(host, 'srv/cart/compose.yaml'), recipe('sidecar'))
    compose(host, 'up -d')
  }
  await expectInDns('cart', 'a', 'b')
  assert.match(
    machines.shell('a', 'podman exec cart-cart-1 getent hosts cart.nacos'),
    /10\.0\.0\.1[12]/,
  )
  logStep('both sidecars have registered')
  machines.shell('a', 'podman kill cart-cart-1')
  await expectInDns('cart', 'b')
  logStep('the killed container has left DNS, while its sidecar runs')
  compose('a', 'up -d')
  await expectInDns('cart', 'a', 'b')
  const mistake = machines.shell(
    'a',
    'podman exec cart-register-1 cairn register other :8080 --persistent',
  )
  assert.match(mistake, /the server sees this host as 10\.0\.0\.11/)
  compose('a', 'down')
  assert.doesNotMatch(machines.do('cairn', 'cairn instance list cart'), /10\.0\.0\.11/)
  logStep(':PORT warns in a container, and a stopped project has no instance')
}

function recipe(name: string): string {
  return readRecipe('docs/services/containers.md', name).replace('YOUR-KEY', key)
}

async function expectInDns(
  service: string,
  ...hosts: readonly (keyof typeof ADDRESSES)[]
): Promise<void> {
  await eventually(() => {
    const answer = machines.operate(`dig +short @10.0.0.1 _all.${service}.nacos | sort`)
    assert.equal(answer, hosts.map((host) => `${ADDRESSES[host]}\n`).join(''))
  }, 120_000)
}
