import type { FailureJson, FailureReason } from '../../api/services.ts'
import { defineTexts, number } from '../i18n.ts'
import { describeCheckError } from './check-error-texts.ts'

const reasonTexts = defineTexts<Readonly<Record<FailureReason, string>>>(
  {
    silent: 'heartbeats have stopped',
    failed_check: 'the health check fails',
    pending: 'no check result yet',
    told_unhealthy: 'marked unhealthy by its client or an operator',
  },
  {
    silent: '心跳已停止',
    failed_check: '健康检查失败',
    pending: '还没有检查结果',
    told_unhealthy: '被客户端或运维人员标记为不健康',
  },
)

export const failureTexts = defineTexts(
  {
    withCause: (subject: string, cause: string) => `${subject}: ${cause}`,
    more: (count: number) => `and ${number(count)} more`,
    unhealthy: (cause: string) => `Unhealthy: ${cause}`,
  },
  {
    withCause: (subject, cause) => `${subject}：${cause}`,
    more: (count) => `另有 ${number(count)} 个`,
    unhealthy: (cause) => `不健康：${cause}`,
  },
)

/** Says why an instance is unhealthy, such as `connection refused`. */
export function describeCause({ reason, error, waitedMs }: FailureJson): string {
  return error === undefined ? reasonTexts()[reason] : describeCheckError(error, waitedMs)
}
