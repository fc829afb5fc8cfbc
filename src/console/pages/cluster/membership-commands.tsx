import { Copyable } from '../../components/copyable.tsx'
import { Panel } from '../../components/panel.tsx'
import { DataTable } from '../../components/table.tsx'
import { clusterTexts } from './texts.ts'

/**
 * Lists the CLI commands that add or remove members and replace the CA. The console cannot run
 * these operations, because they need the keys in a member's data directory.
 */
export function MembershipCommands() {
  const texts = clusterTexts()
  const rows = [
    [texts.add, 'cairn cluster token NAME'],
    [texts.remove, 'cairn cluster remove NAME'],
    [texts.replaceCa, 'cairn cluster replace-ca'],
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
