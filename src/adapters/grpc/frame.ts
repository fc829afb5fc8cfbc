import { encodePayloadFrame } from '../../core/nacos/grpc/payload.ts'
import type { SharedBody } from '../responses/shared-body.ts'

/** Encodes a complete gRPC frame for a response or push. */
export function encodeGrpcFrame(type: string, body: string): Buffer {
  return encodePayloadFrame(Buffer, type, body)
}

/** Encodes a gRPC frame in pieces, so that the shared bytes of its body are not copied. */
export function encodeSharedFrame(
  type: string,
  { before, bytes, after }: SharedBody,
): readonly Buffer[] {
  const end = Buffer.from(after)
  const followingBytes = bytes.length + end.length
  return [encodePayloadFrame(Buffer, type, before, { followingBytes }), bytes, end]
}
