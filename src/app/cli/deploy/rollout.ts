import { hostname, userInfo } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { SETTLE_MAX_MS } from '../../../core/health/reconnect-wave.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import type { DeployHost } from './host.ts'
import { leaderLast, downPeers, isSettled } from './members.ts'
import type { DeployOutcome, HostPlan } from './report.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'

/** Maximum number of new servers that are started concurrently. */
const INSTALL_CONCURRENCY = 3
/**
 * Before a cluster member is restarted, all other members must be up. This is how long to wait for
 * them, because one may have just been restarted.
 */
const PEERS_UP_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 1_000

export type DeployJob = HostPlan & { readonly machine: DeployHost }
export type DeployLog = (text: string) => void

/** The `user@host` that runs the deployment, shown to operators of the target hosts. */
export const DEPLOYER: string = `${userInfo().username}@${hostname()}`

/**
 * Activates the new version on all hosts and stops at the first failure. New installations start
 * concurrently because they have no clients yet. Existing ones are then restarted one at a time.
 */
export async function rollOut(
  jobs: readonly DeployJob[],
  log: DeployLog,
): Promise<readonly DeployOutcome[]> {
  const outcomes = new Map<string, DeployOutcome>()
  const run = async (job: DeployJob): Promise<void> => {
    const isStopped = [...outcomes.values()].some(
      ({ result }) => !['done', 'same'].includes(result),
    )
    outcomes.set(job.host, await activate(job, isStopped, log))
  }
  const { install = [], others = [] } = Object.groupBy(jobs, ({ action }) =>
    action === 'install' ? 'install' : 'others',
  )
  await forEachConcurrent(install, INSTALL_CONCURRENCY, run)
  for (const job of await inOrder(others)) await run(job)
  return jobs.flatMap(({ host }) => outcomes.get(host) ?? [])
}

async function inOrder(jobs: readonly DeployJob[]): Promise<readonly DeployJob[]> {
  const member = jobs.find(({ facts }) => facts.isMember && facts.isActive)
  if (member === undefined) return jobs
  const members = await member.machine.members()
  return leaderLast(
    members,
    jobs.map((job) => ({ ...job, addresses: job.facts.addresses })),
  )
}

async function activate(
  job: DeployJob,
  isStopped: boolean,
  log: DeployLog,
): Promise<DeployOutcome> {
  const { host, machine, facts, action, version } = job
  const before = facts.installed ?? '-'
  const started = performance.now()
  const finish = (result: DeployOutcome['result'], now: string): DeployOutcome => {
    return { host, before, now, result, seconds: (performance.now() - started) / 1_000 }
  }
  const logLine = (line: string): void => log(`${host}: ${line}\n`)
  if (action === 'nothing') return finish('same', before)
  if (isStopped) return finish('left', before)
  try {
    const obstacle = facts.isMember ? await awaitPeers(job, log) : undefined
    if (obstacle !== undefined) {
      logLine(`this host was skipped because ${obstacle}`)
      return finish('left', before)
    }
    const result = await machine.activate(action === 'back' ? 'back' : 'switch', DEPLOYER, logLine)
    if (result === 'done') return finish('done', version)
    return result === 'back' ? finish('back', before) : finish('failed', '?')
  } catch (error) {
    logLine(errorMessage(error))
    return finish('failed', '?')
  }
}

/**
 * Waits until the other members are up, so that two are never down at once, and then until the
 * cluster has settled. Returns the reason not to restart the host, if one remains.
 */
export async function awaitPeers(
  { host, machine, facts }: DeployJob,
  log: DeployLog,
): Promise<string | undefined> {
  const startedAt = performance.now()
  let upAt = startedAt
  for (let hasLogged = false; ; await sleep(POLL_INTERVAL_MS)) {
    const members = await machine.members()
    const down = downPeers(members, facts.addresses)
    const now = performance.now()
    if (down.length > 0) {
      if (now - upAt > PEERS_UP_TIMEOUT_MS) return `another member is down: ${down.join(', ')}`
      continue
    }
    upAt = now
    if (isSettled(members, facts.addresses)) return undefined
    if (now - startedAt > SETTLE_MAX_MS) return 'the cluster has not settled'
    if (!hasLogged) log(`${host}: waiting until the cluster has settled\n`)
    hasLogged = true
  }
}
