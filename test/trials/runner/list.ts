import { COREDNS } from '../../support/recipe.ts'
import type { Build } from './build.ts'

export type Artifacts = Pick<Build, 'clone' | 'deb' | 'cliDeb' | 'rpm' | 'release' | 'installed'>

interface TrialInputs {
  readonly next: Artifacts
  readonly old: Artifacts
  /** Returns the path of the Debian under test, with these packages installed. */
  readonly tree: (...packages: readonly string[]) => string
}

export interface Trial {
  readonly name: string
  /** The programs that this host needs, beyond those of `.ci/run install`. */
  readonly needs?: readonly string[]
  /**
   * True if the trial boots nothing. It then runs once, with this host's programs, in the clone of
   * the commit.
   */
  readonly isOnHost?: boolean
  /** The only Debian of a trial that does not concern packages, systemd, etcd or keepalived. */
  readonly debian?: '12' | '13'
  /** The prefixes of the paths that the trial reads in the clone, although its code names none. */
  readonly reads?: readonly string[]
  /** Returns the program, relative to test/trials, and its arguments. */
  readonly command: (inputs: TrialInputs) => readonly string[]
}

const MEMBER = ['etcd-server', 'keepalived']
const PODMAN = ['podman', 'runc', 'netavark', 'aardvark-dns', 'iptables']
const DEVELOPER = ['ca-certificates', 'npm']

export const TRIALS: readonly Trial[] = [
  {
    name: 'production',
    command: ({ next, tree }) => [
      'cluster/production.ts',
      next.deb,
      tree(...MEMBER, 'curl', 'nginx-light', 'prometheus'),
    ],
  },
  {
    name: 'all-hosts-lost',
    command: ({ next, tree }) => ['cluster/all-hosts-lost.ts', next.deb, tree(...MEMBER)],
  },
  {
    name: 'late-addresses',
    command: ({ next, tree }) => ['cluster/late-addresses.ts', next.deb, tree(...MEMBER)],
  },
  {
    name: 'boot-order',
    command: ({ next, tree }) => [
      'cluster/boot-order.ts',
      next.deb,
      tree(...MEMBER, 'nginx-light'),
    ],
  },
  {
    name: 'ipv6-addresses',
    command: ({ next, old, tree }) => [
      'cluster/ipv6-addresses.ts',
      next.deb,
      old.deb,
      tree(...MEMBER),
    ],
  },
  {
    name: 'install-packages',
    command: ({ next, tree }) => ['install/fresh-packages.sh', next.clone, next.release, tree()],
  },
  {
    name: 'install-clone',
    command: ({ next, tree }) => ['install/fresh-machine.ts', next.clone, tree('ca-certificates')],
  },
  {
    name: 'develop',
    // Debian 12 has the older Node and npm.
    debian: '12',
    // The tests read the whole project.
    reads: [''],
    command: ({ next, tree }) => [
      'install/fresh-clone.sh',
      next.clone,
      next.installed,
      tree(...DEVELOPER),
    ],
  },
  {
    name: 'cli-package',
    command: ({ next, old, tree }) => [
      'cluster/cli-package.ts',
      next.deb,
      next.cliDeb,
      old.deb,
      tree(),
    ],
  },
  {
    name: 'rpm',
    command: ({ next, old, tree }) => [
      'cluster/rpm-package.ts',
      next.rpm,
      old.rpm,
      next.deb,
      tree('libatomic1', 'rpm'),
    ],
  },
  {
    name: 'upgrade',
    command: ({ next, old, tree }) => [
      'cluster/packages.ts',
      next.deb,
      old.deb,
      old.installed,
      tree('libatomic1', 'rpm'),
    ],
  },
  {
    name: 'restart',
    command: ({ next, old, tree }) => ['cluster/restart.ts', next.deb, old.deb, tree()],
  },
  ...['new', 'upgraded', 'first-host-lost'].map((scenario): Trial => ({
    name: `cluster-${scenario}`,
    command: ({ next, old, tree }) => [
      'cluster/lifecycle.ts',
      next.deb,
      old.deb,
      tree(...MEMBER),
      scenario,
    ],
  })),
  {
    name: 'availability',
    command: ({ next, old, tree }) => [
      'cluster/availability.ts',
      next.deb,
      next.cliDeb,
      old.deb,
      tree(...MEMBER, 'curl', 'dnsmasq', 'nginx', 'postgresql'),
    ],
  },
  ...['chores', 'chores-slips'].map((name): Trial => ({
    name,
    debian: '13',
    needs: [COREDNS, 'prometheus-alertmanager'],
    reads: ['docs/', 'README.md'],
    command: ({ next, tree }) => [
      'chores/run.ts',
      next.deb,
      next.cliDeb,
      next.clone,
      tree(...MEMBER, 'curl', 'nginx', 'haproxy', 'knot', 'ca-certificates'),
      ...(name === 'chores' ? [] : ['--slips']),
    ],
  })),
  { name: 'npm-commands', isOnHost: true, command: () => ['install/npm-commands.ts'] },
  {
    name: 'benchmarks',
    isOnHost: true,
    reads: ['bench/', 'test/'],
    command: () => ['benchmarks.ts'],
  },
  {
    name: 'deploy',
    command: ({ next, tree }) => ['cluster/deploy.ts', next.deb, tree('keepalived')],
  },
  {
    name: 'deploy-update',
    command: ({ next, tree }) => ['cluster/update.ts', next.deb, tree('keepalived')],
  },
  {
    name: 'deploy-preflight',
    debian: '13',
    command: ({ next, tree }) => ['cluster/deploy-preflight.ts', next.deb, tree()],
  },
  {
    name: 'deploy-ssh',
    debian: '13',
    command: ({ next, tree }) => ['cluster/ssh-access.ts', next.deb, tree()],
  },
  {
    name: 'register-unit',
    needs: ['ansible-playbook'],
    command: ({ next, tree }) => [
      'cluster/register-unit.ts',
      next.deb,
      next.cliDeb,
      tree('nginx', 'python3'),
    ],
  },
  {
    name: 'nginx-watch',
    command: ({ next, tree }) => [
      'cluster/nginx-watch.ts',
      next.deb,
      next.cliDeb,
      tree('nginx', 'haproxy', 'python3'),
    ],
  },
  {
    name: 'rolling-release',
    debian: '12',
    needs: ['ansible-playbook'],
    command: ({ next, tree }) => [
      'cluster/rolling-release.ts',
      next.deb,
      next.cliDeb,
      tree('nginx', 'python3'),
    ],
  },
  {
    name: 'container-recipes',
    debian: '12',
    needs: ['micromamba'],
    command: ({ next, tree }) => [
      'containers/recipes.ts',
      next.deb,
      next.cliDeb,
      tree(...PODMAN),
      tree('nginx-light'),
    ],
  },
  {
    name: 'container-image',
    debian: '12',
    needs: ['micromamba'],
    command: ({ next, tree }) => [
      'containers/image.ts',
      next.deb,
      next.clone,
      tree(...PODMAN),
      tree(),
      tree(...DEVELOPER, 'libatomic1'),
    ],
  },
  {
    name: 'alias',
    isOnHost: true,
    needs: ['musl-gcc'],
    command: ({ next, old }) => [
      'alias/run.ts',
      ...[next, old].map(({ installed }) => `${installed}/usr/lib/cairn/cairn`),
    ],
  },
  ...['join-kills', 'refusals', 'addresses', 'floating'].map((name): Trial => ({
    name,
    isOnHost: true,
    command: () => [`cluster/${name}.ts`],
  })),
  {
    name: 'callers',
    isOnHost: true,
    needs: ['micromamba'],
    command: () => ['callers/run.ts'],
  },
  {
    name: 'callers-upgrade',
    isOnHost: true,
    needs: ['micromamba'],
    command: ({ old }) => ['callers/upgrade.ts', old.installed],
  },
  ...['releases', 'connection-age', 'switchover'].map((name): Trial => ({
    name,
    isOnHost: true,
    needs: name === 'switchover' ? ['micromamba'] : [],
    command: ({ next }) => [`direct/${name}.ts`, `${next.installed}/usr/lib/cairn/cairn`],
  })),
  ...['upgrade', 'rollback'].map((name): Trial => ({
    name: `rules-${name}`,
    isOnHost: true,
    command: ({ old }) => [`rules/${name}.ts`, old.installed],
  })),
  {
    name: 'updates',
    isOnHost: true,
    needs: ['ansible-community', 'certbot', 'kea-dhcp-ddns', 'kea-dhcp4', 'micromamba', 'pebble'],
    command: () => ['updates/run.ts'],
  },
  { name: 'transfers', isOnHost: true, command: () => ['transfers/run.ts'] },
  ...['clients', 'cluster-filter', 'gray', 'maintainer'].map((name): Trial => ({
    name: `nacos-${name}`,
    isOnHost: true,
    command: () => [`nacos/${name}.ts`],
  })),
  { name: 'nacos-undo', isOnHost: true, command: () => ['nacos/undo/run.ts', '--restore'] },
]
