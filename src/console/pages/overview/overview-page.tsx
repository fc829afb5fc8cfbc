import { useState } from 'preact/hooks'
import type { ChangesResponse } from '../../../api/history.ts'
import type { OverviewResponse } from '../../../api/overview.ts'
import { isClustered, me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { linkTo, namespaceId } from '../../shell/router.ts'
import { Button } from '../../components/button.tsx'
import { cliCommand } from '../../components/cli-command.ts'
import { Copyable } from '../../components/copyable.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { feedTexts } from '../../components/feed-texts.ts'
import { Icon } from '../../components/icon.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { shortTime } from '../../components/time.tsx'
import { DnsAnswersPanel } from './answers-panel.tsx'
import { TopNamesPanel } from './top-names.tsx'
import { headlineOf } from './headline.ts'
import { MembersPanel } from './members-panel.tsx'
import { overviewTexts } from './texts.ts'
import { fillText } from '../../components/fill-text.ts'

type Problem = OverviewResponse['needs'][number]

const POLL_MS = 10_000
const RECENT_CHANGES = 10
/** The number of problems listed before the user expands the list. */
const PROBLEMS_MAX = 8

/** The start page, with the overall status and the problems that need attention. */
export function OverviewPage() {
  const query = useQuery<OverviewResponse>('cairn/v1/overview', { limit: 500 }, () => true)
  // Poll, because events cover only one namespace and neither disks nor zones.
  usePolling(query.refetch, POLL_MS)
  const changes = useQuery<ChangesResponse>(
    'cairn/v1/changes',
    { namespaceId: namespaceId.value, limit: 100 },
    () => true,
  )
  const list = changes.value?.changes ?? []
  return (
    <QueryResult query={query}>
      {(overview) => {
        // Every page already has a banner for disabled authentication.
        const problems = overview.needs.filter(({ code }) => code !== 'open')
        return (
          <>
            <StatusHeader overview={overview} problems={problems} />
            <div class="columns with-side">
              <div class="stack">
                {problems.length > 0 && <ProblemList problems={problems} />}
                <DnsAnswersPanel changes={list} />
              </div>
              <div class="stack">
                <Panel title={feedTexts().recent} link={[feedTexts().all, linkTo(['changes'])]}>
                  <QueryResult query={changes}>
                    {() => <ChangeFeed changes={list} isNamed max={RECENT_CHANGES} />}
                  </QueryResult>
                </Panel>
                {isClustered.value && me.value?.isAdmin === true && <MembersPanel />}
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
}: {
  overview: OverviewResponse
  problems: readonly Problem[]
}) {
  const texts = overviewTexts()
  const { services, well, instances } = overview
  const [worst] = problems
  if (services === 0 && worst === undefined) {
    return (
      <div class="mood">
        <span class="badge good">
          <Icon name="boxes" size={22} />
        </span>
        <div>
          <h1>{texts.none}</h1>
          <p>
            {texts.noneHint}{' '}
            <Copyable text={cliCommand('cairn register orders 10.0.0.7:8080')} isShown />
          </p>
        </div>
      </div>
    )
  }
  const variant = worst === undefined ? 'good' : worst.level
  const isAboutServices = problems.some(({ group }) => group !== null)
  return (
    <div class="mood">
      <span class={`badge ${variant}`}>
        <Icon name={variant === 'good' ? 'well' : variant} size={22} />
      </span>
      <div>
        <h1>{headlineOf(problems)}</h1>
        <p>
          {isAboutServices && well > 0 ? texts.others(well) : texts.counts(services, instances)}
          {areAllUp(problems) && ` ${texts.allUp(me.value?.members ?? 0)}`}
        </p>
      </div>
    </div>
  )
}

/**
 * Returns true if all cluster members are known to be up. Always false for non-administrators,
 * because the server does not report member problems to them.
 */
function areAllUp(problems: readonly Problem[]): boolean {
  const hasUnreachable = problems.some(
    ({ code }) => code === 'member_silent' || code === 'no_majority',
  )
  return isClustered.value && me.value?.isAdmin === true && !hasUnreachable
}

function ProblemList({ problems }: { problems: readonly Problem[] }) {
  const texts = overviewTexts()
  const [isExpanded, setExpanded] = useState(false)
  const visible = isExpanded ? problems : problems.slice(0, PROBLEMS_MAX)
  return (
    <section class="panel" aria-live="polite">
      <header>
        <h2>{texts.needsAttention}</h2>
        <span class="end">{texts.bySeverity(problems.length)}</span>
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
    </section>
  )
}

function ProblemItem({ problem }: { problem: Problem }) {
  const texts = overviewTexts()
  const { code, level, name, since } = problem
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
        })}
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

/** Returns a link to the details of a problem, or undefined if it does not concern a service. */
function detailsLinkOf({ code, namespace, group, name }: Problem): string | undefined {
  if (namespace === null || group === null || name === null) return undefined
  // A service without instances is deleted soon, so link to its changes instead.
  if (code === 'no_instance') return linkTo(['changes'], { namespace, search: name })
  return linkTo(['services', group, name], { namespace })
}
