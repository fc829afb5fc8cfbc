import type { Http2Sender } from './sender.ts'
import {
  expectSize,
  Http2ConnectionError,
  FLOW_CONTROL_ERROR,
  rejectFrameIf,
  FRAME_MAX,
  PROTOCOL_ERROR,
  WINDOW_MAX,
} from './protocol-constants.ts'

/** IDs of the client SETTINGS parameters that the server reads (RFC 9113 §6.5.2). */
const [ENABLE_PUSH, INITIAL_WINDOW_SIZE, MAX_FRAME_SIZE] = [2, 4, 5] as const

/**
 * Returns a flow-control window adjusted by `delta`. The result may be negative. Throws if it
 * exceeds the maximum.
 */
function adjustWindow(window: number, delta: number): number {
  if (window + delta > WINDOW_MAX)
    throw new Http2ConnectionError(FLOW_CONTROL_ERROR, 'flow-control window too large')
  return window + delta
}

export function applyHttp2Settings(sender: Http2Sender, payload: Buffer): void {
  for (let at = 0; at < payload.length; at += 6) {
    const name = payload.readUInt16BE(at)
    const value = payload.readUInt32BE(at + 2)
    if (name === ENABLE_PUSH) rejectFrameIf(value > 1)
    else if (name === MAX_FRAME_SIZE) rejectFrameIf(value < FRAME_MAX || value >= 2 ** 24)
    else if (name === INITIAL_WINDOW_SIZE) {
      const delta = value - sender.streamWindow
      sender.streamWindow = adjustWindow(0, value)
      for (const stream of sender.streams.values())
        stream.window = adjustWindow(stream.window, delta)
    }
  }
}

/**
 * Applies a WINDOW_UPDATE frame. `lastStreamId` is the highest stream ID that the client has
 * opened.
 */
export function applyWindowUpdate(
  sender: Http2Sender,
  lastStreamId: number,
  id: number,
  payload: Buffer,
): void {
  expectSize(payload.length === 4)
  const delta = payload.readUInt32BE(0) & WINDOW_MAX
  if (id === 0) {
    rejectFrameIf(delta === 0)
    sender.window = adjustWindow(sender.window, delta)
    sender.sendWaiting()
    return
  }
  rejectFrameIf(id > lastStreamId)
  const stream = sender.streams.get(id)
  if (stream === undefined) return
  if (delta === 0) sender.fail(id, PROTOCOL_ERROR)
  else if (stream.window + delta > WINDOW_MAX) sender.fail(id, FLOW_CONTROL_ERROR)
  else {
    stream.window += delta
    sender.sendWaitingOf(stream)
  }
}
