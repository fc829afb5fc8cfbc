import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { errorMessage } from '../../../kernel/errors.ts'
import type { ClusterHost } from './cluster-host.ts'
import { findEtcd } from './find-etcd.ts'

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
