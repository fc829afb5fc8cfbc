import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, test, vi } from 'vitest'
import { CairnError } from '../../../../src/kernel/errors.ts'
import { admissionOf, HttpFixture } from '../fixture.ts'
import { LISTENER, listen, poll } from './long-poll.ts'

const MIB = 2 ** 20

/** Builds a listener list of 10,000 configs with maximal names, all with outdated MD5s. */
function allChanged(): string {
  const record = `${':'.repeat(128)}%02old%02${'a'.repeat(60)}%01`
  return Array.from({ length: 10_000 }, (_, i) => `${':'.repeat(250)}${i}%02${record}`).join('')
}

test('a large listener response is accounted for until it is read', async () => {
  const admission = admissionOf()
  await using fixture = new HttpFixture({ admission })
  const socket = await poll(await listen(fixture), allChanged())
  await expect.poll(() => admission.stats().responseBytes).toBeGreaterThan(8 * MIB)
  socket.destroy()
  await expect.poll(() => admission.stats().responseBytes).toBe(0)
})

test("changes returned in headers stay within the client's header limit", async () => {
  await using fixture = new HttpFixture()
  const { headers } = await fixture.request(`POST ${LISTENER}`, `Listening-Configs=${allChanged()}`)
  expect(JSON.stringify(headers).length).toBeLessThan(64 * 1_024)
  expect(headers['probe-modify-response-new']).toMatch(/^%3A.*%01$/)
})

test('a listener list over the quota is rejected before it is read', async () => {
  await using fixture = new HttpFixture()
  const full = new CairnError('overloaded', 'no room for lists')
  const admit = vi.spyOn(fixture.member.watches, 'checkListSize').mockImplementation(() => {
    throw full
  })
  const socket = connect({ host: '127.0.0.1', port: await listen(fixture) })
  socket.write(`POST ${LISTENER} HTTP/1.1\r\nHost: x\r\nContent-Length: 20000\r\n\r\nListening`)
  const [answer] = await once(socket, 'data')
  socket.destroy()
  expect(String(answer)).toMatch(/^HTTP\/1\.1 503 [^]*no room for lists/)
  expect(admit).toHaveBeenCalledExactlyOnceWith(20_000)
})
