import type { Instance } from '../../registry/instance.ts'
import { DEFAULT_ROUTE } from '../../registry/routing.ts'
import type { RegistryService } from '../../registry/state.ts'
import type { BlockBuilder } from './block-builder.ts'
import { findMetadataErrors } from '../../routing/metadata-errors.ts'
import { pushPair } from './node-block.ts'
import { summarizeRoute, type RoutePlan } from '../../routing/route-plan.ts'

/**
 * Appends the strings with which `_why` describes a name's routing, preceded by their total length.
 * They must directly follow the TXT record. DNS has no authentication, so they omit selectors.
 */
export function buildRoutingNotes(
  builder: BlockBuilder,
  { settings }: RegistryService,
  plan: RoutePlan<Instance>,
  chosen: readonly Instance[],
  name: string | undefined,
): void {
  const at = builder.skip(2)
  if (settings.metadata.size === 0) return
  const { route, step } = plan
  if (name !== undefined) pushPair(builder, 'name=', name)
  if (route.steps !== DEFAULT_ROUTE.steps) {
    pushPair(builder, 'step=', `${step < 0 ? 'none' : step + 1}/${route.steps.length}`)
  }
  const percents = summarizeRoute(plan, chosen, name)?.split.map(({ current }) => current) ?? []
  if (percents.length > 0) pushPair(builder, 'split=', percents.join('/'))
  const errors = findMetadataErrors(settings.metadata, 'service')
  if (errors.length > 0) pushPair(builder, 'invalid=', errors.map(({ key }) => key).join(','))
  builder.setU16(at, builder.length - at - 2)
}
