/** HTTP/2 frame types (RFC 9113 §6). */
export const DATA = 0
export const HEADERS = 1
export const PRIORITY = 2
export const RST_STREAM = 3
export const SETTINGS = 4
export const PUSH_PROMISE = 5
export const PING = 6
export const GOAWAY = 7
export const WINDOW_UPDATE = 8
export const CONTINUATION = 9

/** HTTP/2 frame flags. */
export const END_STREAM = 1
export const ACK = 1
export const END_HEADERS = 4
export const PADDED = 8
export const HAS_PRIORITY = 32

/** HTTP/2 error codes for streams and connections (RFC 9113 §7). */
export const NO_ERROR = 0
export const PROTOCOL_ERROR = 1
export const FLOW_CONTROL_ERROR = 3
export const STREAM_CLOSED = 5
export const FRAME_SIZE_ERROR = 6
export const REFUSED_STREAM = 7
export const CANCEL = 8
export const COMPRESSION_ERROR = 9
export const ENHANCE_YOUR_CALM = 11

/** Size of the HTTP/2 frame header, in bytes. */
export const FRAME_HEADER_SIZE = 9
/** The default SETTINGS_MAX_FRAME_SIZE, which the server never raises. */
export const FRAME_MAX = 16_384
/** The initial size of every flow-control window, in bytes. */
export const INITIAL_WINDOW = 65_535
export const WINDOW_MAX: number = 2 ** 31 - 1
/**
 * The advertised SETTINGS_MAX_HEADER_LIST_SIZE. It also limits the size of an encoded header block.
 */
export const HEADERS_MAX = 16_384
export const EMPTY_BUFFER: Buffer = Buffer.alloc(0)

/** A fatal HTTP/2 connection error. `code` is sent to the client in a GOAWAY frame. */
export class Http2ConnectionError extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

export function rejectFrameIf(isInvalid: boolean): void {
  if (isInvalid) throw new Http2ConnectionError(PROTOCOL_ERROR, 'unexpected frame')
}

export function expectSize(isValid: boolean): void {
  if (!isValid) throw new Http2ConnectionError(FRAME_SIZE_ERROR, 'invalid frame size')
}
