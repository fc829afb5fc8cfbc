import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, renameSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Whether the `openssl` program is installed. */
export const hasOpenssl: boolean = spawnSync('openssl', ['version']).error === undefined

export interface CertificateFiles {
  readonly cert: string
  readonly key: string
}

/**
 * Creates a key and a self-signed certificate for localhost, and renames each into place
 * atomically.
 */
export function makeCertificate(folder: string, organization: string = 'first'): CertificateFiles {
  const cert = join(folder, 'cert.pem')
  const key = join(folder, 'key.pem')
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1']
  const names = ['-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1']
  const subject = ['-subj', `/O=${organization}/CN=localhost`]
  const out = ['-keyout', `${key}.new`, '-out', `${cert}.new`]
  execFileSync(
    'openssl',
    ['req', '-x509', ...curve, '-nodes', '-days', '2', ...names, ...subject, ...out],
    { stdio: 'ignore' },
  )
  renameSync(`${key}.new`, key)
  renameSync(`${cert}.new`, cert)
  return { cert, key }
}

export function tlsFlags({ cert, key }: CertificateFiles): readonly string[] {
  return [`--dns.tls-cert=${cert}`, `--dns.tls-key=${key}`, '--dns.dot-port=0', '--dns.doh-port=0']
}

/** Returns the PEM texts of a certificate for localhost and of its intermediate and root CAs. */
export function makeIssuedCertificate(): CertificateFiles &
  Readonly<Record<'ca' | 'root', string>> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-chain-'))
  const issue = (name: string, ...more: readonly string[]): void => {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
    const out = ['-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.pem`]
    const options = { cwd: folder.path, stdio: 'ignore' } as const
    execFileSync('openssl', ['req', '-x509', ...key, ...out, ...more], options)
  }
  issue('root')
  issue('issuer', '-CA', 'root.pem', '-CAkey', 'root.key')
  const names = ['-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1']
  issue('localhost', '-CA', 'issuer.pem', '-CAkey', 'issuer.key', ...names)
  const read = (name: string): string => readFileSync(join(folder.path, name), 'utf8')
  const authorities = { ca: read('issuer.pem'), root: read('root.pem') }
  return { ...authorities, cert: read('localhost.pem'), key: read('localhost.key') }
}
