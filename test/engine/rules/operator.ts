import { splitInstanceKey, type InstanceKey } from '../../../src/core/registry/ids.ts'
import type { Drain } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { DrainRequest } from '../../../src/engine/rules/instance-drains.ts'
import { toWrite } from '../grants.ts'

export const OWN = { isForced: false } as const

/** Drains an instance, by default only from DNS, and returns its schedule. */
export async function drain(
  member: Engine,
  ref: ServiceRef,
  key: InstanceKey,
  request: Partial<DrainRequest> = {},
): Promise<Drain | undefined> {
  const { ip, port } = splitInstanceKey(key)
  await member.instanceDrains.begin(toWrite(ref), { ip, port }, { coversNacos: false, ...request })
  return member.registry.find(ref, key)?.drain
}

/** Returns true if that is a change. */
export function undrain(
  member: Engine,
  ref: ServiceRef,
  key: InstanceKey,
  label?: string,
): Promise<boolean> {
  const { ip, port } = splitInstanceKey(key)
  return member.instanceDrains.end(toWrite(ref), { ip, port }, { ...OWN, label })
}
