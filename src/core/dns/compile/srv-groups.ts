import type { Instance } from '../../registry/instance.ts'
import { latin1 } from '../name.ts'
import { SECTION, SRV_SET } from '../table/layout.ts'
import type { BlockBuilder } from './block-builder.ts'
import { protocolToken } from './record-targets.ts'

/**
 * An SRV record that has been written to a service's compiled data. `record` is its offset there.
 */
export interface SrvRow {
  readonly instance: Instance
  readonly record: number
  readonly weight: number
}

/**
 * Maximum length of the port or protocol in a query label such as `_8080` or `_http`: the 63-octet
 * label limit minus the `_`.
 */
const KEY_MAX = 62
/**
 * Matches a port number. A query for `_8080._tcp` always selects a port, even if a protocol is
 * named `8080`.
 */
const PORT = /^(?:0|[1-9]\d{0,4})$/
const UTF8 = new TextEncoder()

/**
 * Reserves space for a list from which SRV records are sampled by weight, and returns its offset.
 * The list holds the running totals of the weights, followed by the records' offsets.
 */
export function reserveSrvTable(builder: BlockBuilder, rows: number): number {
  builder.align()
  return builder.skip(rows * 12)
}

export function fillSrvTable(builder: BlockBuilder, table: number, rows: readonly SrvRow[]): void {
  let sum = 0
  for (const [i, { record, weight }] of rows.entries()) {
    sum += weight
    builder.setFloat64(table + i * 8, sum)
    builder.setInt32(table + rows.length * 8 + i * 4, record)
  }
}

/**
 * Builds a separate list of SRV records for each port and each protocol, so that a query such as
 * `_http._tcp` need not scan all instances. `fullTable` is the offset of the list of all records,
 * which is reused if a port or protocol matches them all.
 */
export function buildSrvGroups(
  builder: BlockBuilder,
  section: number,
  fullTable: number,
  rows: readonly SrvRow[],
  hasTokens: boolean,
): void {
  const groups = groupsOf(rows, hasTokens)
  builder.align()
  const at = builder.skip(groups.length * SRV_SET.SIZE)
  builder.setInt32(section + SECTION.GROUP_COUNT, groups.length)
  builder.setInt32(section + SECTION.GROUPS, at)
  for (const [i, [key, members]] of groups.entries()) {
    const hasAll = members.length === rows.length
    const table = hasAll ? fullTable : reserveSrvTable(builder, members.length)
    if (!hasAll) fillSrvTable(builder, table, members)
    const group = at + i * SRV_SET.SIZE
    builder.setInt32(group + SRV_SET.COUNT, members.length)
    builder.setInt32(group + SRV_SET.TABLE, table)
    builder.setInt32(group + SRV_SET.KEY, builder.pushText(key))
  }
}

type Group = readonly [key: string, members: readonly SrvRow[]]

/**
 * Groups SRV records by port and, separately, by protocol. Returns the groups sorted bytewise by
 * their key, such as `8080` or `http`.
 */
function groupsOf(rows: readonly SrvRow[], hasTokens: boolean): readonly Group[] {
  const port = rows[0]?.instance.port
  if (port === undefined) return []
  // Common case: a single port and no declared protocol.
  if (!hasTokens && rows.every(({ instance }) => instance.port === port)) {
    return [[String(port), rows]]
  }
  const ports = Map.groupBy(rows, ({ instance }) => instance.port)
  const tokens = Map.groupBy(rows, ({ instance }) => protocolToken(instance.metadata) ?? '')
  const groups: Group[] = [...ports].map(([port, members]) => [String(port), members])
  for (const [token, members] of tokens) {
    if (token !== '' && !PORT.test(token)) groups.push([token, members])
  }
  return groups
    .map((group) => ({ group, octets: latin1(UTF8.encode(group[0])) }))
    .filter(({ octets }) => octets.length <= KEY_MAX)
    .toSorted((a, b) => (a.octets < b.octets ? -1 : 1))
    .map(({ group }) => group)
}
