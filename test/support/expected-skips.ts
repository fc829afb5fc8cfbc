import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { fileURLToPath } from 'node:url'
import { IS_LONG } from './long.ts'
import { isSampled } from './test-files.ts'
import { HAS_IPV6 } from './sockets.ts'
import { selfTestBatchEngine } from '../../src/adapters/dns/udp-batch/self-test.ts'

export interface SkippedTest {
  /** The absolute path of the test's file. */
  readonly path: string
  /** The names of the test's suites and its own, joined by " > ". */
  readonly name: string
}

export interface SkipRule {
  readonly reason: string
  readonly covers: (test: SkippedTest) => boolean
  /** Checks that the reason is true on this host. */
  readonly holds: () => boolean
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** Matches the source of a test that creates namespaces, itself or through a fixture. */
const NAMESPACES = /'unshare'|\/(machine|isolated-network|overlay-root|failover\/lab)\.ts'/
const OVERLAY =
  'mount -t tmpfs t /mnt && mkdir /mnt/u /mnt/w && ' +
  'mount -t overlay o -o lowerdir=/etc,upperdir=/mnt/u,workdir=/mnt/w /etc'

const always = (): boolean => true

function fails(script: string): SkipRule['holds'] {
  return () => spawnSync('sh', ['-c', script], { cwd: ROOT }).status !== 0
}

/** Covers the tests whose "PATH > NAME" matches. */
function named(pattern: RegExp): SkipRule['covers'] {
  return ({ path, name }) => pattern.test(`${path} > ${name}`)
}

/** Covers the tests whose file contains a match. */
function using(pattern: RegExp): SkipRule['covers'] {
  return ({ path }) => pattern.test(readFileSync(path, 'utf8'))
}

/**
 * The reasons for which `.ci/run` accepts a skipped test. The first that applies is reported.
 * A program that `.ci/run` installs needs no rule, because its absence is a failure.
 */
const SKIP_RULES: readonly SkipRule[] = [
  {
    reason: 'the long suite runs their files with all cases',
    covers: ({ path }) => isSampled(path),
    holds: () => !IS_LONG,
  },
  {
    reason: 'the first two releases recorded no such interface',
    covers: named(/\/released\.test\.ts > the stored data of release 0\.1\.0(-early)?:/),
    holds: always,
  },
  {
    reason: 'kzonecheck does not print the parsed zone',
    covers: named(/\/validation\.long\.test\.ts > knot > reads the same records/),
    holds: always,
  },
  {
    reason: 'the etcd in the PATH is older than 3.6',
    covers: named(/skipped without etcd 3\.6/),
    holds: fails(String.raw`etcd --version | grep -q 'Version: 3\.[6-9]'`),
  },
  {
    reason: 'CoreDNS is missing (`test/support/recipe-programs.sh all` builds it)',
    covers: named(/\/(recipes|dns)\/.* > .*CoreDNS/),
    holds: fails('command -v coredns || test -x .cache/recipe-programs/usr/bin/coredns'),
  },
  {
    reason: 'Docker or Compose is missing (`test/support/recipe-programs.sh all` unpacks them)',
    covers: named(/\/recipes-docker\./),
    holds: fails(
      'for p in /usr/sbin/dockerd /usr/bin/docker-compose; do ' +
        'test -e $p || test -e .cache/recipe-programs$p || exit 1; done',
    ),
  },
  {
    reason: 'micromamba, which installs MySQL and grpcurl, is missing',
    covers: named(/a Group Replication primary|agrees with (Oracle's client|grpcurl)/),
    holds: fails('command -v micromamba'),
  },
  {
    reason: 'the host forbids network, mount or process namespaces',
    covers: using(NAMESPACES),
    holds: fails('unshare --net --mount --pid --fork --mount-proc true'),
  },
  {
    reason: 'the host forbids user namespaces',
    covers: using(/'unshare', \['-r/),
    holds: fails('unshare --map-root-user --mount true'),
  },
  {
    reason: 'the kernel has no veth devices',
    covers: using(/type veth|\/(machine|failover\/lab)\.ts'/),
    holds: fails('unshare --net ip link add near type veth peer name far'),
  },
  {
    reason: 'the kernel cannot mount an overlay',
    covers: using(/\/(machine|overlay-root)\.ts'/),
    holds: fails(`unshare --mount sh -c '${OVERLAY}'`),
  },
  {
    reason: 'the kernel has no IPv6',
    covers: using(/fd99::|disable_ipv6|\/isolated-network\.ts'/),
    holds: fails('unshare --net ip address add fd99::1/128 dev lo'),
  },
  {
    reason: 'the host has no address ::1',
    covers: using(/\bHAS_IPV6\b/),
    holds: () => !HAS_IPV6,
  },
  {
    reason: 'the host has no IPv4 address besides loopback',
    covers: using(/\bnetworkInterfaces\(/),
    holds: () =>
      Object.values(networkInterfaces())
        .flatMap((addresses) => addresses ?? [])
        .every(({ internal, family }) => internal || family !== 'IPv4'),
  },
  {
    reason: 'only root can install their programs and create namespaces',
    covers: always,
    holds: () => process.getuid?.() !== 0,
  },
]

/** The optional programs of `npm test`, each with a pattern for the files that use it. */
const PROGRAMS: Readonly<Record<string, RegExp>> = {
  age: /'age'/,
  curl: /'curl'/,
  dig: /'dig'|HAS_DIG/,
  etcd: /hasEtcd/,
  git: /HAS_GIT/,
  kdig: /'kdig'/,
  'ldns-read-zone': /\bLDNS\b/,
  named: /HAS_NAMED/,
  'named-checkzone': /named-checkzone|isInstalled\(BIND/,
  openssl: /hasOpenssl/,
  prometheus: /has\('prometheus'/,
  promtool: /'promtool'/,
  'systemd-analyze': /'systemd-analyze'/,
  unbound: /HAS_UNBOUND/,
  'chromium or chromium-headless-shell': /HAS_CHROMIUM/,
}

/** The reasons for a skipped test on a host that `.ci/run` has not prepared. */
export const ANY_HOST_RULES: readonly SkipRule[] = [
  ...Object.entries(PROGRAMS).map(([names, pattern]) => ({
    reason: `the host has no ${names}`,
    covers: using(pattern),
    holds: fails(`command -v ${names.replace(' or ', ' || command -v ')}`),
  })),
  {
    reason: 'the host cannot run the batched UDP engine',
    covers: using(/isBatchEngineAvailable/),
    holds: () => selfTestBatchEngine() !== undefined,
  },
  ...SKIP_RULES.filter(({ covers }) => covers !== always),
  { reason: 'they need root', covers: using(/getuid/), holds: () => process.getuid?.() !== 0 },
]

/** Groups skipped tests by their reason. Tests without a reason are under the key undefined. */
export function groupByReason(
  tests: readonly SkippedTest[],
  rules: readonly SkipRule[] = SKIP_RULES,
): ReadonlyMap<string | undefined, readonly SkippedTest[]> {
  const holding = rules.filter(({ covers, holds }) => tests.some(covers) && holds())
  return Map.groupBy(tests, (test) => holding.find(({ covers }) => covers(test))?.reason)
}
