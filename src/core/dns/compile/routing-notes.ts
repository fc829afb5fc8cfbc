import type { Instance } from '../../registry/instance.ts'
import { DEFAULT_ROUTE } from '../../registry/routing.ts'
import type { RegistryService } from '../../registry/state.ts'
import type { BlockBuilder } from './block-builder.ts'
import { findMetadataErrors } from '../../routing/metadata-errors.ts'
import { pushPair } from './node-block.ts'
import type { Traffic } from '../../routing/traffic.ts'
import { partOf, summarizeRoute, type RoutePlan } from '../../routing/route-plan.ts'

/**
 * Appends the strings with which `_why` describes a name's routing, preceded by their total length.
 * They must directly follow the TXT record. DNS has no authentication, so they omit selectors.
 *
 * `sections` has the traffic of each section, and the notes describe section 0. Unless the notes
 * are empty, a 16-bit flag follows that is 1 if they differ between sections. They are then
 * repeated: first for a client that gets nothing, and then for each further section.
 */
export function buildRoutingNotes(
  builder: BlockBuilder,
  { settings }: RegistryService,
  sections: readonly Traffic[],
  name: string | undefined,
): void {
  const [whole] = sections
  if (settings.metadata.size === 0 || whole === undefined) return void builder.skip(2)
  const { route } = whole.plan
  const errors = findMetadataErrors(settings.metadata, 'service')
  const isSplit = route.split.length > 0
  const texts = new Map<number, string>()
  const append = ({ plan, chosen }: Traffic): void => {
    const at = builder.skip(2)
    if (name !== undefined) pushPair(builder, 'name=', name)
    if (route.steps !== DEFAULT_ROUTE.steps) {
      pushPair(builder, 'step=', `${plan.step < 0 ? 'none' : plan.step + 1}/${route.steps.length}`)
    }
    if (isSplit) pushPair(builder, 'split=', formatShares(chosen, plan, texts))
    if (errors.length > 0) pushPair(builder, 'invalid=', errors.map(({ key }) => key).join(','))
    builder.setU16(at, builder.length - at - 2)
  }
  append(whole)
  const differ = isSplit || sections.some(({ plan }) => plan.step !== whole.plan.step)
  builder.setU16(builder.skip(2), Number(differ))
  if (differ) for (const traffic of sections.with(0, { ...whole, chosen: [] })) append(traffic)
}

/**
 * Formats the current percentages of a split. They depend only on which parts have an instance,
 * unless parts with 0% answer, so `texts` caches them by a bit mask of those parts.
 */
function formatShares(
  instances: readonly Instance[],
  plan: RoutePlan<Instance>,
  texts: Map<number, string>,
): string {
  const parts = instances.reduce((mask, instance) => mask | (1 << partOf(instance, plan)), 0)
  const known = texts.get(parts)
  if (known !== undefined) return known
  const split = summarizeRoute(plan, instances, undefined)?.split ?? []
  const text = split.map(({ current }) => current).join('/')
  if (split.every(({ percent, current }) => percent > 0 || current === 0)) texts.set(parts, text)
  return text
}
