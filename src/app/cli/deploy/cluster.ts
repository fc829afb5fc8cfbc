import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { CairnError } from '../../../kernel/errors.ts'
import type { DeployJob, DeployLog } from './rollout.ts'
import type { RemoteHostInfo } from './host-facts.ts'
import type { MemberSummary } from './members.ts'
import { LOCAL_ARCH } from './payload.ts'

/** How long to wait for a new cluster to elect a leader and report all members as up. */
const READY_TIMEOUT_MS = 180_000
const POLL_INTERVAL_MS = 1_000
const DOWNLOAD_TIMEOUT_MS = 60_000
const NAMES = 'abcdefghi'

/**
 * Installs Debian's etcd package on a host. If the host runs the same Debian release as the local
 * one, the package is uploaded so that the host needs no internet access.
 */
export async function installEtcd(
  { host, machine, facts }: DeployJob,
  log: DeployLog,
): Promise<void> {
  if (facts.hasEtcd) return
  log(`${host}: installing etcd\n`)
  await machine.installEtcd(await fetchEtcd(facts))
}

async function fetchEtcd({ system, machine }: RemoteHostInfo): Promise<Buffer> {
  if (machine !== LOCAL_ARCH) return Buffer.alloc(0)
  const isSameSystem = readFileSync('/etc/os-release', 'utf8').includes(`PRETTY_NAME="${system}"`)
  if (!isSameSystem) return Buffer.alloc(0)
  const dir = mkdtempSync(join(tmpdir(), 'cairn-etcd-'))
  try {
    await promisify(execFile)('apt-get', ['-qq', 'download', 'etcd-server'], {
      cwd: dir,
      timeout: DOWNLOAD_TIMEOUT_MS,
    })
    const [file = ''] = readdirSync(dir)
    return readFileSync(join(dir, file))
  } catch {
    // The remote host may be able to download the package itself.
    return Buffer.alloc(0)
  } finally {
    rmSync(dir, { recursive: true })
  }
}

/**
 * Joins the deployed standalone servers into a cluster and returns its members once all are up. The
 * files with the members' private keys are relayed in memory and never written to the deploying
 * host's disk.
 */
export async function makeCluster(
  jobs: readonly DeployJob[],
  log: DeployLog,
): Promise<readonly MemberSummary[]> {
  const [first] = jobs
  if (first === undefined) return []
  const names = jobs.map(({ machine }, index) => `${NAMES.charAt(index)}=${machine.address}`)
  if (!jobs.every(({ facts }) => facts.isMember)) {
    const files = await first.machine.initCluster(names)
    for (const [index, { host, machine }] of jobs.entries()) {
      const file = files.get(NAMES.charAt(index))
      // The first host has already applied its own member file.
      if (file !== undefined) await machine.join(file)
      log(`${host}: configured as member ${names[index]}\n`)
    }
    await Promise.all(jobs.map(({ machine }) => machine.startMember()))
  }
  return await awaitCluster(first, jobs.length)
}

async function awaitCluster(
  { machine }: DeployJob,
  count: number,
): Promise<readonly MemberSummary[]> {
  const deadline = performance.now() + READY_TIMEOUT_MS
  for (;;) {
    const members = await machine.members()
    const up = members.filter(({ server }) => server === 'UP')
    if (up.length >= count && members.some(({ isLeader }) => isLeader)) return members
    if (performance.now() > deadline) {
      const upNames = up.map(({ name }) => name).join(', ') || 'none'
      const ports = 'members must reach each other on ports 2379, 2380 and 7848'
      throw new CairnError('timeout', `not all members are up (up: ${upNames}); ${ports}`)
    }
    await sleep(POLL_INTERVAL_MS)
  }
}
