import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { REQUESTS } from '../../test/adapters/grpc/requests.ts'
import { RawGrpc } from './raw-grpc.ts'
import type { HostileRequest } from './send.ts'

const BURST_BYTES = 10_000
/** HTTP/2 overhead per message, in bytes. */
const OVERHEAD_BYTES = 77

/**
 * Request types that write to disk. All calls of a burst change the same config, so they cannot
 * share a sync.
 */
const WRITTEN: ReadonlySet<string> = new Set(['ConfigPublishRequest'])

/** As many requests of each type as fit into 10 KB. */
export const GRPC_BURSTS: readonly HostileRequest[] = REQUESTS.map(([type, body]) => {
  const message = encodeGrpcFrame(type, JSON.stringify(body))
  const callBytes = message.length + OVERHEAD_BYTES
  const calls = Math.floor(BURST_BYTES / callBytes)
  return {
    name: `${calls} × ${type}`,
    length: calls * callBytes,
    calls,
    writes: WRITTEN.has(type) ? calls : 0,
    async send({ grpc }) {
      const client = await RawGrpc.open(grpc)
      await client.call(message, calls)
      await client.close()
      return client.received
    },
  }
})
