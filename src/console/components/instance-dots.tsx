import type { ServiceSummaryJson, InstanceStateCode } from '../../api/services.ts'
import { number } from '../i18n.ts'
import { stateTexts } from './state.tsx'

/** Above this number of instances, a segmented bar replaces the dots. */
const DOTS_MAX = 30
/** Above this number of instances, the dots are drawn narrow. */
const WIDE_MAX = 14
/** The width of the segmented bar. `SEGMENT_PX_MIN` is the minimum width of a segment. */
const BAR_PX = 124
const SEGMENT_PX_MIN = 5

/**
 * Draws one dot per instance of a service, or a proportional bar if there are many. Health states
 * differ in shape and label as well as colour.
 */
export function InstanceDots(counts: Pick<ServiceSummaryJson, InstanceStateCode | 'offDrained'>) {
  const texts = stateTexts()
  const { well, unhealthy, draining, off, offDrained = 0 } = counts
  const kinds = [
    { count: well, variant: '', label: texts.well },
    { count: unhealthy, variant: 'bad', label: texts.unhealthy },
    { count: draining + offDrained, variant: 'away', label: texts.drained },
    { count: off - offDrained, variant: 'off', label: texts.off },
  ].filter(({ count }) => count > 0)
  const total = totalInstances(counts)
  const summary = kinds.map(({ count, label }) => `${number(count)} ${label}`).join(', ')
  const isBar = total > DOTS_MAX
  return (
    <span class={`stones${!isBar && total > WIDE_MAX ? ' many' : ''}`} title={summary}>
      <span class="hidden">{summary}</span>
      {isBar
        ? kinds.map(({ count, variant }) => {
            const width = Math.max(SEGMENT_PX_MIN, (count / total) * BAR_PX)
            return <i key={variant} class={`part ${variant}`} style={{ width: `${width}px` }} />
          })
        : kinds.flatMap(({ count, variant }) =>
            Array.from({ length: count }, (_, i) => <i key={`${variant}${i}`} class={variant} />),
          )}
    </span>
  )
}

/** Returns the total number of instances of a service, in all states. */
export function totalInstances({
  well,
  unhealthy,
  draining,
  off,
}: Pick<ServiceSummaryJson, InstanceStateCode>): number {
  return well + unhealthy + draining + off
}
