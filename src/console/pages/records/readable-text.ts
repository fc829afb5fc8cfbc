/** An escaped backslash or quote, or a run of escaped bytes from 128 to 255. */
const ESCAPES = /\\\D|((?:\\(?:12[89]|1[3-9]\d|2\d\d))+)/g
/** Control characters, and invisible ones such as those that reverse the direction of text. */
const UNREADABLE = /[\p{C}\p{Z}\uFFFD]/u

/**
 * Shows the UTF-8 in a TXT value as characters. Zone file syntax writes each of its bytes as
 * `\DDD`, and the server takes both forms for the same value.
 */
export function readableText(value: string): string {
  return value.replaceAll(ESCAPES, (escape, run: string | undefined) => {
    if (run === undefined) return escape
    const bytes = Uint8Array.from(run.slice(1).split('\\'), Number)
    const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
    return UNREADABLE.test(text) ? run : text
  })
}
