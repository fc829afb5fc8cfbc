import { ANONYMOUS, parseAccountName, parseRoleName } from '../src/core/auth/ids.ts'
import { parseGroupName, parseNamespaceId, parseServiceName } from '../src/core/registry/ids.ts'
import { internalGrant } from '../src/engine/auth/authorizer.ts'
import type { Action } from '../src/engine/auth/actions.ts'
import { NO_CREDENTIALS } from '../src/engine/auth/authenticator.ts'
import { build } from '../test/engine/build.ts'
import { formatTable, median, round } from './dns/report.ts'

// `node bench/authorization.bench.ts` measures the cost of authorization per heartbeat and per list
// request, in µs of thread CPU time, which other processes barely affect. It alternates between
// authentication disabled and required.

const ADMIN = internalGrant({ action: 'admin' })
const BATCH = 2_000
const ROUNDS = 50

const namespace = parseNamespaceId('')
const group = parseGroupName('')
const service = { namespace, group, name: parseServiceName('orders') }
const ACTIONS: Readonly<Record<string, Action>> = {
  heartbeat: { action: 'write', service },
  list: { action: 'read', service },
}

const open = build().member
const closed = build().member
const shop = { name: parseAccountName('shop'), password: 'a long secret', isAdmin: false }
await closed.accountAdmin.create(ADMIN, { ...shop, roles: [parseRoleName('client@public')] })
const ops = { name: parseAccountName('ops'), password: 'a long secret', isAdmin: true }
await closed.accountAdmin.create(ADMIN, { ...ops, roles: [] })
await closed.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
const { token = '' } = await closed.sessions.login('shop', 'a long secret', '')

/** The token as bytes, so that each request decodes a new string as it would from the wire. */
const header = Buffer.from(token)

function measureAuthorize(member: typeof open, action: Action, hasLogin: boolean): number {
  const before = process.threadCpuUsage()
  for (let i = 0; i < BATCH; i++) {
    const sent = hasLogin ? header.toString('latin1') : ''
    void member.access.authorize(action, '10.0.0.1', { ...NO_CREDENTIALS, token: sent })
  }
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / BATCH
}

const rows = Object.entries(ACTIONS).map(([request, wanted]) => {
  const times = { without: new Array<number>(), login: new Array<number>() }
  for (let i = 0; i < ROUNDS; i++) {
    times.without.push(measureAuthorize(open, wanted, false))
    times.login.push(measureAuthorize(closed, wanted, true))
  }
  return {
    request,
    'open, µs': round(median(times.without), 2),
    'with a login, µs': round(median(times.login), 2),
  }
})
console.log(formatTable(rows))
process.exit()
