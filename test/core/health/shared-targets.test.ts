import { expect, test } from 'vitest'
import { healthCheckOf } from '../../../src/core/health/check.ts'
import { findSharedTargets } from '../../../src/core/health/shared-targets.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { parsePort } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from '../../../src/core/registry/state.ts'
import { instance } from '../registry/build.ts'

const HTTP = { type: 'http' }
const ON_9001 = { type: 'http', port: 9001 }

function settingsWith(check: object): ServiceSettings {
  return { ...DEFAULT_SETTINGS, check: parseCheck(check).checker }
}

function at(host: number, port: number, metadata: Record<string, string> = {}): Instance {
  const fields = { port: parsePort(`${port}`), metadata: new Map(Object.entries(metadata)) }
  return instance(host, { kind: 'persistent', ...fields })
}

test.each<readonly [object, Record<string, string>, number]>([
  [HTTP, {}, 8001],
  [ON_9001, {}, 9001],
  [HTTP, { 'health.port': '9002' }, 9002],
  [ON_9001, { 'health.port': '9002', 'management.port': '9003' }, 9002],
  [ON_9001, { 'management.port': '9003' }, 9003],
  [HTTP, { 'management.port': '9003' }, 8001],
  [{ type: 'http', port: 8001 }, { 'management.port': '9003' }, 8001],
  [{ type: 'grpc', port: 9001 }, { 'management.port': '9003' }, 9001],
  [{ type: 'patroni' }, {}, 8008],
  [{ type: 'patroni' }, { 'health.port': '8009' }, 8009],
  [ON_9001, { 'health.port': '65536', 'management.port': '-1' }, 9001],
  [ON_9001, { 'health.port': '0' }, 9001],
])('the check %j of port 8001 with the metadata %j connects to %i', (check, metadata, port) => {
  expect(healthCheckOf(at(1, 8001, metadata), settingsWith(check))?.port).toBe(port)
})

test.each<readonly [string, object, readonly Instance[], readonly number[]]>([
  ['two on one host', ON_9001, [at(1, 8001), at(1, 8002)], [8001, 8002]],
  [
    "two with Patroni's default port",
    { type: 'patroni' },
    [at(1, 5432), at(1, 5433)],
    [5432, 5433],
  ],
  ['two on different hosts', ON_9001, [at(1, 8001), at(2, 8002)], []],
  ['two that are checked on their own ports', HTTP, [at(1, 8001), at(1, 8002)], []],
  ['one with a check port', ON_9001, [at(1, 8001), at(1, 8002, { 'health.port': '9002' })], []],
  ["one that is checked on the other's port", ON_9001, [at(1, 8001), at(1, 9001)], [8001]],
  [
    'two entries of one address',
    ON_9001,
    [at(1, 8001), instance(1, { kind: 'ephemeral', port: parsePort('8001') })],
    [],
  ],
])('among %s, these share a target', (_, check, list, ports) => {
  const service = { settings: settingsWith(check), instances: Instances.of([...list]) }
  expect(findSharedTargets(service).map((it) => it.instance.port)).toEqual(ports)
})
