/** Returns a version 1 PROXY header for an IPv4 client. */
export function v1Header(address: string, port: number = 40_000): Buffer {
  return Buffer.from(`PROXY TCP4 ${address} 127.0.0.1 ${port} 8848\r\n`)
}

/** Returns a version 2 PROXY header. `hex` is the address block, followed by any extensions. */
export function v2Header(command: number, family: number, hex: string): Buffer {
  const block = Buffer.from(hex.replaceAll(' ', ''), 'hex')
  const fields = Buffer.of(command, family, block.length >> 8, block.length & 0xff)
  return Buffer.concat([Buffer.from('\r\n\r\n\0\r\nQUIT\n'), fields, block])
}
