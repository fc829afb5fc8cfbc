import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { queryRaft } from '../../../adapters/etcd/raft-status.ts'
import { checkEtcdVersion } from '../../../core/problems/etcd-versions.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { clientUrl } from '../../cluster/member-paths.ts'
import type { ClusterHost } from './cluster-host.ts'
import { findEtcd } from './find-etcd.ts'
import type { MemberFile } from './plan.ts'

const VERSION_MS = 30_000

/** Returns the version of this host's etcd program, or '' if the program does not tell it. */
export async function readEtcdVersion(host: ClusterHost): Promise<string> {
  try {
    const program = findEtcd(host) ?? 'etcd'
    const { stdout } = await promisify(execFile)(program, ['--version'], { timeout: VERSION_MS })
    return /^etcd Version: (\S+)/m.exec(stdout)?.[1] ?? ''
  } catch (error) {
    host.print(`Warning: cannot compare the versions of etcd: ${errorMessage(error).trim()}`)
    return ''
  }
}

/** Throws if an etcd of `version` must not start beside the running members that `file` lists. */
export async function requireCompatibleEtcd(version: string, file: MemberFile): Promise<void> {
  const { name, voters, ca, cert, key } = file
  const urls = voters.filter((voter) => voter.name !== name).map(clientUrl)
  const raft = await queryRaft({ urls, tls: { ca, cert, key }, user: '', password: '' })
  if (raft !== undefined) checkEtcdVersion(version, raft)
}
