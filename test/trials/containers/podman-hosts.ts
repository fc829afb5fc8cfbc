import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { BootedMachines } from '../cluster/booted.ts'
import { fetchPackages } from '../nacos/client.ts'
import { CACHE } from '../nacos/clients/list.ts'

export const BASE_IMAGE = 'docker.io/library/debian:12-slim'
export const DOCKER_HOST = 'DOCKER_HOST=unix:///run/podman/podman.sock'

const COMPOSE = `${CACHE}docker-compose`
/** The controllers that runc needs on a host with cgroup v1. */
const CONTROLLERS = ['devices', 'freezer', 'pids']

/** A base image omits these directories. */
const UNUSED = [
  'dev',
  'usr/share/locale',
  'usr/share/man',
  'usr/include',
  'var/cache/apt',
  'var/lib/apt/lists',
]

/** A machine is itself a container, which has no keyring. */
const SET_UP = `set -e
cat >/etc/containers/containers.conf <<END
[containers]
keyring = false
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
runtimes = { runc = ["/usr/local/sbin/runc"] }
[network]
network_backend = "netavark"
END
cat >/etc/containers/storage.conf <<END
[storage]
driver = "overlay"
runroot = "/run/containers/storage"
graphroot = "/storage"
END
# Builds ignore the setting for the keyring.
install /dev/stdin /usr/local/sbin/runc <<'END'
#!/bin/sh
for word; do shift; set -- "$@" "$word"; [ "$word" != create ] || set -- "$@" --no-new-keyring; done
exec /usr/sbin/runc "$@"
END
echo 'nameserver 10.0.0.100' >/etc/resolv.conf
ip route add default via 10.0.0.100
cd /sys/fs/cgroup
[ -e cgroup.controllers ] || for name in *; do
  case $name in
    systemd) ;;
    ${CONTROLLERS.join('|')}) mount -o remount,bind,rw $name ;;
    *) mount -o remount,rw .; umount $name || true; rm -d $name ;;
  esac
done
systemctl start podman.socket`

/** Booted machines with Podman and Docker Compose, whose networks and cgroups are their own. */
export class PodmanHosts extends BootedMachines {
  readonly #cleanUp = new DisposableStack()

  constructor(base: string) {
    const prepare = ['micromamba', 'create', '-qyp', COMPOSE, '-c', 'conda-forge', 'docker-compose']
    fetchPackages({ prepare, needs: COMPOSE })
    super(base)
    for (const controller of CONTROLLERS) this.#enterCgroup(controller)
  }

  async addHost(name: string, address: string): Promise<void> {
    await this.add(name, address)
    await this.powerOff(name)
    // The machine's disk is an overlay, which cannot hold the layers of another.
    const storage = this.pathOn(name, 'storage')
    execFileSync('mount', ['--mkdir', '-t', 'tmpfs', 'tmpfs', storage])
    this.#cleanUp.defer(() => void spawnSync('umount', [storage]))
    await this.powerOn(name, address)
    copyFileSync(`${COMPOSE}/bin/docker-compose`, this.pathOn(name, 'usr/local/bin/docker-compose'))
    // Podman's units have already run with the default storage.
    this.do(
      name,
      'systemctl stop podman.service; rm -rf /var/lib/containers /run/containers /run/libpod',
    )
    this.do(name, SET_UP)
  }

  pathOn(name: string, path: string): string {
    return join(this.directory, name, path)
  }

  /** Like `do`, but inside the machine's cgroups, where its containers must start. */
  shell(name: string, script: string): string {
    writeFileSync(
      this.pathOn(name, 'script'),
      `exec 2>&1; export BUILDAH_LAYERS=false ${DOCKER_HOST}\n${script}`,
    )
    return this.do(
      name,
      'systemd-run --quiet --pipe --wait -p KillMode=process -p User=root sh -e /script',
    )
  }

  /** Makes an image from `tar` arguments, in place of one from a registry. */
  importImage(name: string, image: string, files: readonly string[], flags = ''): void {
    const archive = this.pathOn(name, 'storage/image.tar')
    execFileSync('tar', [
      '-cf',
      archive,
      ...UNUSED.map((path) => `--exclude=./${path}/*`),
      ...files,
    ])
    const path = '-c ENV=PATH=/usr/local/bin:/usr/sbin:/usr/bin'
    this.shell(name, `podman import -q ${path} ${flags} /storage/image.tar ${image}`)
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    for (const name of this.names) await this.powerOff(name)
    this.#cleanUp.dispose()
    await super[Symbol.asyncDispose]()
  }

  /** A machine sees the cgroup in which it starts as the root. */
  #enterCgroup(controller: string): void {
    const [, own] =
      new RegExp(`:${controller}:(.*)`).exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? []
    const parent = `/sys/fs/cgroup/${controller}${own}`
    if (own === undefined || !existsSync(parent)) return
    const group = join(parent, basename(this.directory))
    mkdirSync(group)
    writeFileSync(`${group}/cgroup.procs`, '0')
    this.#cleanUp.defer(() => {
      writeFileSync(`${parent}/cgroup.procs`, '0')
      spawnSync('find', [group, '-depth', '-type', 'd', '-delete'])
    })
  }
}
