/** Checks of the gRPC port and of the HTTP port's certificate. */
import { once } from 'node:events'
import { isIP } from 'node:net'
import { connect } from 'node:tls'
import { GrpcChannel } from '../../../client/grpc/channel.ts'
import { formatAddress, type HostAndPort } from '../../../kernel/address.ts'
import {
  describeCause,
  fail,
  failureCause,
  isCertificateFailure,
  ok,
  TIMEOUT_MS,
  warn,
  type Finding,
} from './finding.ts'

/** Nacos clients add this offset to the HTTP port to get the gRPC port. */
const GRPC_OFFSET = 1_000
const DAY_MS = 86_400_000
/** The same period as in the alert `CairnCertificateExpiring`. */
const EXPIRY_WARN_DAYS = 14
const RENEW = 'Replace the certificate files, and then run systemctl reload cairn.'

const ignore = (): void => undefined

export interface HttpAddress extends HostAndPort {
  readonly port: number
  readonly isTls: boolean
}

/** The finding for a server that reports that it has no gRPC port. */
export const GRPC_OFF: Finding = warn(
  'grpc',
  'gRPC is disabled (grpc.port = "off")',
  'Nacos 2 and 3 clients cannot connect. If you use such clients, remove the setting.',
)

/** Sends the first request of every Nacos 2 and 3 client to the port that such a client uses. */
export async function checkGrpc(server: HttpAddress): Promise<Finding> {
  const port = server.port + GRPC_OFFSET
  const subject = `gRPC port ${formatAddress(server.host, port)}`
  let cause = await probeGrpc(server, server.isTls)
  if (cause === undefined) return ok('grpc', `${subject} responds`)
  if (isCertificateFailure(cause)) {
    return warn(
      'grpc',
      `the certificate of ${subject} is rejected (${cause})`,
      adviseOnCertificate(cause),
    )
  }
  if (server.isTls && cause !== 'timeout') {
    cause = await probeGrpc(server, false)
    const advice = 'Set grpc.tls_cert and grpc.tls_key to a valid certificate for this host.'
    if (cause === undefined) return warn('grpc', `${subject} responds only without TLS`, advice)
  }
  const advice =
    `Nacos 2 and 3 clients connect to the HTTP port plus ${GRPC_OFFSET}. Allow TCP port ${port} ` +
    'in firewalls and port mappings, forward it as TCP in a proxy, and check grpc.port.'
  return fail('grpc', `${subject} ${describeCause(cause)}`, advice)
}

/** Returns undefined if the server responds, and otherwise the cause of the failure. */
async function probeGrpc(server: HttpAddress, isTls: boolean): Promise<string | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const listener = { onMessage: ignore, onGoaway: ignore, onEnd: ignore }
  let channel: GrpcChannel | undefined
  // Neither a channel nor its timeout keeps the process alive.
  const keepAlive = setInterval(ignore, TIMEOUT_MS)
  try {
    const address = { host: server.host, port: server.port, path: '' }
    channel = await GrpcChannel.open(address, isTls ? {} : undefined, listener, signal)
    const { type } = await channel.request('ServerCheckRequest', {}, {}, signal)
    return type === 'ServerCheckResponse' ? undefined : `the server returned ${type}`
  } catch (error) {
    return failureCause(error)
  } finally {
    clearInterval(keepAlive)
    channel?.close(new Error('the check has ended'))
  }
}

/** Checks the certificate of an HTTPS port. Returns no finding if the handshake fails. */
export async function checkCertificate({ host, port }: HttpAddress): Promise<readonly Finding[]> {
  // Nothing is sent on this connection, so an invalid certificate can be accepted and described.
  const servername = isIP(host) === 0 ? { servername: host } : {}
  const socket = connect({ host, port, ...servername, rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(TIMEOUT_MS) })
    const subject = `the certificate of ${formatAddress(host, port)}`
    const { valid_to: validTo, subjectaltname: names } = socket.getPeerCertificate()
    const expiry = checkExpiry(subject, Date.parse(validTo))
    if (expiry?.status === 'fail') return [expiry]
    if (socket.authorized) return [expiry ?? ok('certificate', `${subject} is valid`)]
    const code = String(socket.authorizationError)
    if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
      const advice = `Use a name that the certificate lists (${names}), or add ${host} to it.`
      return [fail('certificate', `${subject} is for another host`, advice)]
    }
    return [fail('certificate', `${subject} is not trusted (${code})`, adviseOnCertificate(code))]
  } catch {
    return []
  } finally {
    socket.destroy()
  }
}

/** Returns the advice for the error code with which this host rejected a certificate. */
export function adviseOnCertificate(code: string): string {
  if (code === 'CERT_HAS_EXPIRED') return RENEW
  if (code === 'CERT_NOT_YET_VALID') return "Check this host's clock."
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return 'Use an address that the certificate lists.'
  return "To trust a private CA, add it to this host's CAs, or set NODE_EXTRA_CA_CERTS to its file."
}

/** Returns a finding if a certificate has expired or expires soon. */
function checkExpiry(subject: string, endsAt: number): Finding | undefined {
  const days = (endsAt - Date.now()) / DAY_MS
  if (!(days < EXPIRY_WARN_DAYS)) return undefined
  const date = new Date(endsAt).toISOString().slice(0, 10)
  if (days < 0) return fail('certificate', `${subject} expired on ${date}`, RENEW)
  return warn('certificate', `${subject} expires on ${date}`, RENEW)
}
