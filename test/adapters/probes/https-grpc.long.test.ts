import { readFileSync } from 'node:fs'
import { ServerCredentials } from '@grpc/grpc-js'
import { HealthImplementation } from 'grpc-health-check'
import { expect, test } from 'vitest'
import { hasOpenssl } from '../../support/certificate.ts'
import { createKeyPair, runCheck, summarize } from './fixture.ts'
import { startGrpc } from './grpc-server.ts'
import { HAS_NGINX, startNginx } from './nginx.ts'

const LONG_NAME = `shop.${'x'.repeat(200)}`

test('a gRPC check follows the status of a grpc-js server', async () => {
  const health = new HealthImplementation({ '': 'SERVING', [LONG_NAME]: 'NOT_SERVING' })
  const port = await startGrpc(ServerCredentials.createInsecure(), health)
  const check = async (service: string, at = port) =>
    summarize(await runCheck(at, { type: 'GRPC', service }))
  expect(await check('')).toBe('passed')
  expect(await check(LONG_NAME)).toBe('failed not_serving')
  health.setStatus(LONG_NAME, 'SERVING')
  expect(await check(LONG_NAME)).toBe('passed')
  expect(await check('unknown')).toBe('failed grpc_5')
  expect(await check('', await startGrpc(ServerCredentials.createInsecure()))).toBe(
    'failed grpc_12',
  )
})

test.skipIf(!hasOpenssl)('a gRPC check works over TLS', async () => {
  const { cert, key } = createKeyPair()
  const pair = { cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }
  const health = new HealthImplementation({ '': 'SERVING' })
  const port = await startGrpc(ServerCredentials.createSsl(null, [pair]), health)
  const checker = { type: 'GRPC', service: '', tls: true, ca: cert } as const
  const certificateExpiresAt = expect.any(Number) as number
  expect(await runCheck(port, checker)).toEqual({
    outcome: 'passed',
    error: '',
    certificateExpiresAt,
  })
  expect(await runCheck(port, { ...checker, serverName: 'other.test' })).toMatchObject({
    error: 'certificate_name',
  })
  expect(await runCheck(port, { type: 'GRPC', service: '' })).toMatchObject({ outcome: 'failed' })
})

test.skipIf(!HAS_NGINX)(
  `an HTTPS check selects nginx's virtual host ${HAS_NGINX ? '' : '(skipped: no nginx)'}`,
  async () => {
    await using nginx = await startNginx()
    const ca = readFileSync(nginx.cert, 'utf8')
    const checker = { type: 'HTTPS', path: '/', headers: [], expected: 200, ca } as const
    expect(summarize(await runCheck(nginx.port, checker))).toBe('failed status_421')
    expect(summarize(await runCheck(nginx.port, checker, { host: 'localhost' }))).toBe('passed')
    expect(summarize(await runCheck(nginx.port, { ...checker, type: 'HTTP' }))).toBe(
      'failed status_400',
    )
  },
)
