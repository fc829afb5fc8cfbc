import { spawnSync } from 'node:child_process'
import { expect, onTestFinished, test } from 'vitest'
import { ADDRESS, CAN_CREATE_MACHINE, Machine, type MachineProcess } from '../../support/machine.ts'
import { hasProgram, recipe } from '../../support/recipe.ts'
import { eventually } from '../../support/server.ts'

/**
 * Docker runs in its own `Machine`, so its bridge, packet filter and images are removed with it.
 */
const BRIDGE = '172.17.0.1'
const COMPOSE_FILE = '/run/shop/compose.yaml'
const COMPOSE = ['docker-compose', '-p', 'shop', '-f', COMPOSE_FILE]
const FIND = ['getent', 'ahostsv4', 'orders.nacos']

const isThere =
  CAN_CREATE_MACHINE && ['/usr/sbin/dockerd', '/usr/bin/docker-compose'].every(hasProgram)
if (!isThere) console.warn('no Docker or Compose: its recipes are not tested')

// Builds an image with getent and its libraries, without downloading anything.
const MAKE_IMAGE = `
  folder=$(mktemp -d /run/image-XXXXXX)
  programs='/usr/bin/getent /usr/bin/sleep'
  for path in $programs $(ldd $programs | grep -o '/lib[^ ]*' | sort -u); do
    mkdir -p "$folder$(dirname $path)" && cp -L $path $folder$path
  done
  mkdir $folder/etc && echo 'hosts: files dns' >$folder/etc/nsswitch.conf
  tar -C $folder -c . | docker import --change 'CMD ["sleep", "600"]' - shop
`
const GROUP = 'cairn-recipes'
const DAEMON = `
  exec dockerd --storage-driver=vfs --data-root=/run/docker-data --exec-root=/run/docker \\
    --cgroup-parent=/${GROUP}
`

/** Removes the cgroups, which belong to no namespace and are empty once the containers exit. */
function removeGroups(): void {
  const find = 'find /sys/fs/cgroup -depth -path "*/$1*" -type d -exec rmdir {} +'
  spawnSync('sh', ['-c', find, 'sh', GROUP])
}

async function startDocker(machine: Machine): Promise<MachineProcess> {
  const docker = machine.run('sh', '-ec', DAEMON)
  await eventually(() => {
    expect(machine.inside('docker', 'info', '-f', '{{.ID}}').trim(), docker.output).not.toBe('')
  })
  return docker
}

function run(address: string): readonly string[] {
  return recipe('docker-run', address, 53).trim().split(' ')
}

/** Resolves the already registered service `orders` in a container started by `command`. */
function resolveInContainer(machine: Machine, command: readonly string[]): readonly string[] {
  const lines = machine.inside(...command, ...FIND).split('\n')
  return [...new Set(lines.map((line) => line.replace(/ .*/, '')).filter(Boolean))]
}

test.skipIf(!isThere)(
  'Compose, run and daemon.json: programs in containers find services',
  async () => {
    onTestFinished(removeGroups)
    // The bridge is created after Cairn starts. Cairn polls for new addresses every 5 s.
    await using machine = await Machine.start('--dns.port=53', '--server.listen=0.0.0.0')
    {
      await using docker = await startDocker(machine)
      machine.succeeds('sh', '-ec', MAKE_IMAGE)
      machine.write(COMPOSE_FILE, recipe('docker-compose', ADDRESS, 53))
      machine.succeeds(...COMPOSE, 'up', '-d')
      const shop = machine.succeeds(...COMPOSE, 'ps', '-q', 'shop').trim()
      await machine.followsChanges(['docker', 'exec', shop])

      expect(resolveInContainer(machine, run(ADDRESS))).toEqual(['10.20.0.2'])
      await eventually(() => {
        expect(resolveInContainer(machine, run(BRIDGE))).toEqual(['10.20.0.2'])
      })
      expect(resolveInContainer(machine, run('127.0.0.1'))).toEqual([])
      machine.succeeds(...COMPOSE, 'down', '-t', '0')
      machine.succeeds('pkill', '-TERM', '-x', 'dockerd')
      await docker.ended
    }
    machine.write('/etc/docker/daemon.json', recipe('docker-daemon', ADDRESS, 53))
    await using _ = await startDocker(machine)
    expect(resolveInContainer(machine, ['docker', 'run', '--rm', 'shop'])).toEqual(['10.20.0.2'])
  },
)
