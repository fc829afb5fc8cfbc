import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer } from 'node:tls'
import { expect, test } from 'vitest'
import { toNodeTlsOptions } from '../../src/client/tls.ts'
import { hasOpenssl, makeIssuedCertificate } from '../support/certificate.ts'

test.skipIf(!hasOpenssl)('tls.ca may hold an issuing CA without its root', async () => {
  const { ca, cert, key } = makeIssuedCertificate()
  await using server = createServer({ cert, key }, (socket) => socket.end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const socket = connect({ host: '127.0.0.1', port, ...toNodeTlsOptions({ ca }) }).resume()
  await once(socket, 'secureConnect')
  expect(socket.authorized).toBe(true)
})
