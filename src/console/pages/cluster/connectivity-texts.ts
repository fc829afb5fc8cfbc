import { defineTexts, number } from '../../i18n.ts'

const SECOND_MS = 1_000
const MINUTE_MS = 60 * SECOND_MS
const HOUR_MS = 60 * MINUTE_MS

interface Units {
  readonly seconds: string
  readonly minutes: string
  readonly hours: string
}

/** Formats a duration in the largest unit that fits, such as `0.4 s`, `3 min` or `2 h`. */
function formatElapsed(ms: number, { seconds, minutes, hours }: Units): string {
  if (ms < MINUTE_MS) return `${number(ms / SECOND_MS, ms < 10 * SECOND_MS ? 1 : 0)} ${seconds}`
  if (ms < HOUR_MS) return `${number(Math.floor(ms / MINUTE_MS))} ${minutes}`
  return `${number(Math.floor(ms / HOUR_MS))} ${hours}`
}

const ENGLISH = { seconds: 's', minutes: 'min', hours: 'h' }
const CHINESE = { seconds: '秒', minutes: '分钟', hours: '小时' }

export const connectivityTexts = defineTexts(
  {
    title: 'Connectivity between members',
    member: 'Member',
    last: 'Last contact',
    ago: (ms: number) => `${formatElapsed(ms, ENGLISH)} ago`,
    noContact: (ms: number) => `no contact for ${formatElapsed(ms, ENGLISH)}`,
    unknown: 'not reported',
  },
  {
    title: '节点连通性',
    member: '节点',
    last: '最近通信',
    ago: (ms) => `${formatElapsed(ms, CHINESE)}前`,
    noContact: (ms) => `已 ${formatElapsed(ms, CHINESE)}无通信`,
    unknown: '未上报',
  },
)
