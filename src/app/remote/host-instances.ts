/** The instances of a host as the server lists them, and the state of their drains. */
import type {
  HostAddressJson,
  HostInstanceJson,
  HostRuleJson,
  WholeHostDrainResponse,
} from '../../api/hosts.ts'
import { HOST_LABEL } from '../../core/registry/rules/rule.ts'

export interface Host {
  readonly instances: readonly HostInstanceJson[]
  readonly kept: readonly HostAddressJson[]
  readonly rules: readonly HostRuleJson[]
}

/** The result of a host's drain or its end. An instance's `error` is an exception. */
export interface HostOutcome extends Partial<Omit<WholeHostDrainResponse, 'instances'>> {
  readonly instances: readonly (HostAddressJson & {
    readonly changed?: boolean
    readonly error?: unknown
  })[]
}

/** Returns a text that is equal for two rows about the same instance. */
export function idOf({
  namespace,
  group,
  name,
  ip,
  port,
  cluster,
  isEphemeral,
}: HostAddressJson): string {
  return JSON.stringify([namespace, group, name, ip, port, cluster, isEphemeral])
}

export function isOnline({ reason }: HostInstanceJson): boolean {
  return reason !== 'switched_off'
}

export function isHostDrained(instance: HostInstanceJson): boolean {
  return instance.hasHostDrainKey === true
}

export function hasOtherDrain(instance: HostInstanceJson): boolean {
  return instance.drain !== null && instance.drain.owner !== HOST_LABEL
}
