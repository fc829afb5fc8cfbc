// Decides whether the DNS answer for one of a service's names is an outage. The response code
// cannot tell: a name without a healthy instance gets NOERROR with no records, and so does an A
// query for a healthy IPv6 service. The cases, in the order in which they are tested:
//
// 1. The answer has records, but no instance is healthy, so fail-open returns the unhealthy ones.
// 2. The answer has records other than CNAMEs. An alias returns its CNAME even if the target is
//    down, so a CNAME alone proves nothing.
// 3. The service is new, and no instance has passed a check yet.
// 4. The service is stopped, as when all instances are drained.
// 5. The name is down or has no healthy instance. The second test is for the name of a cluster,
//    which has no status of its own.
// 6. Otherwise, the name works. If the answer is empty, it only lacks records of the queried type.
import type { DnsExplainResponse } from '../../../api/dns.ts'
import { StatusBadge } from '../../components/state.tsx'
import { defineTexts } from '../../i18n.ts'

const answerTexts = defineTexts(
  {
    failOpen: 'Down: clients get unhealthy instances',
    starting: 'No instance has passed its first check: clients get no address',
    stopped: 'Stopped: clients get no address',
    down: 'Down: clients get no address',
    noRecords: (type: string) => `No ${type} records`,
    withCode: (text: string, rcode: string) => `${text} (${rcode})`,
  },
  {
    failOpen: '不可用：客户端解析到不健康的实例',
    starting: '没有实例通过首次检查：客户端解析不到地址',
    stopped: '已停止：客户端解析不到地址',
    down: '不可用：客户端解析不到地址',
    noRecords: (type) => `没有 ${type} 记录`,
    withCode: (text, rcode) => `${text}（${rcode}）`,
  },
)

type AnswerState = 'served' | 'failOpen' | 'starting' | 'stopped' | 'down' | 'noRecords'

const ICONS = { failOpen: 'bad', starting: 'warn', stopped: 'off', down: 'bad' } as const

export function answerStateOf({ answer, status, decided }: DnsExplainResponse): AnswerState {
  const lacksHealthy = decided?.healthy === 0
  if (answer.length > 0 && lacksHealthy && decided.isProtected) return 'failOpen'
  if (answer.some(({ type }) => type !== 'CNAME')) return 'served'
  if (status?.reasons[0] === 'starting') return 'starting'
  if (status?.status === 'stopped') return 'stopped'
  if (status?.status === 'down' || lacksHealthy) return 'down'
  return answer.length > 0 ? 'served' : 'noRecords'
}

/** Says what clients get for a name. Shows nothing if they get healthy instances. */
export function AnswerStatus({ explanation }: { explanation: DnsExplainResponse }) {
  const texts = answerTexts()
  const { rcode, type } = explanation
  const state = answerStateOf(explanation)
  if (state === 'served') return null
  const summary = state === 'noRecords' ? texts.noRecords(type) : texts[state]
  // NOERROR would read as a success, so only an error code is shown.
  const text = rcode === 'NOERROR' ? summary : texts.withCode(summary, rcode)
  if (state === 'noRecords') return <span class="faint">{text}</span>
  const icon = ICONS[state]
  return <StatusBadge icon={icon} variant={`${icon} answer-status`} text={text} />
}
