import type { ListParts } from '../../core/nacos/list-cache.ts'

/** A response body whose long middle part is the same buffer for every client. */
export class SharedBody {
  readonly before: string
  readonly bytes: Buffer
  readonly after: string

  constructor(before: string, bytes: Buffer, after: string) {
    this.before = before
    this.bytes = bytes
    this.after = after
  }

  toString(): string {
    return this.before + this.bytes.toString() + this.after
  }
}

/** Each response has its own copy of a text with at most this many characters. */
const COPIED_LENGTH_MAX = 4_096

/**
 * Lets concurrent responses share one encoding of an immutable object. The references are weak, so
 * only responses keep the bytes alive, and the limits on unread responses cover this memory.
 */
export class SharedBodies {
  readonly #bytes = new WeakMap<object, WeakRef<Buffer>>()

  /** Returns the text of `source`. `encode` must always return the same text for one source. */
  get(source: object, encode: () => string): string | SharedBody {
    let bytes = this.#bytes.get(source)?.deref()
    if (bytes === undefined) {
      const text = encode()
      if (text.length <= COPIED_LENGTH_MAX) return text
      bytes = Buffer.from(text)
      this.#bytes.set(source, new WeakRef(bytes))
    }
    return new SharedBody('', bytes, '')
  }
}

/** Puts text before and after a body, without copying shared bytes. */
export function encloseBody(
  before: string,
  body: string | SharedBody,
  after: string,
): string | SharedBody {
  if (typeof body === 'string') return before + body + after
  return new SharedBody(before + body.before, body.bytes, body.after + after)
}

const LISTS = new SharedBodies()

/** Joins the parts of an instance list. */
export function shareList([before, list, after]: ListParts): string | SharedBody {
  return encloseBody(
    before,
    LISTS.get(list, () => list.head),
    after,
  )
}
