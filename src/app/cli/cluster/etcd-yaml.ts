import { join } from 'node:path'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import type { MemberFile } from './member-file.ts'

const CLIENT_PORT = 2379
const PEER_PORT = 2380

/**
 * Paths of a cluster member's TLS files and etcd data. All are in the server's data directory, so
 * that the server's user can read them.
 */
export interface MemberPaths {
  readonly ca: string
  readonly cert: string
  readonly key: string
  /** The data directory of etcd. */
  readonly etcd: string
}

export function memberPaths(dataDir: string): MemberPaths {
  const dir = join(dataDir, 'cluster')
  return {
    ca: join(dir, 'ca.crt'),
    cert: join(dir, 'member.crt'),
    key: join(dir, 'member.key'),
    etcd: join(dataDir, 'etcd'),
  }
}

export function clientUrl(member: MemberSetting): string {
  return urlOf(member, CLIENT_PORT)
}

export function peerUrl(member: MemberSetting): string {
  return urlOf(member, PEER_PORT)
}

function urlOf({ host }: MemberSetting, port: number): string {
  return `https://${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** Generates the etcd configuration file for one member. */
export function etcdYaml(file: MemberFile, self: MemberSetting, paths: MemberPaths): string {
  const [client, peer] = [JSON.stringify(clientUrl(self)), JSON.stringify(peerUrl(self))]
  const initial = file.voters.map((voter) => `${voter.name}=${peerUrl(voter)}`).join(',')
  const tls = `
  cert-file: ${JSON.stringify(paths.cert)}
  key-file: ${JSON.stringify(paths.key)}
  trusted-ca-file: ${JSON.stringify(paths.ca)}
  client-cert-auth: true`
  return `# etcd settings for cairn-etcd.service. \`cairn cluster\` overwrites this file.
name: ${JSON.stringify(file.name)}
data-dir: ${JSON.stringify(paths.etcd)}

listen-client-urls: ${client}
advertise-client-urls: ${client}
client-transport-security:${tls}

listen-peer-urls: ${peer}
initial-advertise-peer-urls: ${peer}
peer-transport-security:${tls}

# Used only at the first start.
initial-cluster: ${JSON.stringify(initial)}
initial-cluster-state: ${file.state}
initial-cluster-token: ${JSON.stringify(file.token)}

# A member that returns after a partition does not force an election.
pre-vote: true

# Revisions are compacted after ten minutes. A member that was down longer reloads all data.
auto-compaction-mode: periodic
auto-compaction-retention: "10m"
# etcd rejects writes at 8 GiB, the largest quota that its authors recommend.
quota-backend-bytes: 8589934592
# Limits the Raft entries in memory: those since the last snapshot, plus the catch-up entries.
# The default total is 105,000. The second key is for etcd 3.4, the third for later versions.
snapshot-count: 500
SnapshotCatchUpEntries: 500
experimental-snapshot-catch-up-entries: 500
`
}
