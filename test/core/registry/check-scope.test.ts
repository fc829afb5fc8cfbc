import { expect, test } from 'vitest'
import { healthCheckOf } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { setCheck, updateNacosCluster } from '../../../src/core/registry/checkers/check-updates.ts'
import { DEFAULT_CLUSTER_SETTINGS } from '../../../src/core/registry/clusters.ts'
import { DEFAULT_CLUSTER, parseBridgeName } from '../../../src/core/registry/ids.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from '../../../src/core/registry/state.ts'
import {
  encodeServiceSettings,
  readServiceSettings,
} from '../../../src/core/registry/storage-format.ts'
import { instance } from './build.ts'

const HTTP = { type: 'http', path: '/a' }
const OTHER = { type: 'http', path: '/b' }
const NARROW = { ...HTTP, all_instances: false }

type Step = (settings: ServiceSettings) => ServiceSettings

function declare(check: object, keepsScope = false): Step {
  return (settings) => setCheck(settings, undefined, { ...parseCheck(check), keepsScope }).settings
}
const register = (check: object): Step => declare(check, true)
const storedBy011: Step = (settings) => ({ ...settings, check: parseCheck(HTTP).checker })
const throughNacos: Step = (settings) => {
  const update = { ...DEFAULT_CLUSTER_SETTINGS, checker: parseCheck(HTTP).checker }
  return updateNacosCluster(settings, DEFAULT_CLUSTER, update)
}
const inCluster: Step = (settings) =>
  setCheck(settings, DEFAULT_CLUSTER, parseCheck({ type: 'tcp' })).settings

const registerInCluster: Step = (settings) =>
  setCheck(settings, DEFAULT_CLUSTER, { ...parseCheck(OTHER), keepsScope: true }).settings

const stored: Step = (settings) => readServiceSettings(encodeServiceSettings(settings))

function play(steps: readonly Step[]): ServiceSettings {
  return steps.reduce((settings, step) => stored(step(settings)), DEFAULT_SETTINGS)
}

test.each<[string, readonly Step[], boolean]>([
  ['the default check', [], false],
  ['a declared check', [declare(HTTP)], true],
  ['a declared TCP check of a cluster', [inCluster], true],
  ['all_instances = false', [declare(NARROW)], false],
  ['a check without its all_instances = false', [declare(NARROW), declare(HTTP)], true],
  ["a check from Nacos' API", [throughNacos], false],
  ['a check of 0.11.0', [storedBy011], false],
  ['that check, declared again', [storedBy011, declare(HTTP)], false],
  ['that check, changed', [storedBy011, declare(OTHER)], true],
  ['that check, widened', [storedBy011, declare({ ...HTTP, all_instances: true })], true],
  ['that check, changed by register', [storedBy011, register(OTHER)], false],
  ['a check from register', [register(HTTP)], false],
  ['that check, then in a file', [register(HTTP), declare(HTTP)], true],
  ['a declared check, changed by register', [declare(HTTP), register(OTHER)], true],
  ['that check, replaced by register in a cluster', [declare(HTTP), registerInCluster], true],
  ['a narrow check, repeated by register', [declare(NARROW), register(HTTP)], false],
])('%s runs on an instance that registers itself: $2', (_, steps, isChecked) => {
  expect(healthCheckOf(instance(1), play(steps)) !== undefined).toBe(isChecked)
})

test.each([
  ['a file', declare(HTTP)],
  ['register', register(HTTP)],
])('a check that %s repeats changes nothing', (_, step) => {
  for (const before of [play([storedBy011]), play([declare(HTTP)]), play([step])])
    expect(step(before)).toBe(before)
})

test('metadata and an import exempt an instance, but no persistent one', () => {
  const settings = play([declare(HTTP)])
  const metadata = new Map([['health.check', 'false']])
  const instances = [
    instance(1, { metadata }),
    instance(1, { copiedFrom: parseBridgeName('old') }),
    instance(1, { metadata, kind: 'persistent' }),
  ]
  const types = instances.map((each) => healthCheckOf(each, settings)?.checker.type)
  expect(types).toEqual([undefined, undefined, 'HTTP'])
})
