/** A line that ends in an odd number of backslashes continues on the next. */
const CONTINUES = /(?<!\\)(?:\\\\)*\\$/
/** Spring reads the parts between such lines as separate documents, which may repeat keys. */
const DOCUMENT_SEPARATOR = /^[#!]---\s*$/
const KEY = /^\s*((?:[^\s=:\\]|\\.)+)/

/**
 * Returns the keys that a `.properties` text sets more than once, unless the text `before` did so
 * too. That is valid syntax, but the last line silently wins. It happens if a merge takes two
 * users' additions of one key from different places.
 */
export function findNewDuplicateKeys(before: string, after: string): readonly string[] {
  return [...findDuplicateKeys(after).difference(findDuplicateKeys(before))]
}

function findDuplicateKeys(text: string): ReadonlySet<string> {
  const seen = new Set<string>()
  const duplicates = new Set<string>()
  let isContinuation = false
  for (const line of text.split(/\r\n?|\n/)) {
    if (!isContinuation && /^\s*[#!]/.test(line)) {
      if (DOCUMENT_SEPARATOR.test(line)) seen.clear()
      continue
    }
    const key = isContinuation ? undefined : KEY.exec(line)?.[1]
    if (key !== undefined) (seen.has(key) ? duplicates : seen).add(key)
    isContinuation = CONTINUES.test(line)
  }
  return duplicates
}
