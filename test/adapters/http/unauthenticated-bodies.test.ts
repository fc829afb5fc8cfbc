import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { beforeEach, afterEach, expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { HttpAdmission } from '../../../src/adapters/http/admission/http-admission.ts'
import { eventually } from '../../support/eventually.ts'
import { admissionOf, HttpFixture } from './fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const KIB = 1_024
/** The budget for request bodies. Unauthenticated clients may use a quarter of it. */
const BODIES = 4_096 * KIB
const CONFIGS = '/nacos/v1/cs/configs'

let admission: HttpAdmission
let fixture: HttpFixture
let port = 0
let key = ''
const sockets: Socket[] = []

/**
 * Requires authentication. `shop` may write configs; `nobody` is an account without permissions.
 */
beforeEach(async () => {
  admission = admissionOf({ bodiesBytesMax: BODIES })
  fixture = new HttpFixture({ admission })
  port = Number(new URL(await fixture.server.listen({ host: '127.0.0.1', port: 0 })).port)
  key = await addKey('shop', 'writer@public')
  await fixture.member.accountAdmin.setAdmin(ADMIN, parseAccountName('shop'), true)
  await fixture.member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
})

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy()
  await fixture[Symbol.asyncDispose]()
})

async function addKey(name: string, ...roles: readonly string[]): Promise<string> {
  const { accountAdmin } = fixture.member
  const account = parseAccountName(name)
  const fields = { name: account, password: undefined, isAdmin: false }
  await accountAdmin.create(ADMIN, { ...fields, roles: roles.map(parseRoleName) })
  const made = await accountAdmin.addKey(ADMIN, account, { endsAt: undefined, note: '' })
  return made ?? ''
}

/** Declares a form of `bytes` bytes and sends the first `sent` of them. */
async function post(path: string, bytes: number, sent: number, header = ''): Promise<Socket> {
  const socket = connect(port, '127.0.0.1')
  sockets.push(socket)
  socket.on('error', () => undefined)
  await once(socket, 'connect')
  const head = `POST ${path} HTTP/1.1\r\nHost: x\r\n${header}Content-Length: ${bytes}\r\n\r\n`
  socket.write(`${head}dataId=a&group=g&content=`.padEnd(head.length + sent, 'x'))
  return socket
}

async function firstLine(socket: Socket): Promise<string> {
  for await (const chunk of socket) return String(chunk).split('\r\n')[0] ?? ''
  return ''
}

test('unauthenticated clients cannot lock out authorized ones', async () => {
  for (let i = 0; i < 3; i++) await post(CONFIGS, 900 * KIB, 300 * KIB)
  await eventually(() => expect(admission.bodyBytes).toBeGreaterThan(800 * KIB))
  const rejected = await post(CONFIGS, 900 * KIB, 300 * KIB)
  expect(await firstLine(rejected)).toContain('503')
  // Credentials in the query, or in a header.
  for (const [query, header] of [
    [`?accessToken=${key}`, ''],
    ['', `Authorization: Bearer ${key}\r\n`],
    [`?username=shop&password=${key}`, ''],
  ]) {
    const known = await post(CONFIGS + query, 900 * KIB, 900 * KIB, header)
    expect(await firstLine(known)).toBe('HTTP/1.1 200 OK')
  }
  for (const socket of sockets.splice(0)) socket.destroy()
  await eventually(() => expect(admission.bodyBytes).toBe(0))
})

test('credentials are read from the body, as the Node.js client sends them', async () => {
  const form = `dataId=b&group=g&username=shop&password=${key}&content=${'y'.repeat(200 * KIB)}`
  expect((await fixture.request(`POST ${CONFIGS}`, form)).status).toBe(200)
})

test('a token without permission is denied before the body is read', async () => {
  const other = await addKey('nobody')
  for (const [token, reason] of [
    ['nonsense', 'token invalid!'],
    [other, 'authorization failed!'],
  ] as const) {
    const socket = await post(`${CONFIGS}?accessToken=${token}`, 900 * KIB, 100)
    let text = ''
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      text += String(chunk)
      if (text.includes(reason)) break
    }
    expect(text).toMatch(/^HTTP\/1\.1 403 /)
    // The connection serves the next request once all of this one was sent.
    socket.write(`${'x'.repeat(900 * KIB - 100)}GET /livez HTTP/1.1\r\nHost: x\r\n\r\n`)
    expect(await firstLine(socket)).toBe('HTTP/1.1 200 OK')
  }
  expect(fixture.member.access.denialCounts).toContainEqual(['http', 'invalid', 1])
})

test('with authentication disabled, every client may use the whole budget', async () => {
  await fixture.member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, true)
  for (let i = 0; i < 3; i++) await post(CONFIGS, 900 * KIB, 800 * KIB)
  await eventually(() => expect(admission.bodyBytes).toBeGreaterThan(2_300 * KIB))
  expect(new Map(admission.stats().refused).get('bodies')).toBe(0)
})
