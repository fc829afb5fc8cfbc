/** Reads a file in the format of hosts(5). */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'
import { shorten } from '../rdata/token-reader.ts'
import type { ImportedFile } from './imported-file.ts'
import { isWildcard, parseRecordName } from './names.ts'
import { DEFAULT_RECORD_TTL, toNote } from './values.ts'

const LINE_NAMES_MAX = 1_000

/** Returns true if the first entry begins with an address, even a mistyped one. */
export function isHostsFile(lines: readonly string[]): boolean {
  const first = lines.find((line) => /^\s*[^\s#;]/.test(line))
  return first !== undefined && /^\s*(?:\d+(?:\.\d+){3}|[\da-f]*:\S*)(?:[\s#]|$)/i.test(first)
}

/** Adds the lines to `file`, and yields after each. A short name follows its form with `domain`. */
export function* readHosts(
  lines: readonly string[],
  domain: string | undefined,
  file: ImportedFile,
): Generator<undefined, void> {
  const claimed = new Set<string>()
  for (const [index, text] of lines.entries()) {
    const line = index + 1
    const [address = '', ...words] = (text.split('#', 1)[0] ?? '').trim().split(/\s+/)
    if (address === '') continue
    file.attempt(line, () => {
      const octets = parseIpBytes(address.split('%', 1)[0] ?? '')
      if (octets === undefined) throw invalid(`"${shorten(address)}" is not a valid address`)
      if (isOfNoUse(octets)) {
        file.skippedLines++
        const [name] = words
        if (name?.includes('.') === true && !name.startsWith('localhost')) {
          file.noteSkipped(
            line,
            shorten(name),
            'to block or redirect it, use cairn record add',
            'host',
          )
        }
        return
      }
      if (words.length === 0) throw invalid(`a name must follow the address ${address}`)
      if (words.length > LINE_NAMES_MAX) throw invalid(`a line has at most ${LINE_NAMES_MAX} names`)
      const type = octets.length === 4 ? TYPE.A : TYPE.AAAA
      const value = formatRdata(type, octets)
      const note = toNote(/#(.*)/.exec(text)?.[1] ?? '')
      for (const word of words) {
        const hasShortName = domain !== undefined && !word.includes('.')
        const name = parseRecordName(hasShortName ? parseRecordName(word) + domain : word)
        const isReverse = !claimed.has(value) && !isWildcard(name)
        if (isReverse) claimed.add(value)
        file.add({
          name,
          type,
          ttl: DEFAULT_RECORD_TTL,
          value,
          line,
          isReverse,
          hasShortName,
          note,
        })
      }
    })
    if (file.errors.isTruncated) return
    yield undefined
  }
}

/** Returns true for loopback, unspecified, link-local, multicast and reserved addresses. */
function isOfNoUse(octets: Uint8Array): boolean {
  const [first = 0, second = 0] = octets
  if (octets.length === 4) {
    return first === 0 || first === 127 || first >= 224 || (first === 169 && second === 254)
  }
  // Debian's file names fe00::0 as ip6-localnet.
  if (first === 0xff || (first === 0xfe && second < 0xc0)) return true
  return octets.every((octet, i) => octet === 0 || (i === 15 && octet === 1))
}
