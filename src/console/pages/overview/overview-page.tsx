import { useState } from 'preact/hooks'
import type { FailingInstanceJson, OverviewResponse } from '../../../api/overview.ts'
import type { ClusterProblemJson } from '../../../api/cluster.ts'
import { formatAddress, isSameHost } from '../../../kernel/address.ts'
import { Copyable } from '../../components/copyable.tsx'
import { problemTexts } from '../cluster/problem-texts.ts'
import { servicesTexts } from '../service-list/texts.ts'
import { me, namespace as selected, namespaceName } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { linkTo, namespaceId } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { describeCause, failureTexts } from '../../components/failure-texts.ts'
import { feedTexts } from '../../components/feed-texts.ts'
import { Icon } from '../../components/icon.tsx'
import { NamespaceTag } from '../../components/namespace-tag.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { shortTime } from '../../components/time.tsx'
import { DnsAnswersPanel } from './answers-panel.tsx'
import { TopNamesPanel } from './top-names.tsx'
import { CanariesPanel } from './canaries-panel.tsx'
import { ConnectPanel } from './connect-panel.tsx'
import { countByStatus, headlineOf } from './headline.ts'
import { MembersPanel, useCluster } from './members-panel.tsx'
import { problemLinkOf } from './problem-link.ts'
import { isServiceProblem, overviewTexts, type ServiceProblem } from './texts.ts'
import { fillText } from '../../components/fill-text.ts'

const POLL_MS = 10_000
const CHANGES_MAX = 100
const RECENT_CHANGES = 10
/** The number of problems listed before the user expands the list. */
const PROBLEMS_MAX = 8
const HOST_FAILURES_MAX = 5

/**
 * The start page, with the status and the problems of all namespaces. Only the recent changes are
 * limited to the selected namespace.
 */
export function OverviewPage() {
  const query = useQuery('GET /overview', { limit: 500 }, () => true)
  // Poll, because events cover only one namespace and neither disks nor zones.
  usePolling(query.refetch, POLL_MS)
  const changes = useQuery(
    'GET /changes',
    { namespaceId: namespaceId.value, limit: CHANGES_MAX },
    () => true,
  )
  const cluster = useCluster()
  const list = changes.value?.changes ?? []
  return (
    <QueryResult query={query}>
      {(overview) => {
        const isEmpty = overview.services === 0
        return (
          <>
            <StatusHeader overview={overview} />
            <div class="columns with-side">
              <div class="stack">
                <ProblemList overview={overview} />
                <CanariesPanel canaries={overview.canaries} />
                {isEmpty && <ConnectPanel />}
                <DnsAnswersPanel isHiddenIfIdle={isEmpty} />
                <TopNamesPanel />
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
              </div>
            </div>
          </>
        )
      }}
    </QueryResult>
  )
}

function StatusHeader({ overview }: { overview: OverviewResponse }) {
  const texts = overviewTexts()
  const [headline, variant] = headlineOf(overview)
  if (overview.services === 0 && variant === 'good') {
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
  const { services, removed, instances } = overview
  const summary = servicesTexts().summary(services + removed, instances, countByStatus(overview))
  return (
    <div class="mood">
      <span class={`badge ${variant}`}>
        <Icon name={variant === 'good' ? 'well' : variant} size={22} />
      </span>
      <div>
        <h1>{headline}</h1>
        <p>{hasServicesElsewhere() ? texts.inAllNamespaces(summary) : summary}</p>
      </div>
    </div>
  )
}

function hasServicesElsewhere(): boolean {
  const all = me.value?.namespaces ?? []
  return all.some((entry) => entry !== selected.value && entry.services > 0)
}

/** Lists the server's problems, which are often the cause, and then the troubled services. */
function ProblemList({ overview }: { overview: OverviewResponse }) {
  const texts = overviewTexts()
  const [isExpanded, setExpanded] = useState(false)
  const problems = overview.needs.filter(isServiceProblem)
  if (problems.length + overview.problems.length === 0) return null
  const total = Object.values(countByStatus(overview)).reduce((sum, count) => sum + count)
  const visible = isExpanded ? problems : problems.slice(0, PROBLEMS_MAX)
  return (
    <section class="panel" aria-live="polite">
      <header>
        <h2>{texts.needsAttention}</h2>
      </header>
      <ul class="todo">
        {overview.problems.map((problem) => (
          <ProblemItem
            key={problem.message + problem.command}
            problem={problem}
            failures={listHostFailures(problem, problems)}
          />
        ))}
        {visible.map((problem) => (
          <ServiceItem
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

interface ProblemProps {
  readonly problem: ClusterProblemJson
  /** The failures behind the problem. They replace the command that would show them. */
  readonly failures: readonly string[]
}

function ProblemItem({ problem, failures }: ProblemProps) {
  const { path, query, subject } = problemLinkOf(problem)
  const [message, effect, advice] = problemTexts().describe(problem)
  const level = problem.severity === 'error' ? 'bad' : 'warn'
  return (
    <li>
      <span class={level}>
        <Icon name={level} />
      </span>
      <div>
        <b>{message}</b>
      </div>
      <p>
        {effect}{' '}
        {failures.length > 0 ? (
          <FailureList lines={failures.slice(0, HOST_FAILURES_MAX)} total={failures.length} />
        ) : (
          <>
            {advice} <Copyable text={problem.command} isShown />
          </>
        )}
      </p>
      <a class="button small" href={linkTo(path, query)}>
        {overviewTexts().details}
        <span class="hidden">: {subject}</span>
      </a>
    </li>
  )
}

function ServiceItem({ problem }: { problem: ServiceProblem }) {
  const texts = overviewTexts()
  const { code, level, namespace, group, name, since, count, failing = [] } = problem
  const { summary, detail } = texts.problems[code]
  const isEmpty = code === 'no_instance'
  const link = linkTo(['services', group ?? '', name ?? ''], { namespace: namespace ?? '' })
  return (
    <li>
      <span class={level}>
        <Icon name={level} />
      </span>
      <div>
        {fillText(summary(problem), {
          name: (
            <b>
              <a href={link}>{name}</a>
            </b>
          ),
        })}{' '}
        {namespace !== null && <NamespaceTag id={namespace} />}
      </div>
      <p>
        {since !== null && !isEmpty && texts.since(shortTime(since, true))} {detail(problem)}
        <FailureList lines={failing.map((instance) => describeFailing(instance))} total={count} />
      </p>
      <a class="button small" href={link}>
        {texts.details}
        <span class="hidden">: {name}</span>
      </a>
    </li>
  )
}

/** Lists unhealthy instances with their causes. `total` also counts those that are not listed. */
function FailureList({ lines, total }: { lines: readonly string[]; total: number }) {
  return (
    <>
      {lines.map((line) => (
        <span key={line} class="failure">
          {line}
        </span>
      ))}
      {lines.length > 0 && total > lines.length && (
        <span class="failure">{failureTexts().more(total - lines.length)}</span>
      )}
    </>
  )
}

function describeFailing(instance: FailingInstanceJson, prefix = ''): string {
  const address = formatAddress(instance.ip, instance.port)
  return failureTexts().withCause(prefix + address, describeCause(instance))
}

/** Describes the unhealthy instances of a host that is down, as far as the services list them. */
function listHostFailures(
  { code, subjects }: ClusterProblemJson,
  services: readonly ServiceProblem[],
): readonly string[] {
  if (code !== 'host_down') return []
  return services.flatMap(({ name, failing = [] }) =>
    failing
      .filter(({ ip }) => isSameHost(ip, subjects[0] ?? ''))
      .map((instance) => describeFailing(instance, `${name} `)),
  )
}
