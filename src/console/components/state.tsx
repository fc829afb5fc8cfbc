import type { ComponentChildren } from 'preact'
import type { InstanceStateCode, InstanceJson } from '../../api/services.ts'
import { defineTexts } from '../i18n.ts'
import { describeCause, failureTexts } from './failure-texts.ts'
import { Icon } from './icon.tsx'

export const stateTexts = defineTexts<
  Readonly<Record<InstanceStateCode | 'drained' | 'pending' | 'staged' | 'unchecked', string>>
>(
  {
    well: 'healthy',
    unhealthy: 'unhealthy',
    draining: 'draining',
    off: 'offline',
    drained: 'drained',
    staged: 'staged',
    pending: 'pending',
    unchecked: 'unchecked',
  },
  {
    well: '健康',
    unhealthy: '不健康',
    draining: '摘流中',
    off: '已下线',
    drained: '已摘流',
    staged: '待切换',
    pending: '待检查',
    unchecked: '无法检查',
  },
)

const ICONS = {
  well: 'well',
  unhealthy: 'bad',
  draining: 'away',
  off: 'off',
  drained: 'away',
  pending: 'clock',
  staged: 'clock',
  unchecked: 'warn',
} as const
const ICON_CLASSES = { well: '', warn: 'warn', away: 'warn', clock: 'warn', bad: 'bad', off: 'off' }

type InstanceState = Pick<
  InstanceJson,
  'state' | 'reason' | 'isDrained' | 'isUnchecked' | 'isStaged'
>

export function shownStateOf({
  state,
  reason,
  isDrained,
  isUnchecked,
  isStaged,
}: InstanceState): keyof typeof ICONS {
  if (isDrained || reason === 'safe_to_stop') return 'drained'
  if (isStaged) return 'staged'
  if (isUnchecked && state === 'well') return 'unchecked'
  return reason === 'pending' ? reason : state
}

export function StateLabel({ instance }: { instance: InstanceState }) {
  const state = shownStateOf(instance)
  const icon = ICONS[state]
  return (
    <StatusBadge
      icon={icon}
      variant={`capital ${ICON_CLASSES[icon]}`}
      text={<span>{stateTexts()[state]}</span>}
    />
  )
}

/** Shows why an instance is unhealthy, which the label of a drained or offline instance omits. */
export function FailureNote({ failure }: Pick<InstanceJson, 'failure'>) {
  if (failure === undefined) return null
  const cause = describeCause(failure)
  const isWaiting = failure.reason === 'pending' && failure.error === undefined
  return (
    <small class={isWaiting ? 'failure' : 'failure bad'}>
      {isWaiting ? cause : failureTexts().unhealthy(cause)}
    </small>
  )
}

interface Props {
  readonly icon: keyof typeof ICON_CLASSES
  readonly text: ComponentChildren
  /** CSS classes of the badge. Defaults to the icon's colour class. */
  readonly variant?: string | undefined
  readonly role?: 'status'
}

/** Shows a status as an icon with text, never as colour alone. */
export function StatusBadge({ icon, text, variant = ICON_CLASSES[icon], role }: Props) {
  return (
    <span class={`state ${variant}`} role={role}>
      <Icon name={icon} />
      {text}
    </span>
  )
}
