import type { InvalidMetadataJson, RouteJson } from '../../api/services.ts'
import { defineTexts } from '../i18n.ts'

const routeTexts = defineTexts(
  {
    route: (steps: string) => `Route: ${steps}.`,
    noRoute: 'All instances take part.',
    invalidRoute: 'The route is invalid, so no instance is returned.',
    step: (step: string) => `The step ${step} answers.`,
    noStep: 'No healthy instance matches.',
    byRole: 'Answers by database role have TTL 0 and never include unhealthy instances.',
    split: (parts: string) => `Split: ${parts}.`,
    others: 'other instances',
    invalid: (key: string, message: string) => `Invalid metadata ${key}: ${message}`,
    suspect: (key: string, message: string) => `Warning about ${key}: ${message}`,
  },
  {
    route: (steps) => `路由：${steps}。`,
    noRoute: '所有实例都参与应答。',
    invalidRoute: '路由无效，不会返回任何实例。',
    step: (step) => `当前由步骤 ${step} 应答。`,
    noStep: '没有匹配的健康实例。',
    byRole: '按角色选择实例，因此 TTL 为 0，且不会返回不健康实例。',
    split: (parts) => `分流：${parts}。`,
    others: '其余实例',
    invalid: (key, message) => `元数据 ${key} 无效：${message}`,
    suspect: (key, message) => `元数据 ${key} 可能有误：${message}`,
  },
)

/** Describes a route, the step that currently answers, and the current shares of its split. */
export function describeRoute({ steps, step, isByRole, split }: RouteJson): {
  readonly title: string
  readonly detail: string
} {
  const texts = routeTexts()
  if (steps.length === 0) return { title: texts.invalidRoute, detail: '' }
  const parts = split.map(({ selector, current }) => `${selector ?? texts.others} ${current}%`)
  const sentences = [
    step === null ? texts.noStep : steps.length > 1 ? texts.step(steps[step] ?? '') : '',
    isByRole ? texts.byRole : '',
    parts.length > 0 ? texts.split(parts.join(', ')) : '',
  ]
  const text = steps.join('; ')
  return {
    title: text === '*' ? texts.noRoute : texts.route(text),
    detail: sentences.filter(Boolean).join(' '),
  }
}

export function describeInvalidMetadata({
  key,
  message,
  instance,
  isWarning,
}: InvalidMetadataJson): string {
  if (isWarning === true) return routeTexts().suspect(key, message)
  return routeTexts().invalid(instance === undefined ? key : `${key} (${instance})`, message)
}
