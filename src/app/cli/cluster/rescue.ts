import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { EtcdClient, type EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { readRaftStatus } from '../../../adapters/etcd/raft-status.ts'
import { renewEtcdStore } from '../../../adapters/etcd/restore.ts'
import { buildRaftView, type RaftView } from '../../../core/cluster/raft-status.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { chownTreeToOwner, PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { findEtcd } from './find-etcd.ts'

/** How long to wait for etcd to replay its log and elect itself. A large log takes a while. */
const START_MAX_MS = 120_000
const POLL_INTERVAL_MS = 200

/** Describes how much of the committed data a surviving member holds after quorum loss. */
export interface SurvivingState {
  readonly index: number
  readonly lastChange: Date
  readonly others: readonly string[]
}

/** Throws if the cluster still has a quorum, because no data needs to be discarded then. */
export async function requireNoQuorum(access: EtcdClientOptions): Promise<void> {
  requireNoLeader(await queryRaft(access))
}

function requireNoLeader(view: RaftView | undefined): void {
  if (view?.leader === undefined) return
  const advice = 'to drop a lost member, use `cairn cluster remove`'
  const message = `the cluster has a quorum (leader: ${view.leader.name}); ${advice}`
  throw new CairnError('conflict', message)
}

/** Returns the state of the surviving member `name`. Throws if the cluster still has a quorum. */
export async function readSurvivingState(
  name: string,
  access: EtcdClientOptions,
  dataDir: string,
): Promise<SurvivingState> {
  const view = await queryRaft(access)
  requireNoLeader(view)
  const own = view?.members.find((member) => member.name === name)
  const others = view?.members.filter((member) => member.name !== name) ?? []
  return {
    index: own?.status?.index ?? 0,
    // The database is not written while there is no quorum.
    lastChange: statSync(join(dataDir, 'member', 'snap', 'db')).mtime,
    others: others.map((member) => member.name),
  }
}

/**
 * Makes the local etcd the only member of its cluster, keeping its data. The etcd service must be
 * stopped first.
 */
export async function forceNewCluster(
  file: string,
  dataDir: string,
  access: EtcdClientOptions,
): Promise<void> {
  const forced = `${file}.alone`
  writeOwnedFile(forced, `${readFileSync(file, 'utf8')}force-new-cluster: true\n`, PUBLIC_FILE_MODE)
  const etcd = spawn(findEtcd() ?? 'etcd', ['--config-file', forced], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let stderr = ''
  etcd.stderr.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(-2_000)))
  const exited = once(etcd, 'exit')
  try {
    const deadline = performance.now() + START_MAX_MS
    while ((await queryRaft(access))?.leader === undefined) {
      if (etcd.exitCode !== null || performance.now() > deadline) {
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
    // etcd ran as root, because systemd keeps a service user's directories where that user cannot
    // reach them outside the unit.
    chownTreeToOwner(dataDir)
  }
}

/** Returns the Raft status of the cluster, or undefined if no etcd responds. */
async function queryRaft(access: EtcdClientOptions): Promise<RaftView | undefined> {
  try {
    return buildRaftView(await readRaftStatus(access))
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}
