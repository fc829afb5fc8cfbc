import type { ServiceResponse } from '../../../api/services.ts'
import { Icon } from '../../components/icon.tsx'
import { defineTexts, number } from '../../i18n.ts'

const noteTexts = defineTexts(
  {
    atThreshold: (threshold: string) => `The protect threshold of ${threshold} is reached.`,
    thresholdDetail: 'So few instances are healthy that DNS returns the unhealthy ones too.',
    noneHealthy: 'No instance is healthy.',
    noneRouted: 'The routing selects no healthy instance.',
    fallback: 'DNS returns the unhealthy instances as a fallback.',
  },
  {
    atThreshold: (threshold) => `已触发保护阈值 ${threshold}。`,
    thresholdDetail: '健康实例过少，DNS 也会返回不健康的实例。',
    noneHealthy: '没有健康实例。',
    noneRouted: '路由没有选中任何健康实例。',
    fallback: 'DNS 兜底返回不健康实例。',
  },
)

/** Says why DNS returns unhealthy instances, if it does. */
export function UnhealthyAnswersNote({ service }: { service: ServiceResponse }) {
  const { isFailOpen, isAtThreshold, protectThreshold, well, unhealthy } = service
  if (!isFailOpen || unhealthy === 0) return null
  const texts = noteTexts()
  const [cause, effect] = isAtThreshold
    ? [texts.atThreshold(number(protectThreshold, 4)), texts.thresholdDetail]
    : [well === 0 ? texts.noneHealthy : texts.noneRouted, texts.fallback]
  return (
    <p class="note bad">
      <Icon name="bad" />
      <span>
        <b>{cause}</b> {effect}
      </span>
    </p>
  )
}
