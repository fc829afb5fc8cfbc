import { expect, test } from 'vitest'
import {
  fieldsOf,
  toCheck,
  toCheckForm,
} from '../../src/console/pages/service-detail/check-form.ts'
import {
  suggestSelectors,
  toRoutingForm,
  withRouting,
} from '../../src/console/pages/service-detail/routing-form.ts'
import { checkToJson, parseCheck } from '../../src/core/registry/checkers/check-json.ts'
import {
  CHECK_TYPES,
  isCheckerType,
  optionsOf,
} from '../../src/core/registry/checkers/check-types.ts'

const CA = '-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n'

test.each(Object.keys(CHECK_TYPES).filter(isCheckerType))(
  'the form has every option of %s',
  (type) => {
    expect(fieldsOf(type.toLowerCase()).toSorted()).toEqual(optionsOf(type).toSorted())
  },
)

test.each([
  { type: 'of_a_newer_server', interval: '5s', depth: 3 },
  { type: 'tcp', interval: '5s', depth: 3 },
])('the form keeps what it does not know: $type', (stored) => {
  const form = toCheckForm(stored)
  expect(toCheck(form, stored)).toEqual(stored)
  expect(toCheck({ ...form, type: 'none' }, stored)).toEqual({ type: 'none' })
})

test('an emptied field removes a stored option', () => {
  const stored = { type: 'tcp', interval: '5s' }
  expect(toCheck({ type: 'tcp', interval: '' }, stored)).toStrictEqual({ type: 'tcp' })
})

test.each([
  { type: 'tcp', interval: '2m', timeout: '750ms', rise: 1, fall: 10, port: 81 },
  { type: 'http', path: '/up', headers: { Host: 'web:80', A: '' }, status: ['2xx', 401] },
  { type: 'https', status: 204, server_name: 'web.example', ca: CA, verify: false },
  { type: 'mysql', user: '007', query: 'select\n2' },
  { type: 'postgres', database: 'true', tls: false },
])('saving an untouched form changes nothing: $type', (check) => {
  expect(checkToJson(parseCheck(toCheck(toCheckForm(check))).checker)).toEqual(check)
})

test('fields of other types are dropped, and invalid text reaches the validation', () => {
  expect(toCheck({ type: 'tcp', path: '/up', password: 'secret' })).toEqual({ type: 'tcp' })
  expect(() => parseCheck(toCheck({ type: 'http', headers: 'Host' }))).toThrow('option headers')
  expect(() => parseCheck(toCheck({ type: 'tcp', rise: '1.5' }))).toThrow('option rise')
})

test('the routing form replaces only the routing keys', () => {
  const others = { team: 'shop', 'dns.ttl': '5s' }
  const metadata = {
    ...others,
    'dns.route': 'cluster=a;*',
    'dns.split': 'image=web:2:5;zone=b:0.5',
    'dns.name.web-b': 'zone=b',
    'dns.fail_open': 'false',
  }
  expect(withRouting(metadata, toRoutingForm(metadata))).toEqual(metadata)
  const split = [
    ['version=v2', '5 %'],
    ['', ''],
  ] as const
  expect(withRouting(metadata, { ...toRoutingForm({}), split })).toEqual({
    ...others,
    'dns.split': 'version=v2:5',
  })
})

test('the rarest version is suggested as the canary', () => {
  const instances = ['1.9', '1.9', '1.10'].map((version, i) => ({
    cluster: i === 0 ? 'HZ' : 'SH',
    metadata: { version, app: 'web', 'preserved.id': `${i}`, methods: `a,${i}` },
  }))
  const versions = ['version=1.10', 'version=1.9']
  expect(suggestSelectors(instances)).toEqual([...versions, 'cluster=HZ', 'cluster=SH'])
  expect(suggestSelectors(instances.slice(1))).toEqual(versions)
})
