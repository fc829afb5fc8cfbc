/** Opens the certificate files of the HTTP, gRPC and DNS listeners. */
import { rmSync } from 'node:fs'
import { TlsFiles, type TlsFilesOptions, type TlsPaths } from '../../adapters/tls/tls-files.ts'
import type { Settings } from '../settings/settings.ts'
import { AcceptedPair, acceptedPairFile } from './accepted-pair.ts'

/** Returns undefined if the listener is off, or has no certificate. */
export function findTlsPaths(
  settings: Settings,
  section: TlsPaths['section'],
): TlsPaths | undefined {
  const { dns, grpc } = settings
  const isListening = {
    dns: dns.dotPort !== 'off' || dns.dohPort !== 'off',
    grpc: grpc.port !== 'off',
    http: true,
  }
  const { tlsCert: cert, tlsKey: key } = settings[section]
  return isListening[section] && cert !== '' ? { section, cert, key } : undefined
}

/** Returns undefined if the listener uses no TLS. Throws if its files are unusable. */
export function openTlsFiles(
  settings: Settings,
  section: TlsPaths['section'],
  options: Pick<TlsFilesOptions, 'requireTls' | 'telemetry' | 'onChange'>,
): TlsFiles | undefined {
  const { dataDir } = settings.server
  const paths = findTlsPaths(settings, section)
  if (paths !== undefined)
    return new TlsFiles({ ...paths, ...options, accepted: new AcceptedPair(dataDir, paths) })
  try {
    // Leave no private key behind after the operator has turned TLS off.
    rmSync(acceptedPairFile(dataDir, section), { force: true })
  } catch {
    // The file is unused, so it must not stop a start. The next start tries again.
  }
  return undefined
}
