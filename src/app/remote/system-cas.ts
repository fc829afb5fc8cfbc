/**
 * Makes this process trust the host's CAs, and those in the PEM text `extra`, beside Node's own.
 * Node's `--use-system-ca` would also load them for commands that use no TLS.
 */
export async function trustSystemCas(extra = ''): Promise<void> {
  const { getCACertificates, setDefaultCACertificates } = await import('node:tls')
  const added = extra.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  setDefaultCACertificates([...getCACertificates(), ...getCACertificates('system'), ...added])
}
