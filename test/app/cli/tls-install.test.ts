import { execSync } from 'node:child_process'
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
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { issueCertificate } from '../../../src/adapters/certificates/authority.ts'
import { TlsFiles } from '../../../src/adapters/tls/tls-files.ts'
import { installCertificate } from '../../../src/app/cli/tls/install.ts'
import { AcceptedPair } from '../../../src/app/server/accepted-pair.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'
import { hasOpenssl, makeCertificate, type CertificateFiles } from '../../support/certificate.ts'
import { CA, writeFiles } from '../../support/tls-fixture.ts'
import {
  chainExpiryTime,
  readAuthorities,
  readKeyPair,
} from '../../../src/adapters/tls/pem-files.ts'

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
  const data = join(folder.path, 'data')
  const file = join(folder.path, 'cairn.toml')
  mkdirSync(data)
  const first = makeCertificate(folder.path)
  const second = makeCertificate(data)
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

describe.skipIf(!hasOpenssl)('a renewal of a chain', () => {
  let folder: ReturnType<typeof mkdtempDisposableSync>
  const pathOf = (name: string): string => join(folder.path, name)
  const run = (script: string): unknown => execSync(script, { cwd: folder.path, stdio: 'pipe' })

  beforeAll(() => {
    folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-tls-'))
    run(`set -e
      issue() { name=$1; ca=$2; shift 2
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
          -keyout $name.key -out $name \${ca:+-CA $ca -CAkey $ca.key} "$@"; }
      issue root ''; issue own ''; issue r10 root; issue r11 root
      issue old r10; issue new r10 -addext extendedKeyUsage=serverAuth; issue moved r11
      issue direct root; issue foreign own
      issue client r10 -addext extendedKeyUsage=clientAuth
      openssl req -x509 -key r10.key -subj /CN=r10 |
        openssl x509 -CA root -CAkey root.key -days 0 -out expired`)
  })
  afterAll(() => folder.remove())

  /** Loads the chain `old r10` as a running server does. */
  function startServer(): TlsFiles {
    run('cat old r10 > server.crt; cp old.key server.key')
    const paths = { cert: pathOf('server.crt'), key: pathOf('server.key') }
    const accepted = { read: () => undefined, write() {} }
    const listener = { telemetry: { event() {} }, onChange() {} }
    return new TlsFiles({ section: 'http', ...paths, accepted, ...listener })
  }

  /** Replaces the chain `old r10` with the output of a shell command. */
  function renew(command: string, key: string, isForced = false, port = 0): Promise<string> {
    run(`cat old r10 > server.crt; (${command}) > chain`)
    const grpc = port === 0 ? '' : `port = ${port}\n${formatPair('grpc', 'server')}port = "off"`
    const head = `[server]\ndata_dir = "@"\nlisten = "127.0.0.1"\n${formatPair('http', 'server')}`
    writeFileSync(pathOf('cairn.toml'), (head + grpc).replaceAll('@', folder.path))
    return install(pathOf('cairn.toml'), { cert: pathOf('chain'), key: pathOf(key) }, isForced)
  }

  test.each([
    ['new', '', 'lacks the intermediate "CN=r10"'],
    ['new', 'r11', 'lacks the intermediate "CN=r10"'],
    ['new', 'expired', '"CN=r10" is valid only'],
    ['client', 'r10', 'not for servers'],
    ['moved', '', 'issuer "CN=r11"'],
    ['moved', 'r10', 'issuer "CN=r11"'],
    ['foreign', '', 'issuer "CN=own"'],
  ])('with %s %s needs --force, also for the server', async (leaf, rest, error) => {
    const server = startServer()
    await expect(renew(`cat ${leaf} ${rest}`, `${leaf}.key`)).rejects.toThrow(error)
    run('cat old r10 | cmp - server.crt')
    run(`cp chain server.crt; cp ${leaf}.key server.key`)
    server.reload()
    expect(server.refusal).toContain(error)
    expect(server.identity.key).toBe(readFileSync(pathOf('old.key'), 'utf8'))
    expect(await renew(`cat ${leaf} ${rest}`, `${leaf}.key`, true)).toContain('Installed')
    server.reload()
    expect(server.refusal).toBeUndefined()
    expect(server.identity.key).toBe(readFileSync(pathOf(`${leaf}.key`), 'utf8'))
  })

  test.each([
    ['new', 'r10 root', []],
    ['moved', 'r11', ['issuer has changed']],
    ['direct', '', ['issuer has changed', 'lacks "CN=root"']],
    ['foreign', 'own', ['issuer has changed']],
    ['own', '', ['issuer has changed']],
  ])('with %s %s is installed', async (leaf, rest, warnings) => {
    const server = startServer()
    const output = await renew(`cat ${leaf} ${rest}`, `${leaf}.key`)
    server.reload()
    expect(server.identity.key).toBe(readFileSync(pathOf(`${leaf}.key`), 'utf8'))
    expect(output.match(/warning.*/g) ?? []).toEqual(
      warnings.map((text) => expect.stringContaining(text)),
    )
  })

  test.each([
    ['DER', 'openssl x509 -in own -outform DER'],
    ['PFX', 'openssl pkcs12 -export -in own -inkey own.key -passout pass:'],
    ['P7B', 'openssl crl2pkcs7 -nocrl -certfile own'],
    ['binary P7B', 'openssl crl2pkcs7 -nocrl -certfile own -outform DER'],
    ['UTF-16', 'iconv -t UTF-16 own'],
  ])('in %s is refused, with the advice to convert it', async (_format, command) => {
    await expect(renew(command, 'own.key')).rejects.toThrow('convert it to PEM')
  })

  test('without a line end between two certificates says so', async () => {
    await expect(renew('head -c -1 new; cat r10', 'new.key')).rejects.toThrow('add a line end')
  })

  test('is confirmed only when the server sends the intermediate too', async () => {
    const key = pathOf('new.key')
    await using server = createServer(readPair({ cert: pathOf('new'), key })).listen(0, '127.0.0.1')
    await once(server, 'listening')
    let connections = 0
    server.prependListener('connection', () => {
      if (++connections === 2) server.setSecureContext(readPair({ cert: pathOf('chain'), key }))
    })
    await renew('cat new root r11 r10', 'new.key', false, (server.address() as AddressInfo).port)
    expect(connections).toBe(2)
  })

  test('is confirmed only when the server no longer sends a dropped certificate', async () => {
    run('cat new r10 root > longer')
    const key = pathOf('new.key')
    await using server = createServer(readPair({ cert: pathOf('longer'), key }))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    let connections = 0
    server.prependListener('connection', () => {
      if (++connections === 2) server.setSecureContext(readPair({ cert: pathOf('chain'), key }))
    })
    await renew('cat new r10', 'new.key', false, (server.address() as AddressInfo).port)
    expect(connections).toBe(2)
  })

  test('is compared with the accepted chain, not with a refused file', async () => {
    run('cat old r10 > chain')
    const paths = {
      section: 'http',
      cert: pathOf('server.crt'),
      key: pathOf('server.key'),
    } as const
    const pair = readKeyPair(
      { setting: '', path: pathOf('chain') },
      { setting: '', path: pathOf('old.key') },
    )
    new AcceptedPair(folder.path, paths).write(pair)
    onTestFinished(() => void run('rm accepted-tls-http.json'))
    const settings = `[server]\ndata_dir = "@"\nlisten = "::1"\n${formatPair('http', 'server')}`
    writeFileSync(pathOf('cairn.toml'), settings.replaceAll('@', folder.path))
    run('cp new server.crt; cp new.key server.key')
    const renewal = install(pathOf('cairn.toml'), { cert: pathOf('new'), key: pathOf('new.key') })
    await expect(renewal).rejects.toThrow('lacks the intermediate "CN=r10"')
  })

  test('expires with its intermediate', () => {
    run('cat new expired > chain')
    const chain = readAuthorities({ setting: '', path: pathOf('chain') })
    expect(chainExpiryTime(chain) * 1_000).toBe(chain.certificates[1]?.validToDate.getTime())
  })
})
