import { CairnError } from '../../../kernel/errors.ts'
import type { HostError } from './connect-hosts.ts'
import { awaitPeers, type DeployJob, type DeployLog } from './rollout.ts'
import type { DeployArgs } from './usage.ts'

/** Returns true if all hosts need keepalived. A joining host copies the floating address. */
export function needsKeepalived(
  { floatingAddress, isCluster }: Pick<DeployArgs, 'floatingAddress' | 'isCluster'>,
  jobs: readonly Pick<DeployJob, 'facts'>[],
): boolean {
  if (floatingAddress !== undefined) return floatingAddress !== 'off'
  return isCluster && jobs.some(({ facts }) => facts.runsKeepalived)
}

/** Returns an error for each host that cannot get the requested floating address. */
export function floatingFaults(
  { floatingAddress: address, isCluster }: Pick<DeployArgs, 'floatingAddress' | 'isCluster'>,
  jobs: readonly Pick<DeployJob, 'host' | 'facts'>[],
): readonly HostError[] {
  if (address === undefined) return []
  return jobs.flatMap(({ host, facts }) => {
    if (!isCluster && !facts.isMember) {
      return { host, what: 'only a cluster has a floating address; add --cluster' }
    }
    const isOwn = facts.addresses.includes(address) && !facts.runsKeepalived
    return isOwn
      ? { host, what: `${address} is this host's own address; choose an unused one` }
      : []
  })
}

export async function installKeepalived(job: DeployJob, log: DeployLog): Promise<void> {
  if (job.facts.hasKeepalived) return
  log(`${job.host}: installing keepalived\n`)
  await job.machine.installKeepalived()
}

/** Sets the floating address, or removes it with `off`. Restarts one member at a time. */
export async function applyFloatingAddress(
  address: string,
  jobs: readonly DeployJob[],
  log: DeployLog,
): Promise<void> {
  for (const job of jobs) {
    const obstacle = await awaitPeers(job, log)
    if (obstacle !== undefined) {
      throw new CairnError('unavailable', `${job.host} was skipped because ${obstacle}`)
    }
    await job.machine.setFloatingAddress(address)
    log(`${job.host}: ${address === 'off' ? 'has no floating address' : `can hold ${address}`}\n`)
  }
}
