import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { connect } from 'node:tls'
import { expect, test } from 'vitest'
import { hasOpenssl, makeIssuedCertificate } from '../../support/certificate.ts'
import { sendRequest } from '../../support/send-request.ts'
import { CA, EXPIRED, GOOD, writeFiles } from '../../support/tls-fixture.ts'
import { portIn } from '../../support/dot-doh-client.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const SECTIONS = ['http', 'grpc', 'dns']

async function servedSerial(port: number, ca = CA.cert): Promise<string | undefined> {
  const socket = connect({ host: '127.0.0.1', port, ca })
  await once(socket, 'secureConnect')
  const serial = socket.getPeerX509Certificate()?.serialNumber
  socket.destroy()
  return serial
}

test('every listener keeps its certificate through failed renewals', async () => {
  const folder = makeDirectory()
  writeFiles(folder, GOOD)
  const flags = SECTIONS.flatMap((name) => [`--${name}.tls-cert=cert`, `--${name}.tls-key=key`])
  await using server = await TestServer.start({ flags: [...flags, '--dns.dot-port=0'] }, folder)
  for (const [files, cause] of [
    [{ cert: '' }, 'is empty'],
    [EXPIRED, 'expired at'],
  ] as const) {
    writeFiles(folder, files)
    server.signal('SIGHUP')
    await eventually(() => {
      const refusals = server.log.filter(({ event }) => event === 'tls_certificate_refused')
      const messages = refusals.map(({ message }) => message)
      for (const name of SECTIONS) {
        expect(messages).toContainEqual(expect.stringContaining(`${name}.tls_cert cert ${cause}`))
      }
    })
  }
  await eventually(async () => {
    const { stdout } = await runCairn(['status', `--server=${server.url}`])
    for (const name of SECTIONS) expect(stdout).toContain(`${name}.tls_cert cert expired at`)
  })
  const { serialNumber, validToDate } = new X509Certificate(GOOD.cert)
  const ports = [server.http, server.grpc, portIn(server.banner, 'tls')]
  expect(await Promise.all(ports.map((port) => servedSerial(port)))).toEqual(
    ports.map(() => serialNumber),
  )
  const metrics = await (await sendRequest(`${server.url}/metrics`)).text()
  for (const name of SECTIONS) {
    const series = `cairn_tls_certificate_expiry_timestamp_seconds{setting="${name}.tls_cert"}`
    expect(metrics).toContain(`${series} ${validToDate.getTime() / 1_000}\n`)
  }
})

test.skipIf(!hasOpenssl)('every listener keeps its chain through a restart', async () => {
  const folder = makeDirectory()
  const { cert, key, ca, root } = makeIssuedCertificate()
  writeFiles(folder, { cert: cert + ca, key })
  const tls = SECTIONS.flatMap((name) => [`--${name}.tls-cert=cert`, `--${name}.tls-key=key`])
  const flags = [...tls, '--dns.dot-port=0']
  await using first = await TestServer.start({ flags }, folder)
  writeFiles(folder, { cert })
  await first.stop()
  await using server = await TestServer.start({ flags }, folder)
  for (const port of [server.http, server.grpc, portIn(server.banner, 'tls')])
    expect(await servedSerial(port, root)).toBe(new X509Certificate(cert).serialNumber)
  await eventually(async () => {
    const { stdout } = await runCairn(['status', `--server=${server.url}`])
    for (const name of SECTIONS) expect(stdout).toContain(`${name}.tls_cert cert: the file lacks`)
  })
})

test.each(SECTIONS)('an empty %s certificate stops startup with its cause', async (name) => {
  const folder = makeDirectory()
  writeFiles(folder, { ...GOOD, cert: '' })
  const ports = ['--http.port=0', '--dns.port=0', ...(name === 'dns' ? ['--dns.dot-port=0'] : [])]
  const tls = [`--${name}.tls-cert=cert`, `--${name}.tls-key=key`]
  const { code, stderr } = await runCairn([...ports, ...tls], { folder })
  rmSync(folder, { recursive: true })
  expect(stderr).toContain(`${name}.tls_cert cert is empty`)
  expect(code).toBe(78)
})
