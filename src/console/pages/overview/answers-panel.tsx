import type { SeriesResponse } from '../../../api/overview.ts'
import { isClustered } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Panel } from '../../components/panel.tsx'
import { NeededPermission, QueryResult } from '../../components/query-result.tsx'
import { clockTime, number } from '../../i18n.ts'
import { LineChart } from './line-chart.tsx'
import { UnreachableMembers } from './unreachable-members.tsx'
import { overviewTexts } from './texts.ts'

/** The resolution of the server's time series. */
const STEP_MS = 10_000
/**
 * The minimum number of 10-second data points that the chart shows, even if the server has just
 * started.
 */
const STEPS_MIN = 60

/** Charts the DNS responses per second of all cluster members over the last hour. */
export function DnsAnswersPanel({
  isHiddenIfIdle,
}: {
  /** Hides the panel until a query has arrived. */
  isHiddenIfIdle: boolean
}) {
  const texts = overviewTexts()
  const query = useQuery('GET /series', { minutes: 60 }, STEP_MS)
  const { value } = query
  if (isHiddenIfIdle && (value?.total.answers ?? 0) === 0) return null
  return (
    <Panel
      title={texts.perSecond}
      end={value && texts.ofTime(minutesOf(sinceStart(value)), isClustered.value)}
    >
      <NeededPermission.Provider value="metrics">
        <QueryResult query={query}>
          {(full) => {
            const series = sinceStart(full)
            return (
              <>
                <LineChart series={series} />
                <Stats {...series} />
                {series.completeFrom !== undefined && (
                  <p class="foot quiet">{texts.partialUntil(clockTime(series.completeFrom))}</p>
                )}
                <UnreachableMembers members={series.silentMembers} />
              </>
            )
          }}
        </QueryResult>
      </NeededPermission.Provider>
    </Panel>
  )
}

/**
 * Returns the time series without its leading empty steps, which predate the server's start. At
 * least `STEPS_MIN` steps are kept.
 */
function sinceStart(series: SeriesResponse): SeriesResponse {
  const { answers, stepSeconds } = series
  const first = answers.findIndex((value) => value !== null)
  const from = Math.min(first === -1 ? 0 : first, Math.max(0, answers.length - STEPS_MIN))
  const start = Date.parse(series.from) + from * stepSeconds * 1_000
  return { ...series, from: new Date(start).toISOString(), answers: answers.slice(from) }
}

function minutesOf({ answers, stepSeconds }: SeriesResponse): number {
  return Math.round((answers.length * stepSeconds) / 60)
}

function Stats(series: SeriesResponse) {
  const texts = overviewTexts()
  const { answers, total } = series
  const time = texts.inTime(minutesOf(series))
  const now = answers.at(-1) ?? 0
  const peak = answers.reduce<number>((max, value) => Math.max(max, value ?? 0), 0)
  return (
    <dl class="facts">
      <Stat name={texts.queryRate} value={number(now, now < 10 ? 1 : 0)} more={texts.peak(peak)} />
      <DurationStat
        name={texts.responseTime}
        ms={total.tookMs}
        more={texts.p99}
        none={texts.noQueries(time)}
      />
      <Stat name={texts.failed} value={number(total.failed)} more={time} />
      <DurationStat
        name={texts.delay}
        ms={total.delayMs}
        more={texts.p99}
        none={texts.noChanges(time)}
      />
    </dl>
  )
}

interface StatProps {
  readonly name: string
  readonly value: string
  readonly unit?: string
  readonly more: string
}

function Stat({ name, value, unit, more }: StatProps) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        {value} {unit !== undefined && <small>{unit}</small>}
      </dd>
      <dd>{more}</dd>
    </div>
  )
}

interface DurationProps extends Pick<StatProps, 'name' | 'more'> {
  readonly ms: number | null
  /** The text shown when there is no measurement. */
  readonly none: string
}

function DurationStat({ name, ms, more, none }: DurationProps) {
  if (ms === null) return <Stat name={name} value="–" more={none} />
  const [value, unit] = scaleDuration(ms)
  return <Stat {...{ name, more, unit }} value={number(value, value < 10 ? 1 : 0)} />
}

/** Scales a duration to a readable unit, such as `31 µs`, `0.9 ms` or `2 s`. */
function scaleDuration(ms: number): readonly [value: number, unit: string] {
  if (ms < 0.1) return [ms * 1_000, 'µs']
  return ms < 1_000 ? [ms, 'ms'] : [ms / 1_000, 's']
}
