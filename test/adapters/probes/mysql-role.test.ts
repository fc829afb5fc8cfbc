import { expect, test, vi } from 'vitest'
import {
  checkRole,
  readProgress,
  readReplica,
  readState,
  type MysqlSession,
} from '../../../src/adapters/probes/mysql-role.ts'
import { isReadOnlyQuery } from '../../../src/core/registry/checkers/read-only-query.ts'
import { PASSED } from '../../../src/core/health/check.ts'
import { selectChannel } from '../../../src/core/roles/channels.ts'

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

/** Returns a session of a MySQL server. Each channel is written as `NAME RECEIVER APPLIER`. */
function sessionWith(channels: readonly string[], memberState = 'ONLINE'): MysqlSession {
  const queryIfAllowed = async (sql: string) => {
    if (sql.includes('group_members')) return [{ member_id: '0', member_state: memberState }]
    if (!sql.includes('performance_schema')) return []
    return channels.map((channel) => {
      const [name = '', receiver = '', applier = ''] = channel.split(' ')
      const state = sql.includes('applier_status') ? applier : receiver
      return { channel_name: name, source_uuid: name, service_state: state }
    })
  }
  return { queryIfAllowed } as unknown as MysqlSession
}

const MEMBER = new Map(
  Object.entries({ read_only: 'ON', server_uuid: '0', group_replication_group_name: 'g' }),
)
const GROUP_STOPPED = ['group_replication_applier OFF OFF', 'group_replication_recovery OFF OFF']

// The source of the channel `a` is the primary.
test.each([
  [['a ON ON', 'b ON OFF'], true, true],
  [['a ON ON', 'b OFF OFF'], true, true],
  [['a ON OFF', 'b ON ON'], true, false],
  [['a CONNECTING ON', 'b ON ON'], false, false],
  [['b ON ON', 'c ON ON'], true, true],
  [['b ON ON', 'c ON OFF'], true, false],
  [['b ON ON', 'c OFF ON'], false, false],
  [[], false, false],
  [['b ON ON', ...GROUP_STOPPED], true, true],
  [
    ['group_replication_applier ON ON', 'group_replication_recovery OFF OFF', 'a OFF OFF'],
    true,
    true,
  ],
])(
  'a replica with the channels %j: connected %s, applying %s',
  async (channels, isConnected, isApplying) => {
    const { evidence: _, ...findings } = await readReplica(sessionWith(channels), MEMBER)
    const result = selectChannel({ ...PASSED, ...findings }, ['a'])
    expect(result).toMatchObject({
      isReplicating: isConnected,
      isApplying,
      replication: { isConnected },
    })
    expect(result.channels).toBeUndefined()
  },
)

test.each([
  [GROUP_STOPPED, 'no_quorum'],
  [[], ''],
  [[...GROUP_STOPPED, 'a ON ON'], ''],
])('a read-only server outside its group, with %j, has the error %j', async (channels, error) => {
  expect(await checkRole(sessionWith(channels, 'OFFLINE'), MEMBER)).toMatchObject({ error })
})

test.each([
  ['is ONLINE', { starts: 1, isOnline: true }, ''],
  ['has been told to join', { starts: 1 }, 'no_quorum'],
  ['joins when it boots', { variables: { group_replication_start_on_boot: 'ON' } }, 'no_quorum'],
  ['has never tried to join', {}, ''],
  ['is writable', { starts: 1, variables: { read_only: 'OFF' } }, ''],
])('without grants, a server with a group that %s is judged', async (_, given, error) => {
  const server = { starts: 0, isOnline: false, variables: {}, ...given }
  const queryIfAllowed = async (sql: string) => {
    if (sql.includes('performance_schema')) return undefined
    if (sql.startsWith('show')) {
      return [{ variable_name: 'Com_group_replication_start', value: `${server.starts}` }]
    }
    if (server.isOnline) return []
    throw Object.assign(new Error('not ONLINE'), { errno: 1123 })
  }
  const state = new Map([...MEMBER, ...Object.entries<string>(server.variables)])
  expect(await checkRole({ queryIfAllowed }, state)).toMatchObject({ error })
})
