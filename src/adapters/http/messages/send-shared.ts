import type { ServerResponse } from 'node:http'
import type { SharedBody } from '../../responses/shared-body.ts'

/**
 * The size of one write over TLS, which is that of a TLS record. Node encrypts a whole write at
 * once, and keeps that copy until the client has read it. Writing a large body in one piece would
 * therefore give every slow client its own copy.
 */
const TLS_SLICE_BYTES = 16 * 1_024

/**
 * Writes a body whose middle part many clients share, and ends the response. Without TLS, the
 * socket refers to the shared bytes, so they are written at once. With TLS, each slice is written
 * only after the socket has taken the one before.
 */
export function sendShared(response: ServerResponse, { before, bytes, after }: SharedBody): void {
  const { socket } = response
  const sliceBytes = socket !== null && 'encrypted' in socket ? TLS_SLICE_BYTES : Infinity
  const writeFrom = (from: number): void => {
    const to = from + sliceBytes
    response.write(bytes.subarray(from, to), (error) => {
      if (!error && to < bytes.length) writeFrom(to)
    })
    if (to >= bytes.length) response.end(after)
  }
  response.write(before)
  writeFrom(0)
}
