import { expect, test, vi } from 'vitest'
import {
  isReadOnlyQuery,
  readProgress,
  type MysqlSession,
} from '../../../src/adapters/probes/mysql-role.ts'

test.each([
  ["show global variables where variable_name='read_only'", true],
  ['SHOW GLOBAL VARIABLES\n  WHERE `Variable_name` = "read_only";', true],
  ["show variables like 'read_only'", true],
  ["show variables like 'version'", false],
  ["show variables where variable_name != 'read_only'", false],
  ['select 1', false],
])('%j asks for a writable server: %s', (query, expected) => {
  expect(isReadOnlyQuery(query)).toBe(expected)
})

test.each([
  ['OFF', { 0: 3 }],
  ['ON', { 0: 3, 7: 500 }],
])('with read_only=%s, the position of a former MariaDB replica is %j', async (flag, position) => {
  const query = vi.fn<MysqlSession['query']>().mockResolvedValue([])
  const state = { read_only: flag, gtid_current_pos: '0-1-3,7-99-500', gtid_binlog_pos: '0-1-3' }
  expect(await readProgress({ queryIfAllowed: query }, new Map(Object.entries(state)))).toEqual({
    evidence: { position: '0-1-3,7-99-500' },
    replication: { position },
  })
})
