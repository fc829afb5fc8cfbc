/**
 * Asks an SSH agent which keys it holds, without signing anything. A signature could make the agent
 * ask its user for a confirmation. ssh2's own agent client is of no use here, because it silently
 * drops the keys that it cannot parse. The messages are those of OpenSSH's PROTOCOL.agent.
 */

import { generateKeyPairSync, randomBytes, sign } from 'node:crypto'
import { connect } from 'node:net'

const REQUEST_IDENTITIES = 11
const IDENTITIES_ANSWER = 12
const EXTENSION = 27
const TIMEOUT_MS = 5_000
/** OpenSSH's limit on the size of an agent's message. */
const MESSAGE_BYTES_MAX = 256 * 1_024

export interface AgentInventory {
  /** The type of each key, such as `ssh-ed25519`. */
  readonly keyTypes: readonly string[]
  /** True if `ssh-add -h` has limited a key to certain hosts. */
  readonly hasLimitedKey: boolean
}

/**
 * Lists the keys of the agent at `path`. An agent that cannot be reached has none.
 *
 * A list does not mark the keys that are limited to certain hosts. But once a connection is bound
 * to a host, the agent hides the keys that may not be used there. This function therefore lists the
 * keys again on a connection that it has bound to an invented host, and compares the lists.
 */
export async function readAgentInventory(path: string): Promise<AgentInventory> {
  const list = Buffer.of(REQUEST_IDENTITIES)
  const [all, , forInventedHost] = await exchange(path, [list, bindToInventedHost(), list])
  const keyTypes = parseKeyTypes(all) ?? []
  const remaining = parseKeyTypes(forInventedHost) ?? keyTypes
  return { keyTypes, hasLimitedKey: remaining.length < keyTypes.length }
}

/** Sends one request at a time, and returns the replies that arrived before any failure. */
function exchange(path: string, requests: readonly Buffer[]): Promise<readonly Buffer[]> {
  const { promise, resolve } = Promise.withResolvers<readonly Buffer[]>()
  const replies: Buffer[] = []
  let received = Buffer.alloc(0)
  const socket = connect({ path, timeout: TIMEOUT_MS })
  const sendNext = (): void => {
    const request = requests[replies.length]
    if (request === undefined) socket.destroy()
    else socket.write(withLengths(request))
  }
  socket.on('connect', sendNext)
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    const [reply] = readField(received, 0) ?? []
    if (reply !== undefined) {
      replies.push(reply)
      received = Buffer.alloc(0)
      sendNext()
    } else if (received.length > MESSAGE_BYTES_MAX) socket.destroy()
  })
  socket.on('timeout', () => socket.destroy())
  socket.on('error', () => undefined)
  socket.on('close', () => resolve(replies))
  return promise
}

function bindToInventedHost(): Buffer {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const type = Buffer.from('ssh-ed25519')
  const hostKey = withLengths(
    type,
    Buffer.from(publicKey.export({ format: 'jwk' }).x ?? '', 'base64url'),
  )
  const sessionId = randomBytes(32)
  const signature = withLengths(type, sign(undefined, sessionId, privateKey))
  const isForwarding = Buffer.of(0)
  return Buffer.concat([
    Buffer.of(EXTENSION),
    withLengths(Buffer.from('session-bind@openssh.com'), hostKey, sessionId, signature),
    isForwarding,
  ])
}

/** Returns the type of each listed key, or undefined if `reply` is not a list. */
function parseKeyTypes(reply: Buffer | undefined): string[] | undefined {
  if (reply?.[0] !== IDENTITIES_ANSWER) return undefined
  const types: string[] = []
  // The message number and the count come first. Then each key is followed by its comment.
  let key = readField(reply, 5)
  while (key !== undefined) {
    const [blob, commentOffset] = key
    types.push(readField(blob, 0)?.[0].toString('latin1') ?? '')
    key = readField(reply, readField(reply, commentOffset)?.[1] ?? reply.length)
  }
  return types
}

/** Joins fields as SSH does, each after its length. */
function withLengths(...fields: readonly Buffer[]): Buffer {
  return Buffer.concat(
    fields.flatMap((field) => {
      const length = Buffer.alloc(4)
      length.writeUInt32BE(field.length)
      return [length, field]
    }),
  )
}

/** Returns the field at `offset` and the offset of the next one, if the field is complete. */
function readField(bytes: Buffer, offset: number): readonly [Buffer, number] | undefined {
  if (offset + 4 > bytes.length) return undefined
  const end = offset + 4 + bytes.readUInt32BE(offset)
  return end > bytes.length ? undefined : [bytes.subarray(offset + 4, end), end]
}
