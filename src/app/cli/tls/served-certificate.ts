import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { CairnError, errorMessage, systemErrorCode } from '../../../kernel/errors.ts'
import type { Settings } from '../../settings/settings.ts'
import { localServerUrl } from '../local-server-url.ts'

/** The server looks at its files every 5 s. */
const LOAD_TIMEOUT_MS = 20_000
const POLL_MS = 250

/**
 * Waits until the local server presents a whole chain on its HTTP and gRPC ports. Returns `restart`
 * if the server runs without TLS. Throws `timeout` if the certificate does not appear.
 */
export async function awaitCertificate(
  chain: readonly X509Certificate[],
  settings: Settings,
): Promise<'served' | 'stopped' | 'restart'> {
  const host = new URL(localServerUrl(settings)).hostname.replace(/^\[|\]$/g, '')
  const deadline = performance.now() + LOAD_TIMEOUT_MS
  for (const port of [settings.http.port, settings.grpc.port]) {
    if (port === 'off') continue
    for (; ; await sleep(POLL_MS)) {
      let cause = 'it serves another one'
      try {
        const served = await readFingerprints(host, port)
        if (chain.every(({ fingerprint256 }) => served.has(fingerprint256))) break
      } catch (error) {
        const code = systemErrorCode(error)
        if (code === 'ECONNREFUSED' && port === settings.http.port) return 'stopped'
        if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/.test(code)) return 'restart'
        cause = errorMessage(error)
      }
      if (performance.now() < deadline) continue
      const problem = `port ${port} does not serve the certificate (${cause})`
      const advice = 'Run cairn status. If that shows no problem, restart the server'
      throw new CairnError('timeout', `${problem}. ${advice}`)
    }
  }
  return 'served'
}

async function readFingerprints(host: string, port: number): Promise<ReadonlySet<string>> {
  // Nothing is sent, and the caller compares the certificate itself.
  const socket = connect({ host, port, rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(LOAD_TIMEOUT_MS) })
    const fingerprints = new Set<string>()
    // Despite its name, this property leads to the next certificate that the server has sent.
    for (let next = socket.getPeerX509Certificate(); next; next = next.issuerCertificate)
      fingerprints.add(next.fingerprint256)
    return fingerprints
  } finally {
    socket.destroy()
  }
}
