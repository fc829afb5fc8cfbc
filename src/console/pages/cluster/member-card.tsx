import type { ComponentChildren } from 'preact'
import type { ClusterProblemJson, MemberJson } from '../../../api/cluster.ts'
import { StatusBadge } from '../../components/state.tsx'
import { Day, Time } from '../../components/time.tsx'
import { MemberStatusBadge } from './member-state.tsx'
import { memberLabel } from './members.ts'
import { number } from '../../i18n.ts'
import { formatByteSize } from './format-bytes.ts'
import { clusterTexts } from './texts.ts'

interface CardProps {
  readonly member: MemberJson
  readonly problems: readonly ClusterProblemJson[]
}

export function ClusterMemberCard({ member, problems }: CardProps) {
  const texts = clusterTexts()
  const { server, version, role, etcd } = member
  const tag = role === null || role === 'unreachable' ? undefined : texts.roles[role]
  return (
    <article class="panel member" aria-label={texts.member(memberLabel(member))}>
      <header>
        <h2>{texts.member(memberLabel(member))}</h2>
        {tag !== undefined && <span class={`tag ${role === 'leader' ? 'good' : ''}`}>{tag}</span>}
        <span class="end">
          <MemberStatusBadge member={member} />
        </span>
      </header>
      <MemberDetails member={member} problems={problems} />
      <footer>
        {[server === null ? texts.witness : version && `Cairn ${version}`, etcd && `etcd ${etcd}`]
          .filter(Boolean)
          .join(', ')}
      </footer>
    </article>
  )
}

function MemberDetails({ member, problems }: CardProps) {
  const texts = clusterTexts()
  const { address, services, instances, answersPerSecond, lag } = member
  const { diskBytes, freeBytes, certificateEndsAt: endsAt, startedAt } = member
  const hasProblem = (prefix: string): boolean =>
    problems.some(({ code, members }) => code.startsWith(prefix) && members.includes(member.name))
  return (
    <dl>
      {address !== '' && <Detail name={texts.address} value={address} variant="mono" />}
      {answersPerSecond !== null && (
        <Detail
          name={texts.queryRate}
          value={number(answersPerSecond, answersPerSecond < 10 ? 1 : 0)}
        />
      )}
      {services !== null && instances !== null && (
        <Detail name={texts.responsibleFor} value={texts.owned(services, instances)} />
      )}
      {lag !== null && <Detail name={texts.lag} value={texts.changes(lag)} />}
      {diskBytes !== null && <Detail name={texts.data} value={formatByteSize(diskBytes)} />}
      {freeBytes !== null && (
        <Detail
          name={texts.free}
          value={formatByteSize(freeBytes)}
          isWarning={hasProblem('disk_')}
        />
      )}
      {endsAt !== null && (
        <Detail
          name={texts.certificate}
          value={<Day at={endsAt} />}
          isWarning={hasProblem('certificate_')}
        />
      )}
      {startedAt !== null && (
        <Detail name={texts.runningSince} value={<Time at={startedAt} withClock />} />
      )}
    </dl>
  )
}

interface DetailProps {
  readonly name: string
  readonly value: ComponentChildren
  readonly variant?: string
  readonly isWarning?: boolean
}

function Detail({ name, value, variant, isWarning = false }: DetailProps) {
  return (
    <>
      <dt>{name}</dt>
      <dd class={variant}>{isWarning ? <StatusBadge icon="warn" text={value} /> : value}</dd>
    </>
  )
}
