import type { OtherDrainJson } from '../../../api/rules.ts'
import type { DrainResponse, InstanceJson } from '../../../api/services.ts'
import { ApiRequestError, callRoute } from '../../api/client.ts'
import {
  instanceParamsOf,
  instanceRowKey,
  type InstanceId,
  type ServiceIdParams,
} from './instance-params.ts'
import type { GuardParams } from '../../../api/sent-params.ts'

/** A reversible operator action on an instance. */
export type InstanceAction = 'drain' | 'undrain' | 'off' | 'on'

export type ActionResult = Pick<DrainResponse, 'changed' | 'otherDrains'>

export const INVERSE_ACTION: Readonly<Record<InstanceAction, InstanceAction>> = {
  drain: 'undrain',
  undrain: 'drain',
  off: 'on',
  on: 'off',
}

/** Drains, undrains, disables or enables an instance. */
export async function sendInstanceAction(
  serviceId: ServiceIdParams,
  instance: InstanceId,
  action: InstanceAction,
  { force, ...guard }: UndrainOptions,
): Promise<ActionResult> {
  const params = { ...instanceParamsOf(serviceId, instance), ...guard }
  if (action === 'drain') return callRoute('POST /instance/drain', { ...params, nacos: true })
  if (action === 'undrain') return callRoute('DELETE /instance/drain', { ...params, force })
  await callRoute('POST /instance/override', { ...params, enabled: action === 'on' })
  return {}
}

/**
 * Deregisters an instance. Returns the instance if it stays because a connected client holds it.
 * The server reports success in that case too, so the service is read again.
 */
export async function sendRemoval(
  serviceId: ServiceIdParams,
  instance: InstanceId,
  guard: GuardParams,
): Promise<InstanceJson | undefined> {
  await callRoute('DELETE /instance', { ...instanceParamsOf(serviceId, instance), ...guard })
  if (!instance.isEphemeral) return undefined
  try {
    const { instances } = await callRoute('GET /service', { ...serviceId })
    const key = instanceRowKey(instance)
    return instances.find((other) => instanceRowKey(other) === key && other.client?.isConnected)
  } catch (error) {
    if (error instanceof ApiRequestError && error.status === 404) return undefined
    throw error
  }
}

/**
 * Brings an instance online and ends the user's drains of it. Returns the drains that remain. Only
 * the first step can be refused, because the guard never refuses the end of a drain.
 */
export async function sendReturn(
  serviceId: ServiceIdParams,
  instance: InstanceJson,
  guard: GuardParams,
): Promise<readonly OtherDrainJson[]> {
  if (isDisabled(instance)) await sendInstanceAction(serviceId, instance, 'on', guard)
  return sendUndrains(serviceId, instance, guard)
}

export type UndrainOptions = GuardParams & { readonly force?: boolean }

/** Ends an instance's own drains, and exempts it from its host's. Returns those that remain. */
export async function sendUndrains(
  serviceId: ServiceIdParams,
  instance: InstanceJson,
  { force, ...guard }: UndrainOptions,
): Promise<readonly OtherDrainJson[]> {
  const params = { ...instanceParamsOf(serviceId, instance), force }
  const responses = [
    hasOwnDrain(instance)
      ? await callRoute('DELETE /instance/drain', { ...params, ...guard })
      : undefined,
    instance.isHostDrained && (await callRoute('DELETE /host/drain', params)),
  ]
  return responses.flatMap((response) => response?.otherDrains ?? [])
}

/** Returns true if an instance would be offline without its drains. */
export function isDisabled({
  reason,
  isDrained,
}: Pick<InstanceJson, 'reason' | 'isDrained'>): boolean {
  return reason === 'switched_off' && !isDrained
}

/** Returns true if an instance has a drain other than that of its host. */
export function hasOwnDrain({ drain }: Pick<InstanceJson, 'drain'>): boolean {
  return drain !== null && drain.owner !== 'host-drain'
}

/** Returns true if the action would change the instance's state. */
export function isActionApplicable(instance: InstanceJson, action: InstanceAction): boolean {
  if (action === 'drain') return instance.drain === null && instance.state !== 'off'
  if (action === 'undrain') return hasOwnDrain(instance)
  return isDisabled(instance) === (action === 'on')
}
