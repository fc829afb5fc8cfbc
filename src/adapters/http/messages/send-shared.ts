import type { ServerResponse } from 'node:http'
import type { SharedBody } from '../../responses/shared-body.ts'

/** Bytes per write over TLS, which keeps an encrypted copy of each unread write. One record. */
const TLS_SLICE_BYTES = 16 * 1_024

/** Writes a body and ends the response. An unread response has no copy of the shared bytes. */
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
