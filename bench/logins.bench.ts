import { fileURLToPath } from 'node:url'
import { requireAuthentication, post, ROLE } from './access/secured-server.ts'
import { PASSWORD, accountOf, type LoginLoadPlan, type LoginLoadResult } from './access/load.ts'
import { registerProbed, startProbe } from './access/probe-process.ts'
import { formatTable, round, type Row } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import { CLIENT_CORE, describeMachine, pinSelf, run, sleep } from './process.ts'

// `node bench/logins.bench.ts [CASE…]` starts many clients at once: without a login, with one
// shared account, and with one account each. It measures the total time and another client's DNS
// and heartbeat latency. The server and the clients have one core each.

const CASES: readonly Omit<LoginLoadPlan, 'httpPort'>[] = [
  { clients: 10_000, accounts: undefined },
  { clients: 10_000, accounts: 'one' },
  { clients: 1_000, accounts: undefined },
  { clients: 1_000, accounts: 'own' },
]
const WITHIN_MS = 600_000
/** Number of accounts created concurrently. */
const ACCOUNT_BATCH = 20

async function addAccounts(httpPort: number, plan: Omit<LoginLoadPlan, 'httpPort'>): Promise<void> {
  const url = `http://127.0.0.1:${httpPort}/cairn/v1/users`
  const count = plan.accounts === 'own' ? plan.clients : 1
  for (let first = 0; first < count; first += ACCOUNT_BATCH) {
    const some = Array.from({ length: Math.min(ACCOUNT_BATCH, count - first) }, (_, i) => first + i)
    await Promise.all(
      some.map((client) => {
        const username = accountOf(plan, client)
        return post(url, { username, password: PASSWORD, role: ROLE })
      }),
    )
  }
}

const CROWD = fileURLToPath(new URL('access/load.ts', import.meta.url))

async function measure(plan: Omit<LoginLoadPlan, 'httpPort'>): Promise<Row> {
  const cairn = await startCairn()
  await using _ = cairn.subject
  const { httpPort } = cairn
  const hasLogin = plan.accounts !== undefined
  if (hasLogin) await addAccounts(httpPort, plan)
  await registerProbed(httpPort)
  const token = hasLogin ? await requireAuthentication(httpPort, 'probe') : ''
  const stopProbe = startProbe(cairn, CLIENT_CORE, token)
  await sleep(2_000)
  const planJson = JSON.stringify({ ...plan, httpPort })
  const crowd = await run(
    ['taskset', '-c', String(CLIENT_CORE), process.execPath, CROWD, planJson],
    WITHIN_MS,
  )
  const waited = await stopProbe()
  const { ms, repeated } = JSON.parse(crowd) as LoginLoadResult
  return {
    clients: String(plan.clients),
    accounts: plan.accounts ?? 'no login',
    'all ready after, s': round(ms / 1_000, 1),
    retries: reasonsOf(repeated),
    ...waited,
  }
}

function reasonsOf(repeated: LoginLoadResult['repeated']): string {
  const reasons = Object.entries(repeated).map(([reason, count]) => `${count} ${reason}`)
  return reasons.length === 0 ? '0' : reasons.join(', ')
}

await pinSelf()
console.error(describeMachine())
const rows: Row[] = []
// Numbers of cases, from 1 on; by default all.
const wanted = process.argv.slice(2).map(Number)
for (const plan of CASES.filter((_, i) => wanted.length === 0 || wanted.includes(i + 1))) {
  rows.push(await measure(plan))
  console.error(rows.at(-1))
}
console.log(formatTable(rows))
