import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { findServerPath } from '../../../adapters/files/server-user.ts'
import {
  makeDirectories,
  openToRead,
  readFileSync,
  rmSync,
} from '../../../adapters/files/owner-fs.ts'
import { EtcdClient, type EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { readRaftStatus } from '../../../adapters/etcd/raft-status.ts'
import { renewEtcdStore } from '../../../adapters/etcd/restore.ts'
import { buildRaftView, type RaftView } from '../../../core/cluster/raft-status.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import type { ClusterHost } from './cluster-host.ts'
import { setYamlKey } from './etcd-yaml.ts'
import { findEtcd } from './find-etcd.ts'
import { etcdFile } from './join.ts'

/** How long to wait for etcd to replay its log and elect itself. A large log takes a while. */
const START_MAX_MS = 120_000
const POLL_INTERVAL_MS = 200
/** Leads a process to its working directory, even if it may not enter the directories above. */
const OWN_DIRECTORY = '/proc/self/cwd'
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

interface LocalEtcd {
  readonly program?: string | undefined
  /** The configuration file. */
  readonly file: string
  readonly dataDir: string
}

export function locateEtcd(host: ClusterHost): LocalEtcd {
  return { program: findEtcd(host), file: etcdFile(host.home), dataDir: host.paths.etcd }
}

/**
 * Makes the local etcd the only member of its cluster, keeping its data if it has any. The etcd
 * service must be stopped first. `initialMember` is the member as `NAME=PEER_URL`.
 */
export async function forceNewCluster(
  { program = 'etcd', file, dataDir }: LocalEtcd,
  access: EtcdClientOptions,
  initialMember: string,
): Promise<void> {
  if ((await queryRaft(access)) !== undefined) {
    throw new CairnError(
      'conflict',
      `etcd is still running at ${access.urls.join(', ')}; stop it first`,
    )
  }
  const forced = `${file}.alone`
  const overrides = {
    'force-new-cluster': 'true',
    'initial-cluster-state': 'new',
    'initial-cluster': JSON.stringify(initialMember),
  }
  const yaml = Object.entries(overrides).reduce(
    (text, [key, value]) => setYamlKey(text, key, value),
    readFileSync(file, 'utf8'),
  )
  makeDirectories(dataDir, 0o700)
  const etcd = startEtcd(program, forced, yaml, dirname(dataDir))
  const interrupt = (): void => void etcd.kill('SIGKILL')
  for (const signal of STOP_SIGNALS) process.once(signal, interrupt)
  let stderr = ''
  etcd.stderr?.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(-2_000)))
  const exited = once(etcd, 'exit')
  try {
    const deadline = performance.now() + START_MAX_MS
    while ((await queryRaft(access))?.leader === undefined) {
      if ((etcd.exitCode ?? etcd.signalCode) !== null || performance.now() > deadline) {
        throw new CairnError('unavailable', `etcd failed to start:\n${stderr}`)
      }
      await setTimeout(POLL_INTERVAL_MS)
    }
    // Other members' replicas may hold writes that were lost here, so force them to reload
    // everything.
    using client = new EtcdClient(access)
    await renewEtcdStore(client)
  } finally {
    etcd.kill('SIGTERM')
    await exited
    rmSync(forced)
    for (const signal of STOP_SIGNALS) process.off(signal, interrupt)
  }
}

/** Writes `yaml` to `file`, and starts etcd with that file as the owner of `serverDir`. */
function startEtcd(program: string, file: string, yaml: string, serverDir: string): ChildProcess {
  const found = findServerPath(serverDir)
  if (found === undefined) {
    writeOwnedFile(file, yaml, PUBLIC_FILE_MODE)
    return spawn(program, ['--config-file', file], { stdio: ['ignore', 'ignore', 'pipe'] })
  }
  // Outside its unit, the user may be unable to reach either the directory or the file by name.
  // A relative path does not help, because etcd 3.5 and later make it absolute.
  const alias = `${join(existsSync(OWN_DIRECTORY) ? OWN_DIRECTORY : found.base, ...found.rest)}/`
  const absolute = new RegExp(`(?<=[\\s"'])${RegExp.escape(serverDir)}/`, 'g')
  writeOwnedFile(
    file,
    yaml.replaceAll(absolute, () => alias),
    PUBLIC_FILE_MODE,
  )
  using stack = new DisposableStack()
  const settings = stack.adopt(openToRead(file), closeSync)
  // The user controls this process, so it gets neither root's environment nor its terminal.
  return spawn(program, ['--config-file', '/dev/fd/3'], {
    ...found.user,
    cwd: found.base,
    env: { ETCD_UNSUPPORTED_ARCH: process.env['ETCD_UNSUPPORTED_ARCH'] },
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe', settings],
  })
}

/** Returns the Raft status of the cluster, or undefined if no etcd responds. */
export async function queryRaft(access: EtcdClientOptions): Promise<RaftView | undefined> {
  try {
    return buildRaftView(await readRaftStatus(access))
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}
