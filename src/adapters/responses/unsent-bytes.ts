/** A buffer, or an object that stands for text of that length. */
export interface SizedData {
  readonly length: number
}

/**
 * Counts bytes that were written but not yet read by clients. A frame shared by many clients counts
 * once.
 */
export class UnsentBytes {
  readonly #frames = new Map<SizedData, number>()
  #bytes = 0
  /** Undefined after the largest frame was released, until the next is looked up. */
  #largestBytes: number | undefined

  get bytes(): number {
    return this.#bytes
  }

  get largestBytes(): number {
    this.#largestBytes ??= this.#frames
      .keys()
      .reduce((most, { length }) => Math.max(most, length), 0)
    return this.#largestBytes
  }

  /** Returns the size of a frame divided by the number of its holders. */
  shareOf(frame: SizedData): number {
    return frame.length / (this.#frames.get(frame) ?? 1)
  }

  hold(frame: SizedData): void {
    const count = this.#frames.get(frame) ?? 0
    if (count === 0) this.#bytes += frame.length
    this.#frames.set(frame, count + 1)
    if (frame.length > (this.#largestBytes ?? Infinity)) this.#largestBytes = frame.length
  }

  release(frame: SizedData): void {
    const count = this.#frames.get(frame) ?? 0
    if (count > 1) this.#frames.set(frame, count - 1)
    else if (this.#frames.delete(frame)) {
      this.#bytes -= frame.length
      if (frame.length === this.#largestBytes) this.#largestBytes = undefined
    }
  }
}
