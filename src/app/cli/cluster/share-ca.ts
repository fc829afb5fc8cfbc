import { CairnError } from '../../../kernel/errors.ts'
import { readIdentity } from '../../cluster/member-certificates.ts'
import { askMember } from '../../cluster/member-requests.ts'
import { requireAuthority } from './ca-files.ts'
import { connect, retry, type ClusterHost } from './cluster-host.ts'

/** Runs `cairn cluster share-ca`. The servers fetch the key, and this waits until all have it. */
export async function shareCaKey(host: ClusterHost): Promise<void> {
  using cluster = connect(host)
  requireAuthority(host)
  const { members } = await retry(host, () => cluster.store.read())
  const servers = members.filter(({ isWitness, joiningSince }) => {
    return !isWitness && joiningSince === undefined
  })
  await retry(host, async () => {
    for (const member of servers) {
      const { hasCaKey } = await askMember(readIdentity(host.paths), member, { kind: 'status' })
      if (hasCaKey === true) continue
      throw new CairnError('unavailable', `${member.name} has not fetched the CA key yet`)
    }
  })
  host.print(describeKeyHolders(servers.map(({ name }) => name)))
}

export function describeKeyHolders(names: readonly string[]): string {
  const holds = names.length === 1 ? 'holds the CA key. It' : 'hold the CA key. Each'
  return `${names.join(', ')} ${holds} renews its own certificate and can admit members.`
}
