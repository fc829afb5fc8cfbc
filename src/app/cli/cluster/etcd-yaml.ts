import { clientUrl, peerUrl, type MemberPaths } from '../../cluster/member-paths.ts'
import { withoutSourceCheck } from '../../cluster/peer-source-check.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import type { MemberSetup } from './member-setup.ts'

const HEADER =
  '# etcd settings for cairn-etcd.service. `cairn cluster` changes only the name, the URLs and\n' +
  '# initial-cluster*, and keeps your other edits.\n'
/** The header that releases before 0.4.0 wrote. */
const FORMER_HEADER = /^# etcd settings .* overwrites this file\.\n/
const CLUSTER_KEYS = ['initial-cluster', 'initial-cluster-state', 'initial-cluster-token']
const ADDRESS_KEYS = [
  'listen-client-urls',
  'advertise-client-urls',
  'listen-peer-urls',
  'initial-advertise-peer-urls',
]

/**
 * Returns the etcd configuration file for one member. An `existing` file keeps its text, except for
 * the keys that identify the cluster and the member, and those of `withoutSourceCheck`.
 */
export function etcdYaml(
  setup: MemberSetup,
  self: MemberSetting,
  paths: MemberPaths,
  existing: string | undefined,
): string {
  const fresh = generate(setup, self, paths)
  // A file for another data directory has no usable paths.
  if (existing?.includes(paths.cert) !== true) return withoutSourceCheck(fresh)
  const hasMoved = advertisedClientUrl(existing) !== clientUrl(self)
  const keys = ['name', ...CLUSTER_KEYS, ...(hasMoved ? ADDRESS_KEYS : [])]
  return keys.reduce(
    (text, key) => setYamlKey(text, key, readYamlKey(fresh, key) ?? ''),
    withoutSourceCheck(existing.replace(FORMER_HEADER, HEADER)),
  )
}

export function advertisedClientUrl(yaml: string): string | undefined {
  return /https:[^\s"',]+/.exec(readYamlKey(yaml, 'advertise-client-urls') ?? '')?.[0]
}

/** Returns `yaml` with a top-level key set to `value`, which is in YAML syntax. */
export function setYamlKey(yaml: string, key: string, value: string): string {
  const line = `${key}: ${value}`
  if (readYamlKey(yaml, key) === undefined) return `${yaml.trimEnd()}\n${line}\n`
  return yaml.replace(entryPattern(key), () => line)
}

/** Returns the absolute path that a top-level key has, if any. */
export function readYamlPath(yaml: string, key: string): string | undefined {
  return /^(["']?)(\/.*?)\1(?:\s+#.*)?$/.exec(readYamlKey(yaml, key) ?? '')?.[2]
}

function readYamlKey(yaml: string, key: string): string | undefined {
  return entryPattern(key).exec(yaml)?.[1]?.trim()
}

/** Matches a top-level key and its value, including indented continuation lines. */
function entryPattern(key: string): RegExp {
  return new RegExp(`^${key}:(.*(?:\\n[ \\t]+[^#\\s].*)*)`, 'm')
}

/**
 * Tells even the first member's etcd that the cluster exists, so that it cannot form a second
 * cluster if it loses its data after others have joined.
 */
function generate(setup: MemberSetup, self: MemberSetting, paths: MemberPaths): string {
  const client = JSON.stringify(clientUrl(self))
  const peer = JSON.stringify(peerUrl(self))
  const initial = setup.voters.map((voter) => `${voter.name}=${peerUrl(voter)}`).join(',')
  const tls = `
  cert-file: ${JSON.stringify(paths.cert)}
  key-file: ${JSON.stringify(paths.key)}
  trusted-ca-file: ${JSON.stringify(paths.ca)}
  client-cert-auth: true`
  return `${HEADER}name: ${JSON.stringify(setup.name)}
data-dir: ${JSON.stringify(paths.etcd)}

listen-client-urls: ${client}
advertise-client-urls: ${client}
client-transport-security:${tls}

listen-peer-urls: ${peer}
initial-advertise-peer-urls: ${peer}
peer-transport-security:${tls}

# Used only at the first start.
initial-cluster: ${JSON.stringify(initial)}
initial-cluster-state: existing
initial-cluster-token: ${JSON.stringify(setup.etcdToken)}

# A member that returns after a partition does not force an election.
pre-vote: true
# Heartbeats are most of an idle etcd's work. The election timeout, 1000 ms by default, must be
# at least five times this interval.
heartbeat-interval: 200

# Revisions are compacted after ten minutes. A member that was down longer reloads all data.
auto-compaction-mode: periodic
auto-compaction-retention: "10m"
# etcd rejects writes at 8 GiB, the largest quota that its authors recommend.
quota-backend-bytes: 8589934592
# Limits the Raft entries in memory: those since the last snapshot, plus the catch-up entries.
# The default total is 105,000. The catch-up keys are for etcd 3.4, for 3.5 and 3.6, and for 3.7.
# Keep the capitals of the last key: etcd 3.7 ignores case, and 3.6 refuses the lowercase key
# beside the experimental one.
snapshot-count: 500
SnapshotCatchUpEntries: 500
experimental-snapshot-catch-up-entries: 500
Snapshot-Catchup-Entries: 500
`
}
