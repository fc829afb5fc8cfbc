import { expect, test } from 'vitest'
import { ListParser } from '../../../src/adapters/bridge/list-parser.ts'
import { persistentChanges } from '../../../src/core/bridge/persistent-changes.ts'
import { ref } from '../../core/registry/build.ts'

const DB = ref('db')
const USUAL = { weight: 1, healthy: true, enabled: true, cluster: 'DEFAULT', metadata: {} }
const STORED = { ...USUAL, ip: '127.0.0.1', port: 1, persistent: true } as const
const INVALID = { ...STORED, metadata: { 'preserved.heart.beat.interval': '60000' } }

test('a persistent instance that becomes invalid does not count as deregistered', () => {
  const [parser, errors]: [ListParser, string[]] = [new ListParser(), []]
  const before = parser.parse(DB, [STORED], errors)
  const during = parser.parse(DB, [{ ...INVALID, healthy: false }], errors)
  expect(errors).toEqual([expect.stringContaining('127.0.0.1:1')])
  expect(during).toMatchObject([{ port: 1, healthy: false }])
  expect(persistentChanges(before, during)).toEqual([])
  expect(persistentChanges(during, parser.parse(DB, [], errors))).toMatchObject([
    { patch: undefined },
  ])
  expect(parser.parse(DB, [INVALID], errors)).toEqual([])
})
