import { hostname } from 'node:os'
import { expect, test } from 'vitest'
import { ownerOf } from '../../../src/app/cli/unit/instances.ts'
import { parseUnitCommand } from '../../../src/app/cli/unit/usage.ts'
import { parseOwner } from '../../../src/core/registry/owners.ts'

test("a unit's owner is the host's address and the unit name", () => {
  expect(ownerOf('10.0.0.11', 'nginx')).toBe('10.0.0.11/nginx')
  expect(ownerOf('fd00::1', 'postgresql@15-main')).toBe('fd00::1/postgresql@15-main')
})

test('a loopback address, which all hosts share, is replaced with the host name', () => {
  expect(ownerOf('127.0.0.1', 'nginx')).toBe(`${hostname()}/nginx`)
  expect(ownerOf('::1', 'nginx')).toBe(`${hostname()}/nginx`)
})

test('escaped and long unit names have valid and distinct owners', () => {
  const units = [String.raw`a\x2db`, 'a_x2db', `${'a'.repeat(200)}1`, `${'a'.repeat(200)}2`]
  const owners = units.map((unit) => parseOwner(ownerOf('10.0.0.11', unit)))
  expect(new Set(owners).size).toBe(units.length)
})

test.each([
  [['strat', 'nginx', 'nginx.toml'], /did you mean start/],
  [['start', 'nginx'], /^usage: cairn unit start UNIT FILE$/],
  [['stop', 'nginx', 'nginx.toml', 'more'], /^usage: cairn unit stop UNIT FILE$/],
])('cairn unit %j is a usage error', (args, message) => {
  expect(parseUnitCommand(args, new Map(), {})).toMatch(message)
})
