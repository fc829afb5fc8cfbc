import type { Me } from '../../../api/administration.ts'
import type { ClusterHealthJson, ClusterResponse, MemberJson } from '../../../api/cluster.ts'
import { asObject, asObjects, asString, isObject, type Unvalidated } from '../../../kernel/json.ts'
import { queryDns, type DnsAddress } from './dns-query.ts'
import { fail, ok, warn, type Finding } from './finding.ts'
import { checkExpiry } from './port-checks.ts'
import { suggestionOf } from '../status/format.ts'

export const SEE_STATUS = 'Run cairn cluster status, and start the stopped members.'

/** Turns the problems that the server reports into findings. */
export function checkCluster({
  health,
  members,
}: Unvalidated<ClusterResponse>): readonly Finding[] {
  if (!isObject(health)) return checkOlderCluster(asObjects<MemberJson>(members))
  const { verdict, problems } = asObject<ClusterHealthJson>(health)
  const findings = asObjects<ClusterHealthJson['problems'][number]>(problems).map((problem) => {
    const check = asString(problem.code).startsWith('certificate') ? 'certificate' : 'members'
    const advice = `${asString(problem.advice)}: ${suggestionOf(problem)}`
    // These do not keep this host from using the server, so they fail no check.
    if (problem.area === 'server' || problem.area === 'service') {
      return warn(
        problem.area === 'server' ? 'server' : 'status',
        asString(problem.message),
        advice,
      )
    }
    return (problem.severity === 'error' ? fail : warn)(check, asString(problem.message), advice)
  })
  const isClusterWell = findings.every(({ check }) => check === 'server' || check === 'status')
  return isClusterWell ? [ok('members', asString(verdict)), ...findings] : findings
}

/** Checks the members of a server before 0.4.0, which reports no problems itself. */
function checkOlderCluster(members: readonly Unvalidated<MemberJson>[]): readonly Finding[] {
  const findings = members.flatMap(({ name, address, server, role, certificateEndsAt }) => {
    const label = asString(name) || asString(address)
    if (server !== null && server !== 'UP') {
      return fail('members', `member ${label} is ${asString(server)}`, SEE_STATUS)
    }
    if (role === 'unreachable')
      return warn('members', `etcd on ${label} is unreachable`, SEE_STATUS)
    return checkExpiry(`a certificate of ${label}`, Date.parse(asString(certificateEndsAt))) ?? []
  })
  const versions = [...new Set(members.map(({ version }) => asString(version)))].filter(Boolean)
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
  { members: total, isAdmin }: Unvalidated<Me> = {},
): Promise<readonly Finding[]> {
  if (isAdmin === true || typeof total !== 'number' || total < 2) return []
  const live = (await queryDns(server, { name: `_members.${zone}`, type: 'SRV' })).records.length
  if (live === 0 || live >= total) return []
  return [fail('members', `only ${live} of ${total} members are up`, SEE_STATUS)]
}
