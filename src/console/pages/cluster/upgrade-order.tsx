import type { ClusterResponse } from '../../../api/cluster.ts'
import { Copyable } from '../../components/copyable.tsx'
import { Panel } from '../../components/panel.tsx'
import { DataTable } from '../../components/table.tsx'
import { memberLabel, restartOrder } from './members.ts'
import { clusterTexts } from './texts.ts'

const RESTART = 'systemctl restart cairn && cairn cluster status --wait'

/** Shows the order in which to restart members without interrupting the cluster. */
export function UpgradeOrder({ members }: ClusterResponse) {
  const texts = clusterTexts()
  const order = restartOrder(members.filter(({ server }) => server !== null))
  const isEveryServerUp = order.every(({ server }) => server === 'UP')
  const isSafe = order[0]?.mayStop === true && isEveryServerUp
  const isPair = members.length === 2 && isEveryServerUp
  return (
    <Panel title={texts.update} end={texts.oneByOne}>
      {isSafe ? (
        <DataTable caption={texts.update}>
          {order.map((member, i) => {
            const previous = order[i - 1]
            return (
              <tr key={memberLabel(member)}>
                <td>
                  <b>{i + 1}</b>
                </td>
                <td>{texts.member(memberLabel(member))}</td>
                <td class="quiet">
                  {previous === undefined ? texts.safeNow : texts.after(memberLabel(previous))}
                </td>
                <td class="num">
                  <Copyable
                    label={texts.copyCommand}
                    text={`ssh root@${member.address} '${RESTART}'`}
                    isShown
                  />
                </td>
              </tr>
            )
          })}
        </DataTable>
      ) : (
        <p class="inset quiet">{isPair ? texts.tooFew : texts.notNow}</p>
      )}
    </Panel>
  )
}
