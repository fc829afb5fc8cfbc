import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface MemberFiles {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

/** Creates a CA and one certificate per name, all valid for localhost. Requires `openssl`. */
export function makeClusterCertificates(
  folder: string,
  names: readonly string[],
  days: number = 90,
): ReadonlyMap<string, MemberFiles> {
  const ca = join(folder, 'ca.crt')
  const caKey = join(folder, 'ca.key')
  request(ca, caKey, 'cluster', days, ['-addext', 'basicConstraints=critical,CA:TRUE'])
  return new Map(
    names.map((name) => {
      const cert = join(folder, `${name}.crt`)
      const key = join(folder, `${name}.key`)
      const names = `subjectAltName=DNS:${name},DNS:localhost,IP:127.0.0.1`
      const use = 'extendedKeyUsage=serverAuth,clientAuth'
      request(cert, key, name, days, ['-CA', ca, '-CAkey', caKey, '-addext', names, '-addext', use])
      return [name, { ca, cert, key }]
    }),
  )
}

/** Returns the contents of the certificate files in place of their paths. */
export function readFiles({ ca, cert, key }: MemberFiles): MemberFiles {
  return { ca: read(ca), cert: read(cert), key: read(key) }
}

function read(path: string): string {
  return readFileSync(path, 'utf8')
}

function request(
  cert: string,
  key: string,
  name: string,
  days: number,
  more: readonly string[],
): void {
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
  const files = ['-keyout', key, '-out', cert, '-days', `${days}`, '-subj', `/O=Cairn/CN=${name}`]
  execFileSync('openssl', ['req', '-x509', ...curve, ...files, ...more], { stdio: 'ignore' })
}
