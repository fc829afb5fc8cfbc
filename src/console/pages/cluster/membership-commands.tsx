import { Copyable } from '../../components/copyable.tsx'
import { Panel } from '../../components/panel.tsx'
import { DataTable } from '../../components/table.tsx'
import { clusterTexts } from './texts.ts'

/**
 * Lists the CLI commands that add or remove members and renew certificates. The console cannot run
 * these operations, because certificates must be copied between hosts.
 */
export function MembershipCommands() {
  const texts = clusterTexts()
  const rows = [
    [texts.add, 'cairn cluster add d=ADDRESS'],
    [texts.remove, 'cairn cluster remove NAME'],
    [texts.renew, 'cairn cluster renew'],
  ] as const
  return (
    <Panel title={texts.changeMembers} end={texts.runOn}>
      <DataTable caption={texts.changeMembers}>
        {rows.map(([label, command]) => (
          <tr key={command}>
            <td>{label}</td>
            <td>
              <Copyable text={command} isShown />
            </td>
          </tr>
        ))}
      </DataTable>
    </Panel>
  )
}
