/**
 * The Huffman code length of each byte value from 0 to 255, one letter each: `A` is 5 bits, `B` is
 * 6, and so on (RFC 7541, appendix B). The code is canonical, so the lengths determine the codes.
 */
const LENGTHS =
  'ISXXXXXXXTZXXZXXXXXXXXZXXXXXXXXXBFFHIBDGFFDGDBBBAAABBBBBBBCDKBHF' +
  'IBCCCCCCCCCCCCCCCCCCCCCCDCDIOIJBKABABABBBACCBBBABCBAABCCCCCKGJIX' +
  'PRPPRRRSRSSSSSTSTTRSTSSSSQRSRSSTRQPRRSSQSRRTQRSSQQRQSRSSPRRRSRRS' +
  'VVPORSRUVVVWWVTUOQVWWVWTQQVVXWWWPTPQRQQSRRUUTTVSVWVVWWWWWXWWWWWV'

/**
 * The Huffman decoding tree, with two links per node. A link is 0 if invalid, positive for a child
 * node, or -1 - byte for a leaf.
 */
const TREE: Int16Array = buildTree()

function buildTree(): Int16Array {
  const links = new Int16Array(1_024)
  const symbols = Array.from(LENGTHS, (letter, byte) => [letter.charCodeAt(0) - 60, byte] as const)
  let nodes = 1
  let code = 0
  let previous = 0
  for (const [length, byte] of symbols.toSorted((a, b) => a[0] - b[0] || a[1] - b[1])) {
    code *= 2 ** (length - previous)
    previous = length
    let node = 0
    for (let bit = length - 1; bit >= 0; bit--) {
      const at = 2 * node + (Math.floor(code / 2 ** bit) % 2)
      if (bit === 0) links[at] = -1 - byte
      else node = links[at] ||= nodes++
    }
    code++
  }
  return links
}

/**
 * Decodes a Huffman-coded range of `bytes` into the start of `into`. Returns the decoded length, or
 * -1 if the input is invalid.
 */
export function decodeHuffman(
  bytes: Uint8Array,
  from: number,
  to: number,
  into: Uint8Array,
): number {
  let node = 0
  let depth = 0
  let isPadding = true
  let length = 0
  for (let at = from; at < to; at++) {
    const byte = bytes[at] ?? 0
    for (let bit = 7; bit >= 0; bit--) {
      const isSet = (byte >> bit) & 1
      const link = TREE[2 * node + isSet] ?? 0
      if (link < 0) {
        into[length++] = -1 - link
        node = depth = 0
        isPadding = true
      } else if (link === 0) return -1
      else {
        node = link
        depth++
        if (isSet === 0) isPadding = false
      }
    }
  }
  // Padding must be a prefix of the longest code, which is all ones.
  return isPadding && depth < 8 ? length : -1
}
