import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import type { AddressInfo, Server, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import type { Endpoint } from '../../../src/adapters/probes/endpoint.ts'
import { NetworkProber } from '../../../src/adapters/probes/network-prober.ts'
import type { HealthCheck, ProbeResult } from '../../../src/core/health/check.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import { makeCertificate } from '../../support/certificate.ts'
import { SimClock } from '../../sim/clock.ts'

/** Long enough for a worker thread to start on a busy machine. */
const TIMEOUT_MS = 30_000

/** A prober for which every host name has the address 127.0.0.1. */
const prober = new NetworkProber(
  { networks: ['127.0.0.0/8'], exceptNetworks: [], perHostMax: Infinity },
  new SimClock(),
  { lookUp: () => Promise.resolve({ addresses: ['127.0.0.1'] }) },
)

export function runCheck(
  port: number,
  checker: HealthCheck['checker'],
  { host = '127.0.0.1', reportsRole = false }: { host?: string; reportsRole?: boolean } = {},
): Promise<ProbeResult> {
  const address = { ip: parseHost(host), port: parsePort(`${port}`) }
  const check = { ...address, checker: { timeoutMs: TIMEOUT_MS, ...checker }, reportsRole }
  return new Promise((resolve) => void prober.probe(check, resolve))
}

/** Formats a result without its certificate, for example as `failed read_only replica`. */
export function summarize({ outcome, error, role, denial }: ProbeResult): string {
  return [outcome, error, role, denial].filter(Boolean).join(' ')
}

export function loopbackEndpoint(port: number): Endpoint {
  return { host: '127.0.0.1', addresses: ['127.0.0.1'], port, timeoutMs: TIMEOUT_MS }
}

/** Listens on 127.0.0.1 until the test ends, and returns the port. */
export async function listen(server: Server): Promise<number> {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})))
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

/** Returns a key and a self-signed certificate for `localhost` and 127.0.0.1, as PEM. */
export function createKeyPair({ isExpired = false }: { isExpired?: boolean } = {}): {
  readonly cert: string
  readonly key: string
} {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-probe-'))
  const files = makeCertificate(dir)
  if (isExpired) {
    // OpenSSL 3.5 rejects negative days. A certificate has expired in the second of its end date.
    const renew = ['x509', '-in', files.cert, '-key', files.key, '-days', '0', '-out', files.cert]
    execFileSync('openssl', renew, { stdio: 'ignore' })
  }
  const pair = { cert: readFileSync(files.cert, 'utf8'), key: readFileSync(files.key, 'utf8') }
  rmSync(dir, { recursive: true })
  return pair
}
