import { writeFileSync } from 'node:fs'

import { addressOf, encodeQuery, nameService, type Packets, type ServiceName } from './packets.ts'
import { registerPath } from './raw-http.ts'

/** Writes the input files of blast.c, little-endian like the hosts it runs on. */

/** `count stride order[] lengths[] rcodes[] answers[] bytes[]`. */
export function writePackets(file: string, packets: Packets): void {
  const { count, stride, order, lengths, rcodes, answers, bytes } = packets
  const head = Uint32Array.of(count, stride)
  writeFileSync(file, Buffer.concat([head, order, lengths].map((part) => toBuffer(part))))
  writeFileSync(file, Buffer.concat([rcodes, answers, bytes]), { flag: 'a' })
}

/** Maximum number of services whose weights change, large enough that each changes rarely. */
const CHANGED_MAX = 50_000
const PROBES = 4_000

/**
 * Writes the counts `changes probes`, then length-prefixed messages: the change requests, and for
 * each probe a registration, an update and a query.
 *
 * @param run distinguishes runs against one server, so that each registers different services.
 */
export function writeChanges(file: string, names: number, run: number): void {
  const count = Math.min(names, CHANGED_MAX)
  const texts: Buffer[] = []
  for (let turn = 0; turn < 2 * count; turn++) {
    // A prime stride avoids consecutive services and eventually covers all.
    const service = 1 + ((turn * 7_919) % count)
    // Never the weight that the service has: each request is a change.
    const weight = 1 + (((turn % count) + (turn < count ? 0 : 1)) % 9)
    texts.push(requestOf('PUT', nameService(service), addressOf(service, 0), `&weight=${weight}`))
  }
  for (let i = 0; i < PROBES; i++) {
    const name = nameService(run * PROBES + i, 'look')
    const ip = '10.250.0.1'
    texts.push(requestOf('POST', name, ip, ''), requestOf('PUT', name, ip, '&enabled=false'))
    texts.push(encodeQuery({ name: name.dns, type: 33, rcode: 0, answers: 1, hasEdns: false }))
  }
  const counts = toBuffer(Uint32Array.of(2 * count, PROBES))
  const parts = texts.flatMap((text) => [toBuffer(Uint32Array.of(text.length)), text])
  writeFileSync(file, Buffer.concat([counts, ...parts]))
}

function requestOf(method: 'POST' | 'PUT', name: ServiceName, ip: string, more: string): Buffer {
  const path = registerPath(name, ip) + more
  const head = `${method} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: 0\r\n\r\n`
  return Buffer.from(head, 'latin1')
}

function toBuffer({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer {
  return Buffer.from(buffer as ArrayBuffer, byteOffset, byteLength)
}
