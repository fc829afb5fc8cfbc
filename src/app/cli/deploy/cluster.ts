import { isLoopback } from '../../../kernel/address.ts'
import type { HostError } from './connect-hosts.ts'
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { remainingSecretSteps } from '../cluster/exposed-secrets.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { DeployJob, DeployLog } from './rollout.ts'
import type { RemoteHostInfo } from './host-facts.ts'
import type { MemberSummary } from './members.ts'
import { LOCAL_ARCH } from './payload.ts'

/** How long to wait for a new cluster to elect a leader and report all members as up. */
const READY_TIMEOUT_MS = 180_000
const POLL_INTERVAL_MS = 1_000
const DOWNLOAD_TIMEOUT_MS = 60_000
const NAMES = 'abcdefghijklmnopqrstuvwxyz'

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
 * Joins the deployed servers into a cluster and returns its members once all are up. If some are
 * members already, the others join them.
 */
export async function makeCluster(
  jobs: readonly DeployJob[],
  log: DeployLog,
): Promise<readonly MemberSummary[]> {
  const [first] = jobs
  if (first === undefined) return []
  const voter = await findVoter(jobs)
  const sponsor = voter ?? first
  if (voter === undefined) {
    if (jobs.every(({ facts }) => facts.isMember)) return awaitCluster(first, jobs.length)
    await first.machine.initCluster('a')
    log(`${first.host}: formed the cluster as member a\n`)
  }
  for (const job of jobs.filter((other) => other !== sponsor)) {
    const members = await sponsor.machine.members()
    if (findMember(members, job)?.isLearner === false) continue
    const isFree = (name: string): boolean => {
      return members.every((member) => member.name !== name || member.isLearner)
    }
    const name = NAMES.split('').find(isFree) ?? ''
    const address = findMember(members, sponsor)?.address ?? sponsor.machine.address
    const warnings = await sponsor.machine.admit(job.machine, name, address)
    log(`${job.host}: joined as member ${name}\n`)
    for (const warning of warnings) log(`${job.host}: ${warning}\n`)
  }
  return await awaitCluster(sponsor, jobs.length)
}

/** Replaces the CA of the cluster that `jobs` are the members of. The key stays in memory. */
export async function replaceCa(jobs: readonly DeployJob[], log: DeployLog): Promise<void> {
  let ca = ''
  for (const { host, machine } of jobs) {
    const created = await machine.trustCa(ca)
    ca ||= created
    log(`${host}: trusts both CAs\n`)
  }
  for (const { host, machine } of jobs) {
    await machine.dropOldCa()
    log(`${host}: trusts only the new CA\n`)
  }
  log(`${remainingSecretSteps().join('\n')}\n`)
}

function findMember(
  members: readonly MemberSummary[],
  { facts, machine }: DeployJob,
): MemberSummary | undefined {
  return members.find(({ address }) => [machine.address, ...facts.addresses].includes(address))
}

async function findVoter(jobs: readonly DeployJob[]): Promise<DeployJob | undefined> {
  for (const job of jobs.filter(({ facts }) => facts.isMember)) {
    if (findMember(await job.machine.members(), job)?.isLearner === false) return job
  }
  return undefined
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

/**
 * Returns an error for each new member whose address the other members could not use. A new member
 * gets the address at which its sshd accepted the connection. sshd does not always report that
 * address, and a tunnel often ends at the host's loopback interface.
 */
export function addressFaults(jobs: readonly DeployJob[]): readonly HostError[] {
  return jobs.flatMap(({ host, machine: { address }, facts }) => {
    if (facts.isMember) return []
    if (address === '') {
      const what =
        'SSH_CONNECTION has no IP address to use for the member; connect to sshd over TCP'
      return [{ host, what }]
    }
    if (!isLoopback(address)) return []
    const own = facts.addresses.find((each) => !isLoopback(each)) ?? 'ADDRESS'
    const what =
      `the SSH connection ends at ${address}, where other members cannot reach this host. ` +
      `Connect to the address that they should use, such as ${own}, with ProxyJump if necessary. ` +
      'Or deploy without --cluster, and then run cairn cluster init and join on the hosts'
    return [{ host, what }]
  })
}
