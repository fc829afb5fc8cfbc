/** What both undrain commands do about the drains of other owners, which they leave in effect. */
import type { OtherDrainJson } from '../../../api/rules.ts'
import { isAgreed, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { isOn, type FlagValues } from '../flags.ts'
import { describeOrigin, flagsToEnd } from './rule-text.ts'

type UndrainFlags = FlagValues<'owner' | 'force' | 'wait' | 'safe'>

interface RemainingDrains {
  /** The host or the instance, as a sentence names it. */
  readonly subject: string
  readonly drains: readonly OtherDrainJson[] | undefined
  /** Formats the undrain command for the subject. */
  readonly formatUndrain: (flags: ReturnType<typeof flagsToEnd>) => string
}

/**
 * Names each drain that an undrain has left. Returns true if the user, on a terminal, wants to end
 * those too.
 */
export async function offerToEndOthers(
  { flags }: { readonly flags: UndrainFlags },
  context: ClientCommandContext,
  { subject, drains = [], formatUndrain }: RemainingDrains,
): Promise<boolean> {
  if (drains.length === 0) return false
  for (const drain of drains) {
    const command = formatUndrain(flagsToEnd(drain))
    warn(context, `${subject} is still drained ${describeOrigin(drain)}; to end that: ${command}`)
  }
  if (isOn(flags, 'safe')) return false
  return isAgreed(context, `End ${drains.length === 1 ? 'that drain' : 'those drains'} too?`)
}

/**
 * Returns true if an undrain fails because of the drains that remain. With a label, a script only
 * takes back its own drain, unless `--wait` says that it expects traffic afterwards.
 */
export function failsForOthers(
  { flags }: { readonly flags: UndrainFlags },
  drains: readonly OtherDrainJson[] = [],
): boolean {
  return drains.length > 0 && ((flags.get('owner') ?? '') === '' || isOn(flags, 'wait'))
}
