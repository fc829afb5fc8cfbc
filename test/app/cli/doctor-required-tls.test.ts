import { expect, test } from 'vitest'
import { checkServer } from '../../../src/app/cli/doctor/server-checks.ts'
import { probeServer, REQUIRES_TLS } from '../../../src/app/remote/server-list.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'

test("the doctor and server lists pass on a server's demand for TLS", async () => {
  await using fixture = new HttpFixture({ requireTls: true })
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  // Connections within a host are exempt.
  fixture.server.server.prependListener('connection', (socket) => {
    Object.defineProperty(socket, 'remoteAddress', { value: '203.0.113.7' })
  })
  expect(await checkServer(url, undefined)).toMatchObject({
    findings: [{ message: `${url} ${REQUIRES_TLS}` }],
    needsTls: true,
  })
  expect((await probeServer(url, new AbortController().signal)).problem).toBe(REQUIRES_TLS)
})
