import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { isIP, type AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect, createServer } from 'node:tls'
import { expect, test } from 'vitest'
import {
  createAuthority,
  issueCertificate,
  type CertificateKeyPair,
} from '../../../src/adapters/certificates/authority.ts'

const NOW = new Date()
const YEAR_MS = 365 * 86_400_000

test('a member certificate is valid for its address, its name and localhost', async () => {
  const authority = await createAuthority(NOW)
  const { cert, key } = await issueCertificate(authority, { name: 'a', hosts: ['10.0.0.1'] }, NOW)
  const read = new X509Certificate(cert)
  expect(read.subject).toBe('CN=a')
  expect(read.checkIssued(new X509Certificate(authority.cert))).toBe(true)
  expect(read.verify(new X509Certificate(authority.cert).publicKey)).toBe(true)
  expect(read.checkPrivateKey(createPrivateKey(key))).toBe(true)
  expect(read.ca).toBe(false)
  expect(new X509Certificate(authority.cert).ca).toBe(true)
  expect(read.checkIP('10.0.0.1')).toBe('10.0.0.1')
  expect(read.checkIP('127.0.0.1')).toBe('127.0.0.1')
  expect(read.checkHost('a')).toBe('a')
  expect(read.checkHost('localhost')).toBe('localhost')
  expect(read.checkIP('10.0.0.2')).toBeUndefined()
})

test.each([
  ['an IPv6 address', 'fd00::1'],
  ['a host name', 'vm1.example.test'],
])('%s gets the matching type of subject alternative name', async (_, host) => {
  const authority = await createAuthority(NOW)
  const read = new X509Certificate(
    (await issueCertificate(authority, { name: 'a', hosts: [host] }, NOW)).cert,
  )
  expect(isIP(host) === 0 ? read.checkHost(host) : read.checkIP(host)).toBe(host)
})

test('a certificate is valid for three years, its authority for twenty', async () => {
  const authority = await createAuthority(NOW)
  const member = await issueCertificate(authority, { name: 'a', hosts: ['10.0.0.1'] }, NOW)
  const years = ({ cert }: CertificateKeyPair): number => {
    const { validToDate } = new X509Certificate(cert)
    return Math.round((validToDate.getTime() - NOW.getTime()) / YEAR_MS)
  }
  expect([years(member), years(authority)]).toEqual([3, 20])
})

test('two members connect over TLS, and a member of another cluster is rejected', async () => {
  const ours = await createAuthority(NOW)
  const others = await createAuthority(NOW)
  const a = await issueCertificate(ours, { name: 'a', hosts: ['127.0.0.1'] }, NOW)
  const b = await issueCertificate(ours, { name: 'b', hosts: ['10.0.0.2'] }, NOW)
  const outsider = await issueCertificate(others, { name: 'b', hosts: ['10.0.0.2'] }, NOW)
  const server = createServer({ ...a, ca: ours.cert, requestCert: true, rejectUnauthorized: true })
  server.on('tlsClientError', () => undefined)
  server.on('secureConnection', (socket) =>
    socket.end(String(socket.getPeerCertificate().subject.CN)),
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const port = (server.address() as AddressInfo).port
  const connectAs = (identity: CertificateKeyPair): Promise<string> =>
    text(connect({ ...identity, ca: ours.cert, host: '127.0.0.1', port }))
  try {
    expect(await connectAs(b)).toBe('b')
    expect(await connectAs(outsider).catch(() => '')).toBe('')
  } finally {
    server.close()
  }
})
