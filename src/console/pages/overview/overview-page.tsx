import { useState } from 'preact/hooks'
import type { ChangesResponse } from '../../../api/history.ts'
import type { OverviewResponse } from '../../../api/overview.ts'
import { isClustered, me, namespace as selected, namespaceName } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { linkTo, namespaceId } from '../../shell/router.ts'
import { Button } from '../../components/button.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { feedTexts } from '../../components/feed-texts.ts'
import { Icon } from '../../components/icon.tsx'
import { NamespaceTag } from '../../components/namespace-tag.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { shortTime } from '../../components/time.tsx'
import { DnsAnswersPanel } from './answers-panel.tsx'
import { TopNamesPanel } from './top-names.tsx'
import { useBridges, useWebhooks } from '../integrations/status.ts'
import { CanariesPanel } from './canaries-panel.tsx'
import { ConnectPanel } from './connect-panel.tsx'
import { describeServiceStates, headlineOf } from './headline.ts'
import {
  clusterProblems,
  countProblems,
  integrationProblems,
  totalOf,
  type Problem,
  type ProblemCounts,
} from './problems.ts'
import { MembersPanel, useCluster } from './members-panel.tsx'
import { overviewTexts } from './texts.ts'
import { fillText } from '../../components/fill-text.ts'

const POLL_MS = 10_000
const CHANGES_MAX = 100
const RECENT_CHANGES = 10
/** The number of problems listed before the user expands the list. */
const PROBLEMS_MAX = 8

/**
 * The start page, with the status and the problems of all namespaces. Only the recent changes are
 * limited to the selected namespace.
 */
export function OverviewPage() {
  const query = useQuery<OverviewResponse>('cairn/v1/overview', { limit: 500 }, () => true)
  // Poll, because events cover only one namespace and neither disks nor zones.
  usePolling(query.refetch, POLL_MS)
  const changes = useQuery<ChangesResponse>(
    'cairn/v1/changes',
    { namespaceId: namespaceId.value, limit: CHANGES_MAX },
    () => true,
  )
  const cluster = useCluster()
  const derived = [
    ...clusterProblems(cluster?.value?.health.problems ?? []),
    ...integrationProblems(useBridges().value ?? [], useWebhooks().value?.webhooks ?? []),
  ]
  const list = changes.value?.changes ?? []
  return (
    <QueryResult query={query}>
      {(overview) => {
        // Every page already has a banner for disabled authentication.
        const problems = [...overview.needs, ...derived]
          .filter(({ code }) => code !== 'open')
          .toSorted((a, b) => Number(a.level === 'warn') - Number(b.level === 'warn'))
        const counts = { ...overview.counts, ...countProblems(derived), open: 0 }
        const isEmpty = overview.services === 0
        return (
          <>
            <StatusHeader overview={overview} problems={problems} counts={counts} />
            <div class="columns with-side">
              <div class="stack">
                {problems.length > 0 && <ProblemList problems={problems} total={totalOf(counts)} />}
                <CanariesPanel canaries={overview.canaries} />
                {isEmpty && <ConnectPanel />}
                <DnsAnswersPanel changes={list} isHiddenIfIdle={isEmpty} />
              </div>
              <div class="stack">
                <Panel
                  title={feedTexts().recentIn(namespaceName.value)}
                  link={[feedTexts().all, linkTo(['changes'])]}
                >
                  <QueryResult query={changes}>
                    {() => (
                      <ChangeFeed
                        changes={list}
                        isNamed
                        max={RECENT_CHANGES}
                        isCut={list.length === CHANGES_MAX}
                      />
                    )}
                  </QueryResult>
                </Panel>
                {cluster !== undefined && <MembersPanel query={cluster} />}
                <TopNamesPanel />
              </div>
            </div>
          </>
        )
      }}
    </QueryResult>
  )
}

function StatusHeader({
  overview,
  problems,
  counts,
}: {
  overview: OverviewResponse
  problems: readonly Problem[]
  counts: ProblemCounts
}) {
  const texts = overviewTexts()
  const [worst] = problems
  if (overview.services === 0 && worst === undefined) {
    return (
      <div class="mood">
        <span class="badge good">
          <Icon name="boxes" size={22} />
        </span>
        <div>
          <h1>{texts.none}</h1>
          <p>{texts.noneHint}</p>
        </div>
      </div>
    )
  }
  const variant = worst === undefined ? 'good' : worst.level
  return (
    <div class="mood">
      <span class={`badge ${variant}`}>
        <Icon name={variant === 'good' ? 'well' : variant} size={22} />
      </span>
      <div>
        <h1>{headlineOf(problems, counts)}</h1>
        <p>
          {describeTotals(overview)} {describeServiceStates(overview)}
          {areAllUp(counts) && ` ${texts.allUp(me.value?.members ?? 0)}`}
        </p>
      </div>
    </div>
  )
}

/** Returns the totals, and the menu's count of the selected namespace if that is not all. */
function describeTotals({ services, instances, namespaces }: OverviewResponse): string {
  const texts = overviewTexts()
  if (!hasServicesElsewhere()) return texts.counts(services, instances)
  const inSelected = texts.ofSelected(selected.value?.services ?? 0, namespaceName.value)
  return texts.countsAcross(services, instances, namespaces) + inSelected
}

function hasServicesElsewhere(): boolean {
  const all = me.value?.namespaces ?? []
  return all.some((entry) => entry !== selected.value && entry.services > 0)
}

/**
 * Returns true if all cluster members are known to be up. Always false for non-administrators,
 * because the server does not report member problems to them.
 */
function areAllUp(counts: ProblemCounts): boolean {
  const hasUnreachable = counts.member_silent !== undefined || counts.no_majority !== undefined
  return isClustered.value && me.value?.isAdmin === true && !hasUnreachable
}

function ProblemList({ problems, total }: { problems: readonly Problem[]; total: number }) {
  const texts = overviewTexts()
  const [isExpanded, setExpanded] = useState(false)
  const visible = isExpanded ? problems : problems.slice(0, PROBLEMS_MAX)
  return (
    <section class="panel" aria-live="polite">
      <header>
        <h2>{texts.needsAttention}</h2>
        <span class="end">{texts.bySeverity(total)}</span>
      </header>
      <ul class="todo">
        {visible.map((problem) => (
          <ProblemItem
            key={`${problem.code}/${problem.namespace}/${problem.group}/${problem.name}`}
            problem={problem}
          />
        ))}
      </ul>
      {visible.length < problems.length && (
        <p class="foot">
          <Button variant="small" text={texts.seeAll} onClick={() => setExpanded(true)} />
        </p>
      )}
      {isExpanded && problems.length < total && (
        <p class="foot">{texts.firstOnly(problems.length)}</p>
      )}
    </section>
  )
}

function ProblemItem({ problem }: { problem: Problem }) {
  const texts = overviewTexts()
  const { code, level, namespace, since } = problem
  const name = problem.member ?? problem.name
  const { summary, detail } = texts.problems[code]
  const isEmpty = code === 'no_instance'
  const link = detailsLinkOf(problem)
  return (
    <li>
      <span class={level}>
        <Icon name={level} />
      </span>
      <div>
        {fillText(summary(problem), {
          name: <b>{link === undefined ? name : <a href={link}>{name}</a>}</b>,
        })}{' '}
        {namespace !== null && <NamespaceTag id={namespace} />}
      </div>
      <p>
        {since !== null && !isEmpty && texts.since(shortTime(since, true))} {detail(problem)}
      </p>
      {link !== undefined && (
        <a class="button small" href={link}>
          {texts.details}
          <span class="hidden">: {name}</span>
        </a>
      )}
    </li>
  )
}

/** Returns the link to the page that explains a problem, or undefined if there is no such page. */
function detailsLinkOf({ code, namespace, group, name }: Problem): string | undefined {
  if (/^(?:bridge|webhook)_/.test(code)) return linkTo(['integrations'])
  if (/^(?:member_silent|no_majority|cluster_problem)$/.test(code)) {
    return me.value?.isAdmin !== true ? undefined : linkTo(['cluster'])
  }
  if (code === 'broken_zone') return linkTo(['dns'])
  if (namespace === null || group === null || name === null) return undefined
  return linkTo(['services', group, name], { namespace })
}
