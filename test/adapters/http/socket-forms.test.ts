import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

// These forms travel over a socket, so that they arrive in pieces.

const INSTANCE = '/nacos/v1/ns/instance'
const WHO = 'serviceName=x&ip=1.1.1.1&port=80'

interface SendOptions {
  readonly method?: string
  readonly path?: string
  readonly headers?: Readonly<Record<string, string>>
}

/** Sends a form in chunks, one per tick. */
async function send(
  fixture: HttpFixture,
  form: readonly Buffer[],
  options: SendOptions = {},
): Promise<string> {
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const { method = 'POST', path = INSTANCE, headers = {} } = options
  const length = form.reduce((sum, piece) => sum + piece.length, 0)
  const outgoing = request(`${url}${path}`, {
    method,
    headers: { 'content-length': length, ...headers },
  })
  const answer = new Promise<string>((resolve, reject) => {
    outgoing.on('error', reject)
    outgoing.on('response', (response) => {
      text(response).then((body) => resolve(`${response.statusCode} ${body}`), reject)
    })
  })
  for (const piece of form) {
    await new Promise<void>((resolve) => void outgoing.write(piece, () => resolve()))
  }
  outgoing.end()
  return answer
}

test.each([
  ['application/x-www-form-urlencoded'],
  ['application/x-www-form-urlencoded; charset=utf8'],
  ['application/json'],
  ['multipart/form-data'],
  [';;;'],
])('a short form is read regardless of its Content-Type: %s', async (type) => {
  await using fixture = new HttpFixture()
  const headers = { 'content-type': type }
  expect(await send(fixture, [Buffer.from(WHO)], { headers })).toBe('200 ok')
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+')
  await expect.poll(() => fixture.observed).toContain(`POST ${INSTANCE} 200 true`)
})

test('a short form may arrive in chunks that split a character', async () => {
  await using fixture = new HttpFixture()
  const form = Buffer.from(`${WHO}&metadata={"名":"é"}`)
  const pieces = Array.from(form, (byte) => Buffer.from([byte]))
  expect(await send(fixture, pieces)).toBe('200 ok')
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}`)).toMatchObject({ metadata: { 名: 'é' } })
})

test('a short form may be in GBK', async () => {
  await using fixture = new HttpFixture()
  const form = `dataId=a&group=G&content=%D6%D0`
  const headers = { 'content-type': 'application/x-www-form-urlencoded;charset=GBK' }
  const path = '/nacos/v1/cs/configs'
  expect(await send(fixture, [Buffer.from(form)], { path, headers })).toBe('200 true')
  expect(await fixture.text(`GET ${path}?dataId=a&group=G`)).toBe('中')
})

test('an error in a short form is answered as any other', async () => {
  await using fixture = new HttpFixture()
  expect(await send(fixture, [Buffer.from('ip=1.1.1.1')])).toBe(
    "400 Param 'serviceName' is required.",
  )
})

test('a truncated form changes nothing, and the connection is released', async () => {
  await using fixture = new HttpFixture()
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const outgoing = request(`${url}${INSTANCE}`, {
    method: 'POST',
    headers: { 'content-length': 99 },
  })
  outgoing.on('error', () => undefined)
  await new Promise<void>((resolve) => void outgoing.write(WHO, () => resolve()))
  await expect.poll(() => fixture.admission.stats().connections).toBe(1)
  outgoing.destroy()
  await expect.poll(() => fixture.admission.stats().connections).toBe(0)
  expect(await fixture.hosts('serviceName=x')).toBe('')
})
