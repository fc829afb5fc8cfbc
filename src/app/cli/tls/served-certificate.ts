import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { isSelfSigned } from '../../../adapters/tls/chain.ts'
import { CairnError, errorMessage, systemErrorCode } from '../../../kernel/errors.ts'
import type { Settings } from '../../settings/settings.ts'
import { localServerUrl } from '../local-server-url.ts'

/** The server looks at its files every 5 s. */
const LOAD_TIMEOUT_MS = 20_000
const POLL_MS = 250

/**
 * Waits until the local server presents exactly this chain on its HTTP and gRPC ports. Returns
 * `restart` if the server runs without TLS. Throws `timeout` if the chain does not appear.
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
        if (isSameChain(chain, await readServedChain(host, port))) break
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

/** A renewal may keep the leaf and only drop a certificate, so neither chain may have more. */
function isSameChain(
  installed: readonly X509Certificate[],
  served: readonly X509Certificate[],
): boolean {
  // If the file has only a leaf, OpenSSL adds the leaf's root from the server's own store.
  const fromFile =
    installed.length === 1 ? served.filter((each, i) => i === 0 || !isSelfSigned(each)) : served
  return (
    collectFingerprints(installed).symmetricDifference(collectFingerprints(fromFile)).size === 0
  )
}

function collectFingerprints(chain: readonly X509Certificate[]): ReadonlySet<string> {
  return new Set(chain.map(({ fingerprint256 }) => fingerprint256))
}

async function readServedChain(host: string, port: number): Promise<readonly X509Certificate[]> {
  // Nothing is sent, and the caller compares the certificate itself.
  const socket = connect({ host, port, rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(LOAD_TIMEOUT_MS) })
    const chain: X509Certificate[] = []
    // Despite its name, this property leads to the next certificate that the server has sent.
    for (let next = socket.getPeerX509Certificate(); next; next = next.issuerCertificate)
      chain.push(next)
    return chain
  } finally {
    socket.destroy()
  }
}
