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

  get bytes(): number {
    return this.#bytes
  }

  /** Returns the size of a frame divided by the number of its holders. */
  shareOf(frame: SizedData): number {
    return frame.length / (this.#frames.get(frame) ?? 1)
  }

  hold(frame: SizedData): void {
    const count = this.#frames.get(frame) ?? 0
    if (count === 0) this.#bytes += frame.length
    this.#frames.set(frame, count + 1)
  }

  release(frame: SizedData): void {
    const count = this.#frames.get(frame) ?? 0
    if (count > 1) this.#frames.set(frame, count - 1)
    else if (this.#frames.delete(frame)) this.#bytes -= frame.length
  }
}
