import { expect, test } from 'vitest'
import type { BridgeName } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import type { InstanceRole } from '../../../src/core/registry/roles.ts'
import { DEFAULT_SETTINGS, emptyService } from '../../../src/core/registry/state.ts'
import { INSTANCE_STATUS } from '../../../src/core/routing/instance-status.ts'
import { deriveStatuses } from '../../../src/core/routing/name-status.ts'
import { VERDICT_KEY } from '../../../src/core/routing/source-verdict.ts'
import { instance, ref } from '../registry/build.ts'

/** Returns an instance of a database in another Cairn, with its status under both names there. */
function imported(role: InstanceRole, own: number, read: number): Partial<Instance> {
  const verdict = JSON.stringify({ role, names: { '': own, read }, byRole: ['', 'read'] })
  return { copiedFrom: 'east' as BridgeName, metadata: new Map([[VERDICT_KEY, verdict]]) }
}

const TRAITS: Readonly<Record<string, Partial<Instance>>> = {
  dead: { healthy: false },
  off: { enabled: false },
  new: { healthy: false, down: 'checks', pending: true },
  standby: { metadata: new Map([['dns.standby', 'true']]) },
  v2: { metadata: new Map([['version', 'v2']]) },
  far: { far: true },
  'their-primary': imported('primary', INSTANCE_STATUS.HEALTHY, INSTANCE_STATUS.NOT_SELECTED),
  'their-drained': imported('primary', INSTANCE_STATUS.DRAINED, INSTANCE_STATUS.NOT_SELECTED),
  'their-replica': imported('replica', INSTANCE_STATUS.NOT_SELECTED, INSTANCE_STATUS.HEALTHY),
}
const ROLES: readonly InstanceRole[] = ['primary', 'replica', 'superseded', 'contested']
const DATABASE = { 'dns.route': 'role=primary', 'dns.name.read': 'role=replica;role=primary' }

/** `instances` has one word per instance, with its traits and its role joined by `+`. */
function statusesOf(instances: string, metadata: Readonly<Record<string, string>>): string {
  const words = instances.split(' ').map((word) => word.split('+'))
  const list = words.map((traits, i) =>
    instance(i, Object.assign({}, ...traits.map((t) => TRAITS[t]))),
  )
  const roles = new Map(
    list.flatMap(({ key }, i) => {
      return ROLES.filter((role) => words[i]?.includes(role)).map((role) => [key, role] as const)
    }),
  )
  const service = {
    ...emptyService(ref('db')),
    settings: { ...DEFAULT_SETTINGS, metadata: new Map(Object.entries(metadata)) },
    instances: Instances.of(list),
    roles: instances.includes('unknown') ? undefined : roles,
    isPrimaryKept: instances.includes('kept') || undefined,
  }
  const context = { now: instance(0).since, isPublishable: () => !instances.includes('invalid') }
  const statuses = deriveStatuses(service, context)
  return statuses.map(({ status, reasons }) => [status, ...reasons].join(' ')).join(', ')
}

test.each<[string, Readonly<Record<string, string>>, string]>([
  ['up up', {}, 'ok'],
  ['up off', {}, 'ok'],
  ['up dead', {}, 'degraded some_unhealthy'],
  ['dead standby', {}, 'degraded standby some_unhealthy'],
  ['off far', {}, 'degraded remote'],
  ['dead off', {}, 'down all_unhealthy'],
  ['dead new', {}, 'down all_unhealthy'],
  ['invalid', {}, 'down no_address'],
  ['new off', {}, 'stopped starting'],
  ['off off+dead', {}, 'stopped drained'],
  ['up', { 'dns.route': 'version=v2' }, 'down no_match'],
  ['up', { 'dns.route': 'version=v2;*' }, 'degraded fallback'],
  ['up v2+off', { 'dns.name.canary': 'version=v2' }, 'ok, stopped drained'],
  ['dead v2', { 'dns.name.canary': 'version=v2' }, 'degraded some_unhealthy, ok'],
  ['dead v2', { 'dns.split': 'version=v2:0' }, 'down only_zero_share'],
  ['off v2', { 'dns.split': 'version=v2:0' }, 'down only_zero_share'],
  ['dead v2+dead', { 'dns.split': 'version=v2:0' }, 'down all_unhealthy'],
  ['up v2+dead', { 'dns.split': 'version=v2:100' }, 'degraded zero_share some_unhealthy'],
  ['primary replica', DATABASE, 'ok, ok'],
  ['primary+kept replica', DATABASE, 'degraded monitor_login, ok'],
  ['dead replica', DATABASE, 'down no_primary, degraded some_unhealthy'],
  ['dead new', DATABASE, 'down no_primary, down no_primary'],
  ['off+dead replica', DATABASE, 'down no_primary, ok'],
  ['off+primary replica', DATABASE, 'stopped drained, ok'],
  ['off+primary dead', DATABASE, 'down primary_drained, down primary_drained'],
  ['contested contested replica', DATABASE, 'down contested, ok'],
  ['superseded replica', { 'dns.route': 'role=primary' }, 'down only_superseded'],
  ['primary superseded', { 'dns.route': 'role=primary' }, 'degraded superseded_running'],
  ['primary', { 'dns.name.read': 'role=replica' }, 'ok, down no_replica'],
  ['their-primary their-replica', {}, 'ok, ok'],
  ['their-replica', {}, 'down down_at_source, ok'],
  ['their-drained their-replica', {}, 'stopped drained, ok'],
  ['unknown', DATABASE, 'down roles_unknown, down roles_unknown'],
  ['unknown+new', DATABASE, 'stopped starting, stopped starting'],
])('the instances "%s" with the metadata %j give "%s"', (instances, metadata, expected) => {
  expect(statusesOf(instances, metadata)).toBe(expected)
})
