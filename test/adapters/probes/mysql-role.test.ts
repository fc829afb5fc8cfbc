import { expect, test, vi } from 'vitest'
import {
  checkRole,
  isReadOnlyQuery,
  readProgress,
  readState,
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

test.each([
  ['none', ''],
  ['/usr/lib/libgalera_smm.so', 'no_quorum'],
])(
  'a disconnected server with the Galera provider %s has the error %j',
  async (provider, error) => {
    const values = {
      read_only: 'OFF',
      wsrep_on: 'ON',
      wsrep_provider: provider,
      wsrep_cluster_status: 'Disconnected',
    }
    const query = async (sql: string) =>
      Object.entries(values)
        .filter(([name]) => sql.includes(`'${name}'`))
        .map(([name, value]) => ({ variable_name: name, value }))
    expect(await checkRole({ queryIfAllowed: query }, await readState({ query }))).toMatchObject({
      error,
    })
  },
)

test.each([
  ['ON', 'NONE', ''],
  ['ON', 'ALL', 'mysql_1047'],
  ['ON', 'ALL_KILL', 'mysql_1047'],
  ['OFF', 'ALL', ''],
])(
  'with wsrep_on=%s and wsrep_reject_queries=%s, the error is %j',
  async (isOn, rejects, error) => {
    const state = { read_only: 'OFF', wsrep_on: isOn, wsrep_reject_queries: rejects }
    const session = { queryIfAllowed: vi.fn<MysqlSession['query']>() }
    expect(await checkRole(session, new Map(Object.entries(state)))).toMatchObject({ error })
  },
)

test.each([
  ['ON', '0-1-3,0-2-8', { '0-1': 5, '0-2': 8 }],
  ['OFF', '', undefined],
  ['ON', '0-1-3,'.repeat(200) + '0-2-8', undefined],
])("MariaDB's last writes with log_bin=%s need a whole state (%#)", async (isOn, gtids, writes) => {
  const positions = { gtid_current_pos: '0-2-8', gtid_slave_pos: '0-1-5', gtid_binlog_state: gtids }
  const state = new Map(Object.entries({ ...positions, log_bin: isOn }))
  const session = { queryIfAllowed: vi.fn<MysqlSession['query']>() }
  expect((await readProgress(session, state)).lastWrites).toEqual(writes)
})
