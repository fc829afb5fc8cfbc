import type { Instance } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { findService } from '../../core/registry/state.ts'
import { canonicalHost } from '../../kernel/address.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock, ZonePublisher } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { LocalNames } from '../risks/local-names.ts'
import type { StoreClient } from '../store/store-client.ts'
import { createPacer } from '../time/time-slicer.ts'
import type { Change } from './releases.ts'
import { forecastIntent } from './service-edit.ts'
import type { Forecast } from './service-plan.ts'

export interface HostEditDeps {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly durable: Pick<StoreClient, 'afterSync'>
  readonly localNames: Pick<LocalNames, 'listServicesAt'>
  readonly zones: Pick<ZonePublisher, 'whenPublished'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

/**
 * Returns the change that edits the instances on a host, in all services that the caller may write.
 */
export function toHostEdit<W extends Action, Outcome>(
  { registry, durable, localNames, zones, clock }: HostEditDeps,
  host: string,
  change: (instance: Instance) => Instance,
  write: (grant: Grant<W>) => Promise<Outcome>,
): Change<W, Outcome> {
  const address = canonicalHost(host)
  const edit = (one: Instance): Instance => (canonicalHostOf(one) === address ? change(one) : one)
  return {
    sync: async (grant) => durable.afterSync(grant, () => undefined),
    async forecast(grant) {
      // The services at an address are those of the DNS table, which may lag behind the registry.
      await zones.whenPublished?.('all')
      const pace = createPacer(clock)
      const forecasts: Forecast[] = []
      // The table may change during a pause.
      const refs = Array.from(localNames.listServicesAt(address))
      for (const ref of refs) {
        const service = grant.toWrite(ref) && findService(registry.snapshot, ref)
        if (service !== undefined) forecasts.push(forecastIntent(service, { edit }))
        await pace()
      }
      return forecasts
    },
    write,
  }
}
