import { formatJson, formatRows } from '../format-output.ts'
import type { RemoteHostInfo } from './host-facts.ts'
import type { HostError } from './connect-hosts.ts'
import type { MemberSummary } from './members.ts'
import type { DeployAction } from './plan.ts'

/** The result of deploying to one host. */
export interface DeployOutcome {
  readonly host: string
  readonly before: string
  readonly now: string
  readonly result: 'done' | 'same' | 'back' | 'failed' | 'left'
  readonly seconds: number
}

const ACTION_LABELS: Readonly<Record<DeployAction, string>> = {
  install: 'install',
  update: 'update',
  back: 'roll back',
  nothing: 'up to date',
}

const RESULT_LABELS: Readonly<Record<DeployOutcome['result'], string>> = {
  done: 'done',
  same: 'unchanged',
  back: 'failed, rolled back',
  failed: 'failed',
  left: 'skipped',
}

export interface HostPlan {
  readonly host: string
  readonly facts: RemoteHostInfo
  readonly action: DeployAction
  readonly version: string
}

export function formatDeployPlan(plan: readonly HostPlan[]): string {
  return formatRows(
    plan.map(({ host, facts, action, version }) => ({
      host,
      system: `${facts.system}, ${facts.machine}`,
      installed: facts.installed ?? '-',
      action: `${ACTION_LABELS[action]}${action === 'nothing' ? '' : `: ${version}`}`,
    })),
    'table',
  )
}

export function formatHostErrors(errors: readonly HostError[]): string {
  return errors.map(({ host, what }) => `${host}: ${what}\n`).join('')
}

export function formatOutcomes(outcomes: readonly DeployOutcome[]): string {
  return formatRows(
    outcomes.map((outcome) => ({
      ...outcome,
      result: RESULT_LABELS[outcome.result],
      seconds: outcome.seconds.toFixed(1),
    })),
    'table',
  )
}

/** Formats the message that lists a new cluster's members and the operator's remaining steps. */
export function formatNextSteps(members: readonly MemberSummary[]): string {
  const names = members.map(({ name, address }) => `${name} (${address})`).join(', ')
  return `The members ${names} are up. Clients must authenticate: see cairn help user
Use a firewall to restrict ports 2379, 2380 and 7848 to the members.
`
}

/** Formats the errors, plan and outcomes of a deployment as one JSON document. */
export function formatDeployJson(
  faults: readonly HostError[],
  plan: readonly HostPlan[],
  outcomes: readonly DeployOutcome[],
): string {
  const planned = plan.map(({ host, facts, action, version }) => {
    return { host, action, installed: facts.installed ?? null, version }
  })
  return formatJson({ faults, plan: planned, hosts: outcomes })
}
