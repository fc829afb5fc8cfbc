import { describe, expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, type TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const SERVICE = 'serviceName=orders&ip=10.0.0.7&port=8080'

interface Answer {
  readonly status: number
  readonly text: string
}

async function post({ url }: TestServer, path: string, form: object = {}): Promise<Answer> {
  const body = new URLSearchParams({ ...form })
  const response = await sendRequest(`${url}${path}`, { method: 'POST', body })
  return { status: response.status, text: await response.text() }
}

/** Returns the access token, or an empty string if the login is rejected. */
async function logIn(server: TestServer, username: string): Promise<string> {
  const { text } = await post(server, '/nacos/v1/auth/login', { username, password: PASSWORD })
  return /"accessToken":"([^"]+)/.exec(text)?.[1] ?? ''
}

const PASSWORD = 'a long secret'

describe.skipIf(!hasOpenssl || !hasEtcd)(`logins of a cluster ${NO_ETCD}:`, () => {
  test('an account works at all members, also while nothing can be written', async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'])
    const [a, b, c] = cluster.servers
    if (a === undefined || b === undefined || c === undefined)
      throw new Error('a member is missing')
    const add = (username: string, more: object): Promise<Answer> =>
      post(a, '/cairn/v1/users', { username, password: PASSWORD, ...more })
    await add('ops', { admin: 'true' })
    for (const name of ['shop', 'late']) await add(name, { role: 'client@public' })
    await post(b, '/cairn/v1/access/close')
    let token = ''
    await eventually(async () => {
      token = await logIn(c, 'shop')
      expect(token.split('.')).toHaveLength(3)
    })
    const register = (server: TestServer, accessToken: string): Promise<Answer> =>
      post(server, `/nacos/v1/ns/instance?${SERVICE}`, { accessToken })
    for (const server of cluster.servers) {
      await eventually(async () => expect((await register(server, token)).status).toBe(200))
      expect((await register(server, 'other')).status).toBe(403)
    }
    const admin = await logIn(a, 'ops')
    using _ = await cluster.etcd.pause()
    // This account has not logged in before.
    const late = await logIn(b, 'late')
    expect((await register(c, late)).status).toBe(200)
    expect((await register(c, 'other')).status).toBe(403)
    const refused = await post(a, '/cairn/v1/users', { username: 'new', accessToken: admin })
    expect([503, 504]).toContain(refused.status)
  })
})
