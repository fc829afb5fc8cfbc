import { isClosed, type Instance } from '../registry/instance.ts'

type Health = Partial<Pick<Instance, 'healthy' | 'down' | 'failure' | 'pending' | 'healthSaid'>>

/** The health of a new instance that waits for its first successful check. */
export const PENDING_HEALTH: Health = { healthy: false, down: 'checks', pending: true }

/**
 * Returns the health fields that an instance keeps when it registers again. Registering does not
 * override health check results or a health state set by an operator.
 */
export function preservedHealth(before: Instance | undefined): Health {
  if (before === undefined) return {}
  const { kind, healthy, down, failure, healthSaid } = before
  if (before.pending === true) return { healthy, down, failure, pending: true }
  if (kind === 'ephemeral')
    return down === undefined ? { healthy: true } : { healthy: false, down, failure }
  return down === undefined && healthSaid === undefined
    ? { healthy }
    : { healthy, down, failure, healthSaid }
}

/**
 * Returns the health fields after an operator sets an instance's health. For an ephemeral instance,
 * the next heartbeat overrides them.
 */
export function operatorHealth(
  { kind, healthSaid = 0 }: Pick<Instance, 'kind' | 'healthSaid'>,
  healthy: boolean,
): Health {
  if (kind === 'ephemeral')
    return { healthy, down: undefined, failure: undefined, pending: undefined }
  return {
    healthy,
    down: healthy ? undefined : 'operator',
    failure: undefined,
    pending: undefined,
    healthSaid: healthSaid + 1,
  }
}

/**
 * Returns the replicated instance `after`, but keeps the health check result of the local version
 * `before`. Check results are replicated separately from instances. An instance imported from
 * another registry is returned unchanged, because it carries its own health.
 */
export function withCheckResult(after: Instance, before: Instance | undefined): Instance {
  if (after.copiedFrom !== undefined) return after
  if (before === undefined) return after
  const { failure, pending } = before
  const isSame = (before.down === 'checks') === (after.down === 'checks')
  if (isSame && failure === after.failure && pending === after.pending) return after
  return before.down === 'checks'
    ? { ...after, healthy: false, down: 'checks', failure, pending }
    : { ...after, healthy: !isClosed(after), down: undefined, failure, pending }
}
