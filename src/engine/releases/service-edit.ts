import type { InstanceAddress } from '../../core/nacos/parse-instance.ts'
import { emptyService, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { applyIntent, type IntendedChange } from '../../core/routing/impact.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Forecast } from './service-plan.ts'
import type { MaybePromise } from '../store/store-client.ts'

/** A change of one service. */
export interface ServiceEdit<Outcome> {
  /** The instances that the edit changes, if it changes nothing else. */
  readonly addresses?: readonly InstanceAddress[] | undefined
  /** Set if the edit makes no rule, and so needs no quorum while all `addresses` are ephemeral. */
  readonly needsNoQuorum?: true
  /** The secret that the request sends with a new check. See `secretOf`. */
  readonly password?: string | undefined
  /**
   * Describes the edit of the service as it is now. A missing service is passed as an empty one.
   */
  intend(service: RegistryService): IntendedChange | 'deletion'
  /** Makes the edit with the given grant. It may be called again after a conflict. */
  write(grant: Grant<WriteService>): MaybePromise<Outcome>
}

/** Returns the forecast of a change to a service that exists. */
export function forecastIntent(before: RegistryService, intent: IntendedChange): Forecast {
  const after = applyIntent(before, intent)
  return { ref: before.ref, before, after, triesGainers: false, takenNames: [], givenPasswords: [] }
}

export function forecastEdit(
  ref: ServiceRef,
  before: RegistryService | undefined,
  edit: ServiceEdit<unknown>,
): Forecast {
  // A new service leaves its name to the service that has it.
  const service = before ?? { ...emptyService(ref), yields: true }
  const intent = edit.intend(service)
  const after = intent === 'deletion' ? undefined : applyIntent(service, intent)
  const givenPasswords = edit.password === undefined ? [] : [edit.password]
  return { ref, before, after, triesGainers: false, takenNames: [], givenPasswords }
}
