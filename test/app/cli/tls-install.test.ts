import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { expect, test } from 'vitest'
import { issueCertificate } from '../../../src/adapters/certificates/authority.ts'
import { installCertificate } from '../../../src/app/cli/tls/install.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'
import { hasOpenssl, makeCertificate, type CertificateFiles } from '../../support/certificate.ts'
import { CA, writeFiles } from '../../support/tls-fixture.ts'

async function install(
  path: string,
  { cert, key }: CertificateFiles,
  isForced = false,
): Promise<string> {
  const file = parseToml(path, readFileSync(path, 'utf8'))
  if ('what' in file) throw new Error(file.what)
  const { settings, rows } = resolveSettings({ file, env: {}, flags: [] }, { name: 'a', cores: 1 })
  let output = ''
  const write = (text: string): void => void (output += text)
  const local = { settings, rows, file: path }
  await installCertificate([cert, key], { local, write, writeStderr: write }, isForced)
  return output
}

function readPair({ cert, key }: CertificateFiles) {
  return { cert: readFileSync(cert), key: readFileSync(key) }
}

test.skipIf(!hasOpenssl)('a certificate is checked, installed, and confirmed', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-tls-'))
  const [data, file] = [join(folder.path, 'data'), join(folder.path, 'cairn.toml')]
  mkdirSync(data)
  const [first, second] = [makeCertificate(folder.path), makeCertificate(data)]
  const installed = { cert: join(data, 'server.crt'), key: join(data, 'server.key') }
  await using server = createServer(readPair(first)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const listen = 'listen = ["127.0.0.1", "127.0.0.9"]'
  writeFileSync(
    file,
    `[server]\ndata_dir = "${data}"\n${listen}\n[http]\nport = ${port}\n[grpc]\nport = "off"\n`,
  )

  await expect(install(file, { ...first, key: second.key })).rejects.toThrow('not a pair')
  expect(existsSync(installed.key)).toBe(false)
  expect(await install(file, first)).toMatch(/Changed .*lacks 127\.0\.0\.9.*systemctl restart/s)
  expect(statSync(installed.key).mode & 0o777).toBe(0o600)

  let connections = 0
  server.prependListener('connection', () => {
    if (++connections === 2) server.setSecureContext(readPair(installed))
  })
  expect(await install(file, second)).toContain('The server serves the certificate.')
  expect(connections).toBe(2)
})

test('a renewal that loses a name or an address needs --force', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-tls-'))
  const file = join(folder.path, 'cairn.toml')
  const installed = join(folder.path, 'server.crt')
  const files = { cert: join(folder.path, 'cert'), key: join(folder.path, 'key') }
  const renew = async (hosts: readonly string[], isForced = false): Promise<string> => {
    // Without the pair of gRPC, the command asks for a restart and contacts no server.
    const settings = `[server]\ndata_dir = "@"\nlisten = "::1"\n${formatPair('http', 'server')}`
    writeFileSync(file, settings.replaceAll('@', folder.path))
    writeFiles(folder.path, await issueCertificate(CA, { name: 'a', hosts }, new Date()))
    return install(file, files, isForced)
  }
  const kept = ['2001:db8::1', '*.example.org']
  const all = [...kept, '203.0.113.1', 'cairn.example']
  expect(await renew(all)).toMatch(/lacks (?!127\.|::1)/)
  await renew([...all, '203.0.113.2'])
  const before = readFileSync(installed, 'utf8')
  await expect(renew(kept)).rejects.toThrow('lacks 203.0.113.1, cairn.example, 203.0.113.2, which')
  expect(readFileSync(installed, 'utf8')).toBe(before)
  expect(await renew(kept, true)).toContain('Installed')
})

const formatPair = (section: string, stem: string): string =>
  `[${section}]\ntls_cert = "@/${stem}.crt"\ntls_key = "@/${stem}.key"\n`
const MEMBER_PAIR = '[cluster]\ncert = "@/server.crt"\nkey = "@/server.key"\n'

test.skipIf(!hasOpenssl).each([
  ['moves DNS along with HTTP', formatPair('http', 'a/b') + formatPair('dns', 'a/b'), 'server', 3],
  ['keeps the own pair of DNS', formatPair('dns', 'server'), 'server-2', 2],
  ["keeps the member's pair", formatPair('http', 'server') + MEMBER_PAIR, 'server-2', 2],
])('an installation %s', async (_title, settings, stem, sections) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-tls-'))
  const file = join(folder.path, 'cairn.toml')
  writeFileSync(
    file,
    `[server]\ndata_dir = "@"\nlisten = "::1"\n${settings}`.replaceAll('@', folder.path),
  )
  const output = await install(file, makeCertificate(folder.path))
  expect(output).toContain(`/${stem}.key, valid`)
  expect(output).not.toContain('lacks')
  expect(readFileSync(file, 'utf8').split(`/${stem}.key`)).toHaveLength(sections + 1)
})
