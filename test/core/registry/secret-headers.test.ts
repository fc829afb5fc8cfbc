import { expect, test } from 'vitest'
import { withoutPassword } from '../../../src/app/remote/nacos-forms.ts'
import { parseDefinition } from '../../../src/core/releases/parse-definition.ts'
import { planDefinition, type Plan } from '../../../src/core/releases/plan.ts'
import { clusterJson } from '../../../src/core/nacos/encode-cluster.ts'
import type { ParamName } from '../../../src/core/nacos/param-names.ts'
import { parseClusterUpdate } from '../../../src/core/nacos/parse-cluster.ts'
import { checkToJson, parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { setCheck, updateNacosCluster } from '../../../src/core/registry/checkers/check-updates.ts'
import { headersOf } from '../../../src/core/registry/checkers/checker.ts'
import { HIDDEN_VALUE } from '../../../src/core/registry/checkers/secret-headers.ts'
import { checkerOf } from '../../../src/core/registry/clusters.ts'
import { parseClusterName } from '../../../src/core/registry/ids.ts'
import {
  DEFAULT_SETTINGS,
  EMPTY_SNAPSHOT,
  findService,
  type ServiceSettings,
} from '../../../src/core/registry/state.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { instance, next, ref } from './build.ts'

const LIMITS = { keysMax: 64, bytesMax: 4_096 }
const REF = ref('web')
const CLUSTER = parseClusterName('DEFAULT')
const TOKEN = { Authorization: 'Bearer one' }
const HIDDEN = { Authorization: HIDDEN_VALUE }

function set(check: object, before: ServiceSettings = DEFAULT_SETTINGS): ServiceSettings {
  return setCheck(before, undefined, parseCheck(check)).settings
}

function putCluster(before: ServiceSettings, healthChecker: object): ServiceSettings {
  const params = new Map<ParamName, string>([
    ['serviceName', 'web'],
    ['clusterName', CLUSTER],
    ['checkPort', '80'],
    ['useInstancePort4Check', 'true'],
    ['healthChecker', JSON.stringify(healthChecker)],
  ])
  return updateNacosCluster(before, CLUSTER, parseClusterUpdate(params, LIMITS).settings)
}

function readCluster(settings: ServiceSettings): object {
  const json = JSON.parse(`{${clusterJson(CLUSTER, settings)}}`) as { healthChecker: object }
  return json.healthChecker
}

test('only the values of secret headers are hidden, in any case of their names', () => {
  const headers = { authorization: 'a', COOKIE: 'b', Cookie: '', Host: 'shop' }
  expect(checkToJson(parseCheck({ type: 'http', headers }).checker)['headers']).toEqual({
    ...headers,
    authorization: HIDDEN_VALUE,
    COOKIE: HIDDEN_VALUE,
  })
})

test.each<[name: string, before: string, update: object, headers: object]>([
  ['keeps a hidden value', 'https', { type: 'https', path: '/a', headers: HIDDEN }, TOKEN],
  ['keeps it when TLS is added', 'http', { type: 'https', headers: HIDDEN }, TOKEN],
  ['replaces it', 'https', { type: 'http', headers: { Cookie: 'a' } }, { Cookie: 'a' }],
  ['removes an omitted header', 'http', { type: 'http' }, {}],
])('an update %s', (_, type, update, headers) => {
  const after = set(update, set({ type, headers: TOKEN }))
  expect(Object.fromEntries(headersOf(after.check))).toEqual(headers)
})

test.each<[update: object, message: RegExp]>([
  [{ type: 'http', headers: HIDDEN }, /TLS options, send the header Authorization again/],
  [{ type: 'https', headers: HIDDEN }, /TLS options, send the header Authorization again/],
  [{ type: 'https', verify: true, headers: { Cookie: HIDDEN_VALUE } }, /no value is stored/],
  [{ type: 'https', verify: true, headers: { Host: HIDDEN_VALUE } }, /printable ASCII/],
])('the update %j of a verifying check is refused', (update, message) => {
  expect(() => set(update, set({ type: 'https', verify: true, headers: TOKEN }))).toThrow(message)
})

test('a cluster that is read and written back through Nacos still inherits its check', () => {
  const before = set({ type: 'https', verify: true, headers: TOKEN })
  const after = putCluster(before, readCluster(before))
  expect(checkerOf(after, CLUSTER).checker).toBe(before.check)
  expect(() => putCluster(before, { ...readCluster(before), tls: false })).toThrow(/TLS options/)
  expect(() => putCluster(DEFAULT_SETTINGS, readCluster(before))).toThrow(/no value is stored/)
})

test('an edit through Nacos keeps repeated secret headers apart', () => {
  const original = { type: 'HTTP', headers: 'Cookie:a|Host:shop|Cookie:b' }
  const before = putCluster(DEFAULT_SETTINGS, original)
  const after = putCluster(before, { ...readCluster(before), path: '/new' })
  expect(headersOf(checkerOf(after, CLUSTER).checker).join('|')).toBe('Cookie,a|Host,shop|Cookie,b')
  // An import compares its source with what Cairn returns.
  const { healthChecker = '' } = withoutPassword({ healthChecker: JSON.stringify(original) })
  expect(readCluster(before)).toMatchObject(JSON.parse(healthChecker) as object)
})

function plan(settings: ServiceSettings, headers: object, isReadOnly = false): Plan {
  const { definition } = parseDefinition({ check: { type: 'http', headers } }, LIMITS)
  const request = { definition, owner: 'b', isPrune: false, isForce: false, limits: LIMITS }
  const snapshot = next(EMPTY_SNAPSHOT, [
    { kind: 'instance_put', ref: REF, after: instance(1), reason: 'registered' },
  ])
  const service = findService(snapshot, REF)
  return planDefinition(service && { ...service, settings }, { ...request, isReadOnly })
}

test('an owner agrees with the claim that 0.12.0 has stored for the same header', () => {
  const digest = md5(JSON.stringify({ type: 'http', headers: TOKEN, status: 200 })).slice(0, 12)
  const owners = [{ name: 'a', claims: [['check/', digest] as const] }]
  const settings = { ...set({ type: 'http', headers: TOKEN }), owners }
  expect(() => plan(settings, TOKEN)).not.toThrow()
  expect(() => plan(settings, HIDDEN)).not.toThrow()
  expect(() => plan(settings, { Authorization: 'Bearer two' })).toThrow(
    /differs from that of owner a/,
  )
})

test("a reader's plan does not confirm a guess", () => {
  const settings = set({ type: 'http', headers: TOKEN })
  expect(plan(settings, { Authorization: 'guess' }, true)).toEqual(plan(settings, TOKEN, true))
})
