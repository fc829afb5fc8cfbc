import {
  createAuthority,
  issueCertificate,
} from '../../../../src/adapters/certificates/authority.ts'
import type { MemberSetup } from '../../../../src/app/cli/cluster/member-setup.ts'
import type { ClusterMember } from '../../../../src/app/cluster/member-list.ts'

/** Returns what a join with a token gives the member `name` of a cluster with a new CA. */
export async function setupOf(
  name: string,
  voters: readonly ClusterMember[],
): Promise<MemberSetup> {
  const authority = await createAuthority(new Date())
  const hosts = voters.filter((voter) => voter.name === name).map(({ host }) => host)
  const identity = await issueCertificate(authority, { name, hosts }, new Date())
  const members = voters.filter(({ isWitness }) => !isWitness)
  const caKey = members.some((member) => member.name === name) ? authority.key : undefined
  return { name, members, voters, etcdToken: 'cairn', ca: authority.cert, caKey, ...identity }
}
