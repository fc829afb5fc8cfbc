/** Writes dynamic updates in the syntax of `nsupdate`, and sends them. */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { parseName } from '../../src/core/dns/name.ts'
import { CLASS, OPCODE, RCODE, TYPE } from '../../src/core/dns/protocol.ts'
import { parseRecordType, toRdata } from '../../src/core/dns/stored/values.ts'
import { TsigSigner } from '../../src/core/dns/transfer/tsig.ts'
import { concat, u16, u32 } from '../../src/kernel/bytes.ts'
import { HANG_MS } from './eventually.ts'

export interface TestKey {
  readonly name: string
  /** In base64. */
  readonly secret: string
  /** The Unix time of the signature. Defaults to the present. */
  readonly seconds?: number
}

export function parseKeyFile(text: string): TestKey {
  const [, name = '', secret = ''] = /key "(.+)" {.*secret "(.+)";/s.exec(text) ?? []
  return { name, secret }
}

/**
 * Encodes lines such as `add NAME TTL TYPE VALUE`, `delete NAME [TYPE [VALUE]]`,
 * `has NAME [TYPE [VALUE]]` and `lacks NAME [TYPE]`. Prerequisites must come first.
 */
export function encodeUpdate(zone: string, lines: readonly string[], key?: TestKey): Uint8Array {
  const prerequisites = lines.filter((line) => /^(?:has|lacks) /.test(line)).length
  const counts = [1, prerequisites, lines.length - prerequisites, 0]
  const header = [randomInt(65_536), OPCODE.UPDATE << 11, ...counts].map(u16)
  const question = [parseName(zone), u16(TYPE.SOA), u16(CLASS.IN)]
  const message = concat([...header, ...question, ...lines.map(encodeRecord)])
  return key === undefined ? message : sign(message, key)
}

function encodeRecord(line: string): Uint8Array {
  const [verb = '', name = '', ...rest] = line.split(' ')
  const ttl = verb === 'add' ? Number(rest.shift()) : 0
  const type = parseRecordType(rest.shift() ?? 'ANY')
  const data = rest.length === 0 ? [] : toRdata(type, rest.join(' '))
  const withData = verb === 'delete' ? CLASS.NONE : CLASS.IN
  const kind = data.length > 0 ? withData : verb === 'lacks' ? CLASS.NONE : CLASS.ANY
  return concat([parseName(name), u16(type), u16(kind), u32(ttl), u16(data.length), data])
}

export function sign(message: Uint8Array, { name, secret, seconds }: TestKey): Uint8Array {
  const key = { name: parseName(name), secret: Uint8Array.fromBase64(secret) }
  const time = { seconds: seconds ?? Math.floor(Date.now() / 1_000) }
  const signed = concat([message, new TsigSigner(key, undefined).sign(message, time)])
  signed[11] = (signed[11] ?? 0) + 1
  return signed
}

export function rcodeOf(response: Uint8Array): string {
  const code = (response[3] ?? 0) & 15
  return Object.entries(RCODE).find(([, value]) => value === code)?.[0] ?? String(code)
}

/** Sends one message over UDP, and returns the name of the response code. */
export async function sendUpdate(port: number, message: Uint8Array): Promise<string> {
  await using socket = createSocket('udp4')
  socket.send(message, port, '127.0.0.1')
  const [response] = await once(socket, 'message', { signal: AbortSignal.timeout(HANG_MS) })
  return rcodeOf(response as Buffer)
}

/** Pipelines messages on one TCP connection, and returns the responses in their order. */
export async function sendOverTcp(
  port: number,
  messages: readonly Uint8Array[],
): Promise<readonly Buffer[]> {
  const socket = connect(port, '127.0.0.1')
  socket.end(concat(messages.flatMap((message) => [u16(message.length), message])))
  const bytes = Buffer.concat(await socket.toArray())
  const responses: Buffer[] = []
  for (let at = 0; at < bytes.length; at += 2 + bytes.readUInt16BE(at)) {
    responses.push(bytes.subarray(at + 2, at + 2 + bytes.readUInt16BE(at)))
  }
  return responses
}
