import type { Me } from '../../../api/administration.ts'
import type { ClusterResponse, MemberJson } from '../../remote/old-servers/responses.ts'
import { queryDns, type DnsAddress } from './dns-query.ts'
import { fail, ok, warn, type Finding } from './finding.ts'
import { checkExpiry } from './port-checks.ts'
import { suggestionOf } from '../status/format.ts'

export const SEE_STATUS = 'Run cairn cluster status, and start the stopped members.'

/** Turns the problems that the server reports into findings. */
export function checkCluster({ health, members }: ClusterResponse): readonly Finding[] {
  if (health === undefined) return checkOlderCluster(members)
  const { verdict, problems } = health
  const findings = problems.map((problem) => {
    const check = problem.code.startsWith('certificate') ? 'certificate' : 'members'
    const advice = `${problem.advice}: ${suggestionOf(problem)}`
    // These do not keep this host from using the server, so they fail no check.
    if (problem.area === 'server' || problem.area === 'service') {
      return warn(problem.area === 'server' ? 'server' : 'status', problem.message, advice)
    }
    return (problem.severity === 'error' ? fail : warn)(check, problem.message, advice)
  })
  const isClusterWell = findings.every(({ check }) => check === 'server' || check === 'status')
  return isClusterWell ? [ok('members', verdict), ...findings] : findings
}

/** Checks the members of a server before 0.4.0, which reports no problems itself. */
function checkOlderCluster(members: readonly MemberJson[]): readonly Finding[] {
  const findings = members.flatMap(({ name, address, server, role, certificateEndsAt }) => {
    const label = name || address
    if (server !== null && server !== 'UP') {
      return fail('members', `member ${label} is ${server}`, SEE_STATUS)
    }
    if (role === 'unreachable')
      return warn('members', `etcd on ${label} is unreachable`, SEE_STATUS)
    return checkExpiry(`a certificate of ${label}`, Date.parse(certificateEndsAt ?? '')) ?? []
  })
  const versions = [...new Set(members.map(({ version }) => version ?? ''))].filter(Boolean)
  if (versions.length > 1) {
    const message = `the members run different versions: ${versions.join(', ')}`
    findings.push(warn('members', message, 'Finish the upgrade.'))
  }
  return findings.length > 0 ? findings : [ok('members', `version ${versions.join()}`)]
}

/** Compares the number of live members in DNS with the size of the cluster, which needs no key. */
export async function checkLiveMembers(
  server: DnsAddress,
  zone: string,
  { members: total, isAdmin }: Partial<Me> = {},
): Promise<readonly Finding[]> {
  if (isAdmin || typeof total !== 'number' || total < 2) return []
  const live = (await queryDns(server, { name: `_members.${zone}`, type: 'SRV' })).records.length
  if (live === 0 || live >= total) return []
  return [fail('members', `only ${live} of ${total} members are up`, SEE_STATUS)]
}
