import { createServer } from 'node:http'
import { expect, test } from 'vitest'
import type { ProbeResult } from '../../../src/core/health/check.ts'
import { listen, runCheck, summarize } from './fixture.ts'

const NODE = { state: 'running', patroni: { version: '4.0.4' } }

async function check(status: number, body: object | string): Promise<ProbeResult> {
  const text = typeof body === 'string' ? body : JSON.stringify({ ...NODE, ...body })
  const server = createServer(({ url }, response) => {
    response.writeHead(url === '/primary' ? status : 404).write(text.slice(0, -1))
    setImmediate(() => response.end(text.slice(-1)))
  })
  return await runCheck(await listen(server), { type: 'PATRONI' }, { reportsRole: true })
}

test.each<[string, number, object | string, string]>([
  ['holds the lock', 200, { role: 'primary' }, 'passed primary'],
  ['holds the lock before version 4', 200, { role: 'master' }, 'passed primary'],
  ['has lost the lock', 503, { role: 'primary' }, 'failed no_leader_lock'],
  ['holds the lock but is not promoted yet', 200, { role: 'replica' }, 'passed replica'],
  [
    'holds the lock but is restarting',
    200,
    { role: 'primary', state: 'stopped' },
    'failed not_running',
  ],
  ['leads a standby cluster', 503, { role: 'standby_leader' }, 'passed replica'],
  [
    'takes no reads',
    503,
    { role: 'replica', tags: { noloadbalance: true } },
    'failed no_load_balance replica',
  ],
  [
    'has that tag as a string',
    503,
    { role: 'replica', tags: { noloadbalance: 'true' } },
    'failed no_load_balance replica',
  ],
  ['is another JSON API', 200, '{"role":"primary","state":"running"}', 'failed protocol'],
  ['is a web page', 200, '<html>', 'failed protocol'],
  ['is behind a login', 401, '{}', 'failed status_401'],
])('a node that %s', async (_, status, body, expected) => {
  expect(summarize(await check(status, body))).toBe(expected)
})

test('a replica reports its evidence and its connection', async () => {
  const xlog = { received_location: 300, replayed_location: 255 }
  const node = { role: 'replica', timeline: 2, database_system_identifier: '7', xlog }
  expect(await check(503, { ...node, replication_state: 'in archive recovery' })).toMatchObject({
    isManaged: true,
    evidence: { timeline: '2', systemId: '7', position: '0/FF' },
    replication: { position: { log: 255 }, isConnected: false },
  })
})

test('the claim of a paused node without a lock is not the decision of a manager', async () => {
  const result = await check(200, { role: 'primary', pause: true, cluster_unlocked: true })
  expect([result.role, result.isManaged]).toEqual(['primary', undefined])
})
