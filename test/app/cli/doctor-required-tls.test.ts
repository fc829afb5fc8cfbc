import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import { expect, test } from 'vitest'
import type { CommandContext } from '../../../src/app/cli/command-types.ts'
import { findServer } from '../../../src/app/cli/doctor/find-server.ts'
import { checkGrpc } from '../../../src/app/cli/doctor/port-checks.ts'
import type { DoctorArgs } from '../../../src/app/cli/doctor/usage.ts'
import { checkServer } from '../../../src/app/cli/doctor/server-checks.ts'
import { probeServer, REQUIRES_TLS } from '../../../src/app/remote/server-list.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'
import { GOOD } from '../../support/tls-fixture.ts'

test('the doctor names an untrusted CA at the gRPC port and at other members', async () => {
  await using server = createServer(GOOD).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const grpc = await checkGrpc({ host: '127.0.0.1', port: port - 1_000, isTls: true })
  expect(grpc.advice).toContain('private CA')
  const urls = ['a', 'b'].map((path) => `https://127.0.0.1:${port}/${path}`)
  const context = { servers: { urls } } as unknown as CommandContext
  const { findings } = await findServer({} as DoctorArgs, context)
  expect(findings[1]?.advice).toBe(grpc.advice)
  expect(findings[1]?.message).not.toContain('--use-system-ca')
})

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
