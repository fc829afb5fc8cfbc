import type { ConnectionOptions } from 'node:tls'
import type { TlsOptions } from './options.ts'

/** Converts the client's TLS options to Node's connection options. */
export function toNodeTlsOptions({
  ca,
  cert,
  key,
  servername,
  ...rest
}: TlsOptions): ConnectionOptions {
  return {
    ...(ca !== undefined && { ca: pemOf(ca), allowPartialTrustChain: true }),
    ...(cert !== undefined && { cert: pemOf(cert) }),
    ...(key !== undefined && { key: pemOf(key) }),
    ...(servername !== undefined && { servername }),
    rejectUnauthorized: rest.rejectUnauthorized !== false,
  }
}

function pemOf(text: string | Uint8Array): string | Buffer {
  return typeof text === 'string' ? text : Buffer.from(text)
}
