// Tests upgrades on a minimal Debian machine with data and modified settings: a package over an
// older package, a package over an older systemd/install.sh, and `cairn deploy` over that
// installation with a rollback.
// Usage: `packages.ts NEW.deb OLD.deb OLD-DESTDIR BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { eventually } from '../../support/eventually.ts'
import { BootedMachines } from './booted.ts'
import { Versions } from './operator.ts'
import { logStep } from './set-up.ts'

const [newer = '', older = '', tree = '', base = ''] = process.argv.slice(2)
const HOSTS = { deb: '10.0.0.1', checkout: '10.0.0.2', deployed: '10.0.0.3' } as const
type Name = keyof typeof HOSTS
/** The install command. It fails if dpkg prompts, because it has no standard input. */
const INSTALL = 'apt-get install -qq -y'

await using machines = new BootedMachines(base)

async function add(name: Name): Promise<void> {
  const address = HOSTS[name]
  await machines.add(name, address)
  machines.operate(`ssh-keyscan ${address} 2>/dev/null >>/root/.ssh/known_hosts`)
}

function install(name: Name, file: string): void {
  machines.operate(`scp -q ${file} root@${HOSTS[name]}:/srv/cairn.deb`)
  machines.do(name, `${INSTALL} /srv/*.deb`)
}

function unpackTree(name: Name): void {
  machines.operate(`tar -C ${tree} -c . | ssh root@${HOSTS[name]} 'tar -x -C / --no-same-owner'`)
  machines.do(name, 'systemctl enable --now cairn')
}

/** The base URL of the v1 API on the default port, which all versions support. */
const V1 = 'http://127.0.0.1:8848/nacos/v1'
const curl = (name: Name, method: string, path: string): string => {
  const leader = machines.leaderOf(name)
  const args = ['-t', leader, '-n', 'curl', '-sf', '-X', method, V1 + path]
  return execFileSync('nsenter', args, { encoding: 'utf8' })
}

async function fill(name: Name, mark: string): Promise<void> {
  const instance = `serviceName=${mark}&ip=10.9.0.7&port=80&ephemeral=false`
  await eventually(() => curl(name, 'POST', `/ns/instance?${instance}`))
  curl(name, 'POST', `/cs/configs?dataId=${mark}&group=DEFAULT_GROUP&content=a%3D1`)
}

async function has(name: Name, ...marks: readonly string[]): Promise<void> {
  for (const mark of marks) {
    await eventually(() => {
      assert.match(curl(name, 'GET', `/ns/instance/list?serviceName=${mark}`), /10\.9\.0\.7/)
    })
    assert.equal(curl(name, 'GET', `/cs/configs?dataId=${mark}&group=DEFAULT_GROUP`), 'a=1')
  }
}

const SETTINGS = '/etc/cairn/cairn.toml'
/** Modifies the settings file as a user would, and returns its content. */
function change(name: Name): string {
  machines.do(name, `sed -i 's/^port = 53$/port = 5353/' ${SETTINGS}; systemctl restart cairn`)
  const text = machines.do(name, `cat ${SETTINGS}`)
  assert.match(text, /^port = 5353$/m)
  return text
}

function isSame(name: Name, settings: string): void {
  assert.equal(machines.do(name, `cat ${SETTINGS}`), settings)
  const dig = `dig +short @127.0.0.1 -p 5353 before.nacos`.split(' ')
  const answer = execFileSync('nsenter', ['-t', machines.leaderOf(name), '-n', ...dig])
  assert.equal(answer.toString(), '10.9.0.7\n')
}

await add('deb')
install('deb', older)
const ofDeb = change('deb')
await fill('deb', 'before')
const versionBefore = machines.do('deb', 'cat /usr/lib/cairn/package.json')
install('deb', newer)
assert.notEqual(machines.do('deb', 'cat /usr/lib/cairn/package.json'), versionBefore)
await has('deb', 'before')
isSame('deb', ofDeb)
logStep('package over an older package: data and settings are preserved')

await add('checkout')
unpackTree('checkout')
const ofTree = change('checkout')
await fill('checkout', 'before')
install('checkout', newer)
await has('checkout', 'before')
isSame('checkout', ofTree)
const findUnowned =
  'find /usr/lib/cairn -type f | while read -r f; do dpkg -S $f >/dev/null || echo $f; done'
assert.equal(machines.do('checkout', findUnowned), '')
logStep(
  'package over an older install.sh: data and settings are preserved, and no stray file remains',
)

await add('deployed')
unpackTree('deployed')
const ofDeployed = change('deployed')
await fill('deployed', 'before')
const { first } = new Versions(machines.directory, newer)
const deploy = `${first} deploy admin@${HOSTS.deployed} --yes`
machines.operate(deploy)
await has('deployed', 'before')
await fill('deployed', 'after')
machines.operate(`${deploy} --rollback`)
await has('deployed', 'before', 'after')
isSame('deployed', ofDeployed)
logStep(
  'cairn deploy over an older install.sh, then rollback: writes made after the update are preserved',
)
