import { execFile, spawnSync } from 'node:child_process'
import { connect } from 'node:net'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { makeCertificate } from '../../support/certificate.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'
import { canIsolateNetwork } from '../../support/isolated-network.ts'
import { whenClosed } from '../../support/sockets.ts'

const run = promisify(execFile)
const hasPrograms = ['curl', 'openssl'].every(
  (program) => spawnSync(program, ['version']).error === undefined,
)

test.skipIf(!hasPrograms)('serves HTTP and HTTPS on one port', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-https-'))
  const { cert, key } = makeCertificate(folder)
  await using server = await TestServer.start({
    flags: [`--http.tls-cert=${cert}`, `--http.tls-key=${key}`],
  })
  const { port } = new URL(server.url)
  const secure = `https://localhost:${port}`
  const curl = async (...args: readonly string[]): Promise<string> => {
    return (await run('curl', ['-sS', '--cacert', cert, ...args])).stdout
  }
  expect(await curl(`${secure}/livez`)).toBe('ok')
  expect(await curl(`${server.url}/livez`)).toBe('ok')
  const instance = '/nacos/v1/ns/instance?serviceName=a&port=80&ip='
  // A long form, and a second request on the same connection.
  const metadata = `metadata={"a":"${'x'.repeat(6_000)}"}`
  expect(await curl('-d', metadata, `${secure}${instance}10.0.0.1`)).toBe('ok')
  expect(await curl('-d', metadata, `${server.url}${instance}10.0.0.2`)).toBe('ok')
  const list = `/nacos/v1/ns/instance/list?serviceName=a`
  const both = await curl(`${secure}${list}`, `${secure}${list}`)
  expect(both.match(/"ip":"10\.0\.0\.[12]"/g)).toHaveLength(4)
  const plain = await curl(`${server.url}${list}`, `${server.url}${list}`)
  expect(plain.match(/"ip":"10\.0\.0\.[12]"/g)).toHaveLength(4)
  // Neither HTTP nor TLS.
  const stranger = connect(Number(port), new URL(server.url).hostname, () =>
    stranger.end('\u0016xx'),
  )
  stranger.on('error', () => undefined)
  await whenClosed(stranger.resume())
  expect(await curl(`${secure}/livez`)).toBe('ok')
  rmSync(folder, { recursive: true })
})

test.skipIf(!hasPrograms || !canIsolateNetwork()).each(['lean', 'node'])(
  'required TLS spares only this host and health probes (engine %s)',
  async (engine) => {
    const folder = makeDirectory()
    const { cert, key } = makeCertificate(folder)
    const files = ['http', 'grpc'].flatMap((port) => [
      `--${port}.tls-cert=${cert}`,
      `--${port}.tls-key=${key}`,
    ])
    const flags = [
      ...files,
      '--access.require-tls',
      '--server.listen=10.99.0.1',
      `--grpc.engine=${engine}`,
    ]
    const script =
      'ip link set lo up; for n in 3 1; do ip addr add 10.99.0.$n/24 dev lo; done; exec "$@"'
    const wrapper = ['unshare', '-n', 'sh', '-c', script, 'sh']
    await using server = await TestServer.start({ flags, wrapper }, folder)
    const status = (from: number, args: string): string => {
      const curl = `curl -sk --noproxy * -o /dev/null -w %{http_code} --interface 10.99.0.${from}`
      return spawnSync(
        'nsenter',
        `-t ${server.pid} -n ${curl} ${args}`.split(' '),
      ).stdout.toString()
    }
    const http = `10.99.0.1:${server.http}`
    const grpc = `10.99.0.1:${server.grpc}/a --http2-prior-knowledge -XPOST -Hcontent-type:application/grpc`
    for (const [target, refusal] of [
      [`${http}/cairn/v1/me`, '400'],
      [grpc, '000'],
    ]) {
      expect(status(1, `http://${target}`)).toBe('200')
      expect(status(3, `http://${target}`)).toBe('200')
      expect(status(2, `http://${target}`)).toBe(refusal)
      const tls12 = `https://${target} --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128`
      expect(status(2, `${tls12}-GCM-SHA256`)).toBe('200')
      expect(status(2, `${tls12}-SHA`)).toBe('000')
    }
    expect(status(2, `http://${http}/livez`)).toBe('200')
    expect(status(2, `http://${http}/nacos/v1/console/health/liveness`)).toBe('200')
    const metrics = `-t ${server.pid} -n curl -s --noproxy * http://${http}/metrics`
    const { stdout } = await run('nsenter', metrics.split(' '))
    for (const front of ['http', 'grpc'])
      expect(stdout).toMatch(new RegExp(`front="${front}",reason="no_tls"} [1-9]`))
  },
)
