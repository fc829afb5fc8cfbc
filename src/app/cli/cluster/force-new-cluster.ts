import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { EtcdClient, type EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { readRaftStatus } from '../../../adapters/etcd/raft-status.ts'
import { renewEtcdStore } from '../../../adapters/etcd/restore.ts'
import { buildRaftView, type RaftView } from '../../../core/cluster/raft-status.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { chownTreeToOwner, copyOwner, PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { setYamlKey } from './etcd-yaml.ts'
import { findEtcd } from './find-etcd.ts'

/** How long to wait for etcd to replay its log and elect itself. A large log takes a while. */
const START_MAX_MS = 120_000
const POLL_INTERVAL_MS = 200

/**
 * Makes the local etcd the only member of its cluster, keeping its data if it has any. The etcd
 * service must be stopped first. `initialMember` is the member as `NAME=PEER_URL`.
 */
export async function forceNewCluster(
  file: string,
  dataDir: string,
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
  writeOwnedFile(forced, yaml, PUBLIC_FILE_MODE)
  if (mkdirSync(dataDir, { recursive: true, mode: 0o700 })) copyOwner(dirname(dataDir), dataDir)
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
export async function queryRaft(access: EtcdClientOptions): Promise<RaftView | undefined> {
  try {
    return buildRaftView(await readRaftStatus(access))
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}
