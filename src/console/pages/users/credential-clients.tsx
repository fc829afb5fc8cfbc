import type { CredentialClientsResponse } from '../../../api/administration.ts'
import { Time } from '../../components/time.tsx'
import { accessTexts, usersTexts } from './texts.ts'

interface Props {
  readonly uses: CredentialClientsResponse | undefined
  /** The ID of an API key, or '' for the password. */
  readonly keyId: string
}

/** Names the clients that have used a credential. */
export function CredentialClients({ uses, keyId }: Props) {
  if (uses === undefined) return null
  const clients = uses.clients.filter(({ key }) => key === keyId)
  return (
    <>
      {clients.map(({ address, program, last }) => (
        <div key={address} class="quiet" title={program}>
          {usersTexts().usedBy(address)} <Time at={last} />
        </div>
      ))}
      {uses.silentMembers.length > 0 && (
        <div class="quiet">{accessTexts().incomplete(uses.silentMembers)}</div>
      )}
    </>
  )
}
