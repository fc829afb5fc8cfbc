import type { InstanceJson, ServiceResponse, StateReason } from '../../../api/services.ts'
import { OWNER_KEY } from '../../../core/registry/owners.ts'
import { STANDBY_KEY } from '../../../core/registry/routing.ts'
import { isSameHost, formatAddress } from '../../../kernel/address.ts'
import { asObject, asObjects, asString, type Unvalidated } from '../../../kernel/json.ts'
import { callNacosApi, type Form } from '../../remote/api-client.ts'
import type { ServiceArgs } from './usage.ts'
import { DRAIN_MARKS, HOST_MARK } from '../../../core/registry/drain-marks.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

export type RawInstance = Unvalidated<InstanceJson>

const STATES: Readonly<Record<string, string>> = {
  silent: 'unhealthy',
  failed_check: 'unhealthy',
  told_unhealthy: 'unhealthy',
  pending: 'pending',
  draining: 'draining',
  safe_to_stop: 'drained',
  switched_off: 'disabled',
  weight_zero: 'disabled',
} satisfies Record<StateReason, string>

export function describeState({
  reason,
  isDrained,
  isUnchecked,
}: Pick<RawInstance, 'reason' | 'isDrained' | 'isUnchecked'>): string {
  if (isDrained === true) return 'drained'
  if (typeof reason === 'string') return STATES[reason] ?? reason
  return isUnchecked === true ? 'unchecked' : 'healthy'
}

/** A server of 0.6.0 shows a host's drain only by its mark. */
export function hasHostDrain({ isHostDrained, isDrained, metadata }: RawInstance): boolean {
  return isHostDrained === true || (isDrained === true && HOST_MARK in asObject(metadata))
}

/** Says that an instance is still drained, and how to end that. Returns '' if it is not drained. */
export function describeRemainingDrain(instance: RawInstance | undefined, service: string): string {
  if (instance === undefined) return ''
  const { drain, ip, port } = instance
  const commands = hasHostDrain(instance) ? [formatCommand('host undrain', [asString(ip)])] : []
  if (Boolean(drain) && asObject(drain)['owner'] !== HOST_MARK)
    commands.push(
      formatCommand('instance undrain', [service, formatAddress(asString(ip), Number(port))]),
    )
  return commands.length === 0
    ? ''
    : `the instance is still drained; to end that: ${commands.join(' && ')}\n`
}

/** Returns the instances at the address on the command line, those of the default cluster first. */
export function instancesAt(
  service: Unvalidated<ServiceResponse> | undefined,
  { address, flags }: ServiceArgs,
): readonly RawInstance[] {
  return asObjects<InstanceJson>(service?.instances)
    .filter(
      ({ ip, port }) =>
        port === Number(address?.port) && isSameHost(asString(ip), address?.ip ?? ''),
    )
    .filter(({ cluster }) => cluster === (flags.get('cluster') ?? cluster))
    .toSorted((a, b) => Number(b.cluster === 'DEFAULT') - Number(a.cluster === 'DEFAULT'))
}

/** Returns the label of the service file that lists an instance, or ''. */
export function ownerOf({ metadata, isEphemeral }: RawInstance): string {
  return isEphemeral === true ? '' : asString(asObject(metadata)[OWNER_KEY])
}

const KEY_NAMES: ReadonlyMap<string, string> = new Map([
  [STANDBY_KEY, 'standby'],
  [OWNER_KEY, 'owner'],
])

/** Returns the values of an instance that commands can change. */
export function valuesOf({ weight, reason, metadata, isDrained }: RawInstance): Form {
  const pairs = Object.entries(asObject(metadata))
    .filter(([key]) => !DRAIN_MARKS.includes(key))
    .map(([key, value]) => {
      return [KEY_NAMES.get(key) ?? `metadata.${key}`, asString(value)] as const
    })
  return {
    weight: String(weight),
    enabled: String(reason !== 'switched_off' || isDrained === true),
    ...Object.fromEntries(pairs),
  }
}

/** Removes metadata keys from the instance that `params` identify with its cluster and kind. */
export async function removeMetadata(
  url: string,
  params: Form,
  keys: readonly string[],
): Promise<void> {
  const { ip, port, clusterName, ephemeral, ...service } = params
  await callNacosApi(url, 'DELETE', 'admin/ns/instance/metadata/batch', {
    ...service,
    instances: JSON.stringify([
      { ip, port: Number(port), clusterName, ephemeral: ephemeral === 'true' },
    ]),
    metadata: JSON.stringify(Object.fromEntries(keys.map((key) => [key, '']))),
  })
}
