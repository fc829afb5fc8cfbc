import { expect, test } from 'vitest'
import { routingOf, usesRoles, type Routing } from '../../../src/core/registry/routing.ts'

function parse(metadata: Record<string, string>): Routing {
  return routingOf({ metadata: new Map(Object.entries(metadata)) })
}

function list(count: number, item: (i: number) => string, separator: string): string {
  return Array.from({ length: count }, (_, i) => item(i)).join(separator)
}

test('routes, names and splits are parsed, ignoring spaces and the case of a name', () => {
  const { route, names, errors } = parse({
    'dns.route': ' a = B , cluster=east ; * ',
    'dns.name.Web-V2': 'version=v2',
    'dns.split': 'image=web:2:0.5',
  })
  expect(errors).toEqual([])
  expect(route.steps).toEqual([
    [
      ['a', 'B'],
      ['cluster', 'east'],
    ],
    [],
  ])
  expect(route.split).toEqual([{ selector: [['image', 'web:2']], percent: 0.5 }])
  expect([...names.keys()]).toEqual(['web-v2'])
})

test.each([
  ['dns.route', '', 'KEY=VALUE'],
  ['dns.route', 'a=1;', 'KEY=VALUE'],
  ['dns.route', 'a==1', 'KEY=VALUE'],
  ['dns.route', 'a=1,a=2', 'repeats'],
  ['dns.route', 'role=master', 'primary or replica'],
  ['dns.route', list(5, () => '*', ';'), '4 steps'],
  ['dns.route', list(9, (i) => `k${i}=v`, ','), '8 pairs'],
  ['dns.route', `a=${'é'.repeat(120)}`, '240 bytes'],
  ['dns.split', 'a=1', 'SELECTOR:PERCENT'],
  ['dns.split', 'a=1:-5', 'SELECTOR:PERCENT'],
  ['dns.split', 'a=1:60;a=2:40.01', 'more than 100'],
  ['dns.split', list(9, (i) => `a=${i}:1`, ';'), '8 parts'],
  ['dns.name.a_b', '*', 'letters'],
  ['dns.name.a.b', '*', 'letters'],
  ['dns.name.h--x', '*', 'letters'],
  [`dns.name.${'a'.repeat(64)}`, '*', 'letters'],
  ['dns.name.ns1', '*', 'reserved'],
  ['dns.name.10-0-0-1', '*', 'reserved'],
])('%s = "%s" is invalid', (key, value, message) => {
  expect(parse({ [key]: value }).errors).toEqual([
    { key, message: expect.stringContaining(message) },
  ])
})

test('the first 16 names in sorted order are kept, whatever the order of the metadata', () => {
  const keys = Array.from({ length: 17 }, (_, i) => `dns.name.n${26 - i}`)
  const { names, errors } = parse(Object.fromEntries(keys.map((key) => [key, '*'])))
  expect([names.size, errors.map(({ key }) => key)]).toEqual([16, ['dns.name.n26']])
})

test.each([
  ['dns.route', 'zone=a;role=primary', true],
  ['dns.name.read', 'role=replica', true],
  ['dns.split', 'role=replica:50', true],
  ['dns.route', 'role=master', true],
  ['dns.route', 'team_role=primary', false],
])('%s = %s uses roles: %s', (key, value, expected) => {
  expect(usesRoles({ metadata: new Map([[key, value]]) })).toBe(expected)
})

test('an operator in a selector is literal text', () => {
  const { route } = parse({ 'dns.route': 'zone=a;version!=v2' })
  expect(route.steps).toEqual([[['zone', 'a']], [['version!', 'v2']]])
})
