import type { ClusterResponse } from '../../../api/cluster.ts'
import { me } from '../../api/me.ts'
import { Copyable } from '../../components/copyable.tsx'
import { Panel } from '../../components/panel.tsx'
import { BackupPanel } from './backups.tsx'
import { ClusterMemberCard } from './member-card.tsx'
import { ProblemList } from './problems.tsx'
import { clusterTexts } from './texts.ts'

/** Shows a standalone server and the steps to turn it into a cluster. */
export function StandaloneView(cluster: ClusterResponse) {
  const texts = clusterTexts()
  const host = me.value?.server.replace(/:\d+$/, '') ?? ''
  const ownHost = /^(?:127\.|localhost|\[::1\])/.test(host) || host === '' ? '10.0.0.1' : host
  const steps = [
    [texts.install, 'apt install etcd-server'],
    [texts.init, `cairn cluster init a=${ownHost}`],
    [texts.token, 'cairn cluster token b c'],
    [texts.join, `cairn cluster join ${ownHost} --token TOKEN`],
  ] as const
  return (
    <>
      <div class="head">
        <div>
          <h1>{texts.standalone}</h1>
          <p>{texts.standaloneNote}</p>
        </div>
      </div>
      <div class="stack">
        <ProblemList {...cluster} />
        {cluster.members.map((member) => (
          <ClusterMemberCard key={member.name} member={member} problems={cluster.health.problems} />
        ))}
        <Panel title={texts.createCluster}>
          <ol class="steps">
            {steps.map(([label, command]) => (
              <li key={command}>
                <b>{label}</b>
                <Copyable text={command} isShown />
              </li>
            ))}
          </ol>
        </Panel>
        <BackupPanel />
      </div>
    </>
  )
}
