import type { ServerResponse } from 'node:http'

/**
 * Characters per write. Node reserves three bytes per character, and blocks below 128 KiB are
 * cheap to allocate.
 */
export const SLICE_LENGTH = 40_000

/**
 * A response body that consists mostly of a long cached text. It is written in slices as the client
 * reads, so an unread response holds one slice instead of its own copy of the text.
 */
export class SharedText {
  /** The length in characters. */
  readonly length: number
  readonly #parts: readonly string[]

  constructor(parts: readonly string[]) {
    this.#parts = parts
    this.length = parts.reduce((sum, { length }) => sum + length, 0)
  }

  get byteLength(): number {
    return this.#parts.reduce((sum, part) => sum + Buffer.byteLength(part), 0)
  }

  /** Writes the text and ends the response. */
  sendTo(response: ServerResponse): void {
    writeSlices(response, sliceParts(this.#parts))
  }
}

/** Yields the concatenated parts in slices, none of which ends inside a surrogate pair. */
function* sliceParts(parts: readonly string[]): Generator<string, undefined> {
  let slice = ''
  for (const part of parts) {
    let at = 0
    while (slice.length + part.length - at > SLICE_LENGTH) {
      const last = at + SLICE_LENGTH - slice.length - 1
      const end = (part.codePointAt(last) ?? 0) > 0xffff ? last : last + 1
      yield slice + part.slice(at, end)
      slice = ''
      at = end
    }
    slice += part.slice(at)
  }
  yield slice
}

/**
 * Writes slices until the kernel's buffer is full, and continues when it has space again. The
 * writes are synchronous, so that the fair scheduler counts their time.
 */
function writeSlices(response: ServerResponse, slices: Iterator<string, undefined>): void {
  const { socket } = response
  for (let next = slices.next(); next.done !== true; next = slices.next()) {
    let isWaiting = false
    socket?.cork()
    response.write(next.value, (error) => {
      if (isWaiting && !error) writeSlices(response, slices)
    })
    socket?.uncork()
    isWaiting = (socket?.writableLength ?? 0) > 0
    if (isWaiting || socket?.destroyed === true) return
  }
  response.end()
}
