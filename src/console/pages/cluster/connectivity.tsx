import type { PeerLivenessJson, MemberJson } from '../../../api/cluster.ts'
import { Panel } from '../../components/panel.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { connectivityTexts } from './connectivity-texts.ts'
import { memberLabel } from './members.ts'
import { sortByConnectivity, unreachableFirst } from './connectivity-order.ts'

const ICONS = { alive: 'well', suspect: 'warn', dead: 'bad' } as const

/**
 * Shows, for each cluster member, how long ago it last received a message from each peer. Both
 * directions are listed, because a link can fail in only one.
 */
export function ConnectivityPanel({ members }: { members: readonly MemberJson[] }) {
  const texts = connectivityTexts()
  return (
    <Panel title={texts.title}>
      <DataTable variant="hearings" caption={texts.title} heads={[texts.member, texts.last]}>
        {sortByConnectivity(members).map((member) => (
          <tr key={memberLabel(member)}>
            <td>{memberLabel(member)}</td>
            <td>
              {member.hears === null ? (
                <span class="quiet">{texts.unknown}</span>
              ) : (
                unreachableFirst(member.hears).map((peer) => (
                  <PeerStatus key={peer.name} {...peer} />
                ))
              )}
            </td>
          </tr>
        ))}
      </DataTable>
    </Panel>
  )
}

function PeerStatus({ name, state, silentMs }: PeerLivenessJson) {
  const texts = connectivityTexts()
  const time = state === 'alive' ? texts.ago(silentMs) : texts.noContact(silentMs)
  return (
    <StatusBadge
      icon={ICONS[state]}
      text={
        <>
          <b>{name}</b> {time}
        </>
      }
    />
  )
}
