import type { MemberJson } from '../../../api/cluster.ts'
import { StatusBadge } from '../../components/state.tsx'
import { memberStateOf } from './members.ts'
import { clusterTexts } from './texts.ts'

const ICONS = { up: 'well', starting: 'away', half: 'warn', silent: 'bad' } as const

/** Shows a member's health as a status badge. */
export function MemberStatusBadge({ member }: { member: MemberJson }) {
  const texts = clusterTexts()
  const state = memberStateOf(member)
  const text = state === 'half' ? texts.partlyDown(member.server === 'UP') : texts.states[state]
  return <StatusBadge icon={ICONS[state]} text={text} />
}
