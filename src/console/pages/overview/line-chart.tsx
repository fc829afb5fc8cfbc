import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { SeriesResponse } from '../../../api/overview.ts'
import { clockTime, number } from '../../i18n.ts'
import { overviewTexts } from './texts.ts'

const HEIGHT = 220
/** Top margin of the chart in px, for the highest label. */
const TOP = 20
const BOTTOM = 22
const TIME_TICKS = 5
/** The number of rows in the chart's table for screen readers. */
const TABLE_ROWS = 12

/**
 * A line chart of DNS responses per second, starting at zero. Gaps are times when the server was
 * down.
 */
export function LineChart({ series }: { series: SeriesResponse }) {
  const texts = overviewTexts()
  const box = useRef<HTMLDivElement>(null)
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry?.contentRect.width ?? 0))
    if (box.current !== null) observer.observe(box.current)
    return () => observer.disconnect()
  }, [])
  const { answers, stepSeconds } = series
  const samples = answers.filter((value) => value !== null)
  const peak = Math.max(0, ...samples)
  const step = stepOf(peak)
  const top = Math.max(step, Math.ceil(peak / step) * step)
  const x = (i: number): number => (i / Math.max(1, answers.length - 1)) * width
  const y = (value: number): number => heightOf(value / top)
  const from = Date.parse(series.from)
  const timeAt = (fraction: number): string =>
    clockTime(new Date(from + fraction * (answers.length - 1) * stepSeconds * 1_000).toISOString())
  const label = texts.chartLabel(Math.min(peak, ...samples), peak, answers.at(-1) ?? 0)
  return (
    <div class="chart" ref={box}>
      <svg width={width} height={HEIGHT} role="img" aria-label={label}>
        <GridLines step={step} top={top} width={width} />
        {runsOf(answers).map(({ start, values }) => {
          const points = values.map(
            (value, i) => `${x(start + i).toFixed(1)} ${y(value).toFixed(1)}`,
          )
          const line = `M${points.join('L')}`
          const end = x(start + values.length - 1)
          return (
            <g key={start} stroke-linejoin="round">
              <path
                d={`${line}L${end} ${y(0)}L${x(start)} ${y(0)}Z`}
                fill="var(--accent)"
                opacity={0.09}
              />
              <path d={line} fill="none" stroke="var(--accent)" stroke-width={1.6} />
            </g>
          )
        })}
        <AxisLabels step={step} top={top} />
        {Array.from({ length: TIME_TICKS }, (_, i) => i / (TIME_TICKS - 1)).map((fraction) => (
          <text key={fraction} x={fraction * width} y={HEIGHT - 5} text-anchor={anchorAt(fraction)}>
            {timeAt(fraction)}
          </text>
        ))}
      </svg>
      <AccessibleTable answers={answers} timeAt={timeAt} />
    </div>
  )
}

/**
 * Returns the y coordinate for a value given as a fraction of the y-axis range, from 0 (bottom) to
 * 1 (top).
 */
function heightOf(fraction: number): number {
  return TOP + (1 - fraction) * (HEIGHT - TOP - BOTTOM)
}

interface Scale {
  readonly step: number
  readonly top: number
}

function valuesOf({ step, top }: Scale): readonly number[] {
  return Array.from({ length: Math.round(top / step) + 1 }, (_, i) => i * step)
}

function GridLines({ step, top, width }: Scale & { readonly width: number }) {
  return (
    <>
      {valuesOf({ step, top }).map((value) => (
        <path key={value} d={`M0 ${heightOf(value / top)}H${width}`} stroke="var(--line)" />
      ))}
    </>
  )
}

/** The y-axis labels, drawn after the line so that it does not cover them. */
function AxisLabels({ step, top }: Scale) {
  return (
    <>
      {valuesOf({ step, top })
        .slice(1)
        .map((value) => (
          <text key={value} x={0} y={heightOf(value / top) - 5}>
            {number(value, 1)}
          </text>
        ))}
    </>
  )
}

/** The chart's data as a hidden table for screen readers. */
function AccessibleTable({
  answers,
  timeAt,
}: {
  answers: SeriesResponse['answers']
  timeAt: (fraction: number) => string
}) {
  const texts = overviewTexts()
  return (
    <table class="hidden">
      <caption>{texts.perSecond}</caption>
      <thead>
        <tr>
          <th>{texts.time}</th>
          <th>{texts.queryRate}</th>
        </tr>
      </thead>
      <tbody>
        {Array.from({ length: TABLE_ROWS }, (_, i) => (i + 1) / TABLE_ROWS).map((fraction) => (
          <tr key={fraction}>
            <td>{timeAt(fraction)}</td>
            <td>{number(answers[Math.round(fraction * (answers.length - 1))] ?? 0)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function anchorAt(fraction: number): 'start' | 'middle' | 'end' {
  if (fraction < 0.1) return 'start'
  return fraction > 0.9 ? 'end' : 'middle'
}

/**
 * Returns the interval between the chart's horizontal grid lines, given the highest value `peak`.
 * The interval is 1, 2 or 5 times a power of ten, chosen to give two to five lines.
 */
function stepOf(peak: number): number {
  const rough = Math.max(peak, 4) / 4
  const power = 10 ** Math.floor(Math.log10(rough))
  return ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10) * power
}

interface Run {
  readonly start: number
  readonly values: readonly number[]
}

/** Splits a series into its contiguous runs between gaps. */
function runsOf(answers: SeriesResponse['answers']): readonly Run[] {
  const runs: { start: number; values: number[] }[] = []
  for (const [i, value] of answers.entries()) {
    if (value === null) continue
    if (i === 0 || answers[i - 1] === null) runs.push({ start: i, values: [] })
    runs.at(-1)?.values.push(value)
  }
  return runs
}
