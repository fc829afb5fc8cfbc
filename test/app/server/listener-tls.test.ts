import { execSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempDisposableSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, createServer, getCACertificates, setDefaultCACertificates } from 'node:tls'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { TlsFiles } from '../../../src/adapters/tls/tls-files.ts'
import { checkFiles } from '../../../src/app/cli/check-files.ts'
import { openTlsFiles } from '../../../src/app/server/listener-tls.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'
import { errorMessage } from '../../../src/kernel/errors.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { hasOpenssl } from '../../support/certificate.ts'

describe.skipIf(!hasOpenssl)('the certificate of a listener', () => {
  let authorities: ReturnType<typeof mkdtempDisposableSync>
  const read = (name: string): string => readFileSync(join(authorities.path, name), 'utf8')

  // The main chain is root, i2, i3 and a leaf. `cross` is the root `next`, signed by `root`.
  beforeAll(() => {
    authorities = mkdtempDisposableSync(join(tmpdir(), 'cairn-tls-'))
    const script = `set -e
      issue() { name=$1; ca=$2; shift 2
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
          -keyout $name.key -out $name \${ca:+-CA $ca -CAkey $ca.key} "$@"; }
      leaf() { issue $1 $2 -addext subjectAltName=IP:127.0.0.1; }
      issue root ''; issue i2 root; issue i3 i2; issue i4 i2; issue next ''; issue n1 next
      leaf old i3; leaf new i3; leaf sibling i4; leaf moved n1; leaf direct next
      openssl req -x509 -key next.key -subj /CN=next -CA root -CAkey root.key -out cross
      openssl req -x509 -key i2.key -subj /CN=i2 |
        openssl x509 -CA root -CAkey root.key -days 0 -out expired`
    execSync(script, { cwd: authorities.path, stdio: 'pipe' })
  })
  afterAll(() => authorities.remove())

  /** Makes a data directory, in which a server has started once with `chain`. */
  function setUp(chain: string) {
    const folder = newTempDir()
    const readSettings = (stem: string) => {
      const pair =
        stem === '' ? '' : `[http]\ntls_cert = "@/${stem}.crt"\ntls_key = "@/${stem}.key"`
      const text = `[server]\ndata_dir = "@"\n${pair}`.replaceAll('@', folder)
      const file = parseToml('cairn.toml', text)
      if ('what' in file) throw new Error(file.what)
      return resolveSettings({ file, env: {}, flags: [] }, { name: 'a', cores: 1 })
    }
    const write = (names: string, { stem = 'server', lastLine = '' } = {}): void => {
      const parts = names.split(' ')
      writeFileSync(join(folder, `${stem}.crt`), parts.map(read).join('') + lastLine)
      writeFileSync(join(folder, `${stem}.key`), read(`${parts[0]}.key`))
    }
    const start = (stem = 'server'): TlsFiles | undefined =>
      openTlsFiles(readSettings(stem).settings, 'http', {
        telemetry: { event() {} },
        onChange() {},
      })
    write(chain)
    const copy = join(folder, 'accepted-tls-http.json')
    return { readSettings, write, start, copy, running: start() }
  }

  /** Returns the leaf's name if a client that trusts only `root` accepts it, or else the error. */
  async function handshake(files: TlsFiles | undefined, root = 'root'): Promise<string> {
    await using server = createServer({ cert: files?.identity.cert, key: files?.identity.key })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    const socket = connect({ host: '127.0.0.1', port, ca: read(root) })
    try {
      await once(socket, 'secureConnect')
      return String(socket.getPeerCertificate().subject.CN)
    } catch (error) {
      return errorMessage(error)
    } finally {
      socket.destroy()
    }
  }

  test.each([
    ['old i3 i2', 'new', 'old', 'lacks the intermediate "CN=i3"'],
    ['old i3 i2', 'new i3', 'old', 'lacks the intermediate "CN=i2"'],
    ['old i3 i2', 'old i3', 'old', 'lacks the intermediate "CN=i2"'],
    ['old i3 i2', 'new i3 root', 'old', 'lacks the intermediate "CN=i2"'],
    ['old i3 i2', 'sibling i4', 'old', 'lacks the intermediate "CN=i2"'],
    ['old i3 i2', 'new i3 expired', 'old', '"CN=i2" is valid only'],
    ['moved n1 cross', 'moved n1', 'moved', 'lacks the intermediate "CN=next"'],
  ])('%s outlasts the renewal %s, and two restarts', async (before, after, leaf, cause) => {
    const { write, start, running, readSettings } = setUp(before)
    write(after)
    running?.reload()
    for (const files of [running, start(), start()]) {
      expect(await handshake(files)).toBe(leaf)
      expect(files?.refusal).toContain(cause)
    }
    const { settings, rows } = readSettings('server')
    expect(checkFiles(settings, rows)).toEqual({
      errors: [],
      warnings: [expect.stringContaining(cause)],
    })
  })

  test.each([
    ['old i3 i2 root', 'new i3 i2', 'root'],
    ['old i3 i2', 'sibling i4 i2', 'root'],
    ['old i3 i2', 'moved n1', 'next'],
  ])('%s gives way to %s, also while the server is stopped', async (before, after, root) => {
    const { write, start } = setUp(before)
    write(after)
    const files = start()
    expect(await handshake(files, root)).toBe(after.split(' ')[0])
    expect(files?.refusal).toBeUndefined()
  })

  test.each(['moved n1', 'direct'])('%s may drop the copy of a trusted root', async (chain) => {
    const trusted = getCACertificates()
    setDefaultCACertificates([read('next')])
    onTestFinished(() => setDefaultCACertificates(trusted))
    const { write, running } = setUp(`${chain} cross`)
    write(chain)
    running?.reload()
    expect(running?.refusal).toBeUndefined()
    expect(await handshake(running, 'next')).toBe(chain.split(' ')[0])
  })

  test('that a reload has accepted is the one that a start keeps', async () => {
    const { write, start, running, copy } = setUp('old i3 i2')
    write('new i3 i2')
    running?.reload()
    write('sibling')
    expect(await handshake(start())).toBe('new')
    expect(statSync(copy).mode & 0o777).toBe(0o600)
  })

  test('is used as it is if it is forced, has another path, or the copy is damaged', async () => {
    const forced = setUp('old i3 i2')
    forced.write('new', { lastLine: '# cairn: force\n' })
    const moved = setUp('old i3 i2')
    moved.write('new', { stem: 'other' })
    const damaged = setUp('old i3 i2')
    damaged.write('new')
    writeFileSync(damaged.copy, '{')
    for (const files of [forced.start(), moved.start('other'), damaged.start()])
      expect(await handshake(files)).toContain('unable to verify the first certificate')
  })

  test('leaves no key behind when TLS is turned off', () => {
    const { start, copy } = setUp('old i3 i2')
    expect(existsSync(copy)).toBe(true)
    start('')
    expect(existsSync(copy)).toBe(false)
  })
})
