import { connect, type TLSSocket } from 'node:tls'
import type { MemberAddress } from '../../engine/ports.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import { encodePeerFrame, PEER_FRAME, PeerFrameReader } from './frames.ts'
import {
  certificateMemberName,
  PEER_PROTOCOL,
  peerTlsOptions,
  type PeerIdentity,
} from './identity.ts'
import { decodePeerInfo, encodePeerInfo, type PeerInfo } from './member-info.ts'

/** A starting member waits this long for a host that does not respond. */
const INFO_TIMEOUT_MS = 1_000

export function dialMember({ host, port, name }: MemberAddress, identity: PeerIdentity): TLSSocket {
  return connect({
    host,
    port,
    ...peerTlsOptions(identity),
    ALPNProtocols: [PEER_PROTOCOL],
    // Verify the member name in the certificate, not the host address.
    checkServerIdentity: (_host, certificate) =>
      certificateMemberName(certificate) === name
        ? undefined
        : new Error(`the certificate does not belong to member ${name}`),
  })
}

/**
 * Reads the info with which a member begins a connection, and closes the connection. Resolves to
 * undefined if none arrives. Unless `own` is sent, the member does not count the connection as up.
 */
export function exchangeInfo(socket: TLSSocket, own?: PeerInfo): Promise<PeerInfo | undefined> {
  const { promise, resolve } = Promise.withResolvers<PeerInfo | undefined>()
  const onInfo = (bytes: Buffer): void => {
    resolve(decodePeerInfo(bytes))
    socket.end()
  }
  const reader = new PeerFrameReader({
    onInfo,
    onMessage: ignore,
    onBulkBytes: ignore,
    onAck: ignore,
  })
  const timer = setTimeout(() => socket.destroy(), INFO_TIMEOUT_MS)
  socket.on('error', ignore).once('close', () => {
    clearTimeout(timer)
    resolve(undefined)
  })
  socket.on('data', (chunk: Buffer) => {
    try {
      reader.push(chunk)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      socket.destroy()
    }
  })
  if (own !== undefined) socket.write(encodePeerFrame(PEER_FRAME.card, 0, encodePeerInfo(own)))
  return promise
}
