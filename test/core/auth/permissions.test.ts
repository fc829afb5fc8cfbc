import { describe, expect, test } from 'vitest'
import { matchesGlob, parseGlob } from '../../../src/kernel/glob.ts'
import {
  actionOf,
  permissionCovers,
  parseRight,
  resourceOf,
  type RequiredPermission,
} from '../../../src/core/auth/permissions.ts'

const SERVICE = { subject: 'naming', namespace: 'dev', group: 'shop', name: 'orders' } as const
const CONFIG = { subject: 'config', namespace: 'dev', group: 'shop', name: 'orders' } as const

describe('a permission', () => {
  const cases: readonly [string, string, RequiredPermission, boolean][] = [
    ['dev:*:*', 'rw', { ...SERVICE, verb: 'write' }, true],
    ['dev:*:*', 'r', { ...SERVICE, verb: 'write' }, false],
    ['dev:*:*', 'w', { ...SERVICE, verb: 'read' }, false],
    ['dev:*:config/*', 'r', { ...CONFIG, verb: 'read' }, true],
    ['dev:*:config/*', 'r', { ...SERVICE, verb: 'read' }, false],
    ['dev:*:config/*', 'r', { ...CONFIG, namespace: 'prod', verb: 'read' }, false],
    ['dev:shop:naming/ord*', 'r', { ...SERVICE, verb: 'read' }, true],
    ['dev:shop:naming/pay*', 'r', { ...SERVICE, verb: 'read' }, false],
    // A dot is literal.
    ['dev:shop:naming/a.b', 'r', { ...SERVICE, name: 'a-b', verb: 'read' }, false],
    ['dev:shop:naming/a.b', 'r', { ...SERVICE, name: 'a.b', verb: 'read' }, true],
    // Both spellings of the public namespace.
    [':*:*', 'r', { ...SERVICE, namespace: 'public', verb: 'read' }, true],
    ['public:*:*', 'r', { ...SERVICE, namespace: 'public', verb: 'read' }, true],
    [':*:*', 'r', { ...SERVICE, verb: 'read' }, false],
    ['*:*:*', 'r', { ...SERVICE, verb: 'read' }, true],
    ['*', 'rw', { ...CONFIG, verb: 'write' }, true],
    // Separators inside a name must not match another resource.
    ['dev:*:config/*', 'rw', { ...SERVICE, name: 'x:config/y', verb: 'write' }, false],
    ['dev:a:*', 'rw', { ...SERVICE, group: 'a:b', verb: 'write' }, false],
    // A list requires permission for everything it may contain.
    ['dev:*:*', 'r', { subject: 'naming', namespace: 'dev', verb: 'read' }, true],
    ['dev:shop:*', 'r', { subject: 'naming', namespace: 'dev', verb: 'read' }, false],
    ['dev:shop:*', 'r', { subject: 'naming', namespace: 'dev', group: 'shop', verb: 'read' }, true],
    [
      'dev:shop:naming/o*',
      'r',
      { subject: 'naming', namespace: 'dev', group: 'shop', verb: 'read' },
      false,
    ],
  ]
  test.each(cases)('%s %s on %o: %s', (resource, action, need, expected) => {
    expect(permissionCovers(parseRight(resource, action), need)).toBe(expected)
  })

  test.each([
    [':*:*', 'public:*:*'],
    ['dev:*:*', 'dev:*:*'],
    ['dev:shop:naming/*', 'dev:shop:naming/*'],
    ['dev:a:b:config/x/y', 'dev:a:b:config/x/y'],
    ['*', '*:*:*'],
  ])('%s is formatted as %s', (resource, formatted) => {
    const permission = parseRight(resource, 'rw')
    expect(resourceOf(permission)).toBe(formatted)
    expect(parseRight(formatted, 'rw')).toEqual(permission)
    expect(actionOf(permission)).toBe('rw')
  })

  test.each([
    ['', 'r'],
    ['dev', 'r'],
    ['dev:shop', 'r'],
    ['dev:shop:secrets/*', 'r'],
    ['de v:*:*', 'r'],
    ['dev:*:*', 'x'],
    ['dev:*:*', ''],
    [`dev:*:naming/${'x'.repeat(2_000)}`, 'r'],
  ])('%s %s is rejected', (resource, action) => {
    expect(() => parseRight(resource, action)).toThrow(/resource|NAMESPACE|action/)
  })
})

describe('a pattern', () => {
  test.each([
    ['*', '', true],
    ['a*', 'a', true],
    ['a*a', 'a', false],
    ['a*a', 'aa', true],
    ['*b*', 'abc', true],
    ['*b*c', 'abcbc', true],
    ['a*b*c', 'acb', false],
    ['a*bc*c', 'abc', false],
    ['A', 'a', false],
  ])('%s and %s: %s', (pattern, text, expected) => {
    expect(matchesGlob(text, parseGlob(pattern))).toBe(expected)
  })
})
