/** A reply in RESP 2. A simple string, an error or an integer keeps its type character. */
export type Reply = string | readonly Reply[]

/** The reply to ROLE, which has the deepest nesting, has three levels. */
const DEPTH_MAX = 3

/** Encodes a command as an array of bulk strings, so that no argument can start another one. */
export function encodeCommand(args: readonly string[]): string {
  const strings = args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`)
  return `*${args.length}\r\n${strings.join('')}`
}

/** Returns the complete replies at the start of a Latin-1 text. Throws if the text is not RESP. */
export function parseReplies(text: string): readonly Reply[] {
  let at = 0
  const next = (depth: number): Reply | undefined => {
    const end = text.indexOf('\r\n', at)
    if (end === -1) return undefined
    const line = text.slice(at, end)
    at = end + 2
    if (/^[+:-]/.test(line)) return line
    if (!/^[$*]\d{1,9}$/.test(line) || depth > DEPTH_MAX) throw new Error('invalid RESP')
    const length = Number(line.slice(1))
    if (line.startsWith('*')) {
      const items = take(length, depth + 1)
      return items.length === length ? items : undefined
    }
    at += length + 2
    return at <= text.length ? text.slice(end + 2, at - 2) : undefined
  }
  const take = (count: number, depth: number): readonly Reply[] => {
    const items: Reply[] = []
    while (items.length < count) {
      const item = next(depth)
      if (item === undefined) break
      items.push(item)
    }
    return items
  }
  return take(Number.POSITIVE_INFINITY, 0)
}
