import { dirname, join } from 'node:path'
import { invalid, type CairnError } from '../../../../kernel/errors.ts'
import { asObject, parseJson } from '../../../../kernel/json.ts'
import { readIfPresent } from '../../../cluster/member-certificates.ts'
import { PUBLIC_FILE_MODE, writeOwnedFile } from '../../../owned-files.ts'
import { parseMemberSetting, type MemberSetting } from '../../../settings/sections/cluster.ts'
import { formatJson } from '../../format-output.ts'
import type { ClusterPlan } from '../plan.ts'

function planFile(settingsFile: string): string {
  return join(dirname(settingsFile), 'cluster', 'members.json')
}

export function savePlan(settingsFile: string, plan: ClusterPlan): void {
  const text = formatJson(clusterPlanToJson(plan))
  writeOwnedFile(planFile(settingsFile), text, PUBLIC_FILE_MODE)
}

/** Returns the plan of the last member files. Undefined unless this host ran `init` with a list. */
export function readPlan(settingsFile: string): ClusterPlan | undefined {
  const text = readIfPresent(planFile(settingsFile))
  return text === undefined ? undefined : parseClusterPlan(asObject(parseJson(text)))
}

/** Converts a cluster plan to its JSON form. */
export function clusterPlanToJson({ members, voters, token, added, sources }: ClusterPlan): object {
  const lists = { members: textsOf(members), voters: textsOf(voters), sources: textsOf(sources) }
  return { ...lists, added, token }
}

/** Reads a cluster plan from JSON. Throws `invalid_argument` if a field is missing. */
export function parseClusterPlan(parsed: Readonly<Record<string, unknown>>): ClusterPlan {
  const { members, voters, token, added = [], sources = [] } = parsed
  if (typeof token !== 'string') throw missingFieldError('token')
  return {
    members: parseMemberList(members, 'members'),
    voters: parseMemberList(voters, 'voters'),
    token,
    added: Array.isArray(added) ? added.map(String) : [],
    sources: parseMemberList(sources, 'sources'),
  }
}

export function missingFieldError(name: string): CairnError {
  return invalid(`the field ${name} is missing`)
}

function parseMemberList(items: unknown, name: string): readonly MemberSetting[] {
  if (!Array.isArray(items)) throw missingFieldError(name)
  return items.map((item) => {
    const member = parseMemberSetting(String(item))
    if (member === undefined) throw invalid(`invalid member ${String(item)}`)
    return member
  })
}

/**
 * Returns a copy of `plan` with the addresses in `more` added to `sources`, the additional IP
 * addresses from which members connect to their peers. Drops duplicates, addresses of unknown
 * members, and each member's primary address.
 */
export function withSources(plan: ClusterPlan, more: readonly MemberSetting[]): ClusterPlan {
  const all = new Map([...plan.sources, ...more].map((source) => [source.text, source]))
  const hosts = new Map(plan.voters.map(({ name, host }) => [name, host]))
  const sources = [...all.values()].filter(({ name, host }) => {
    return hosts.has(name) && hosts.get(name) !== host
  })
  return { ...plan, sources }
}

function textsOf(members: readonly MemberSetting[]): readonly string[] {
  return members.map(({ text }) => text)
}
