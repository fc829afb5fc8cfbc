// Keeps TCP checks from making MySQL or MariaDB block Cairn's host.
//
// These servers count each connection that ends during the handshake, and block a host after 100
// (`max_connect_errors`). They do not count a refused login. So once a TCP check on MySQL's port
// has passed, Cairn waits for the server's greeting, and logs in as a user who does not exist.
// Cairn sends nothing to a program that does not greet as MySQL does.
//
// TCP checks run on the main thread, which must not load the database driver. The few packets of a
// login without a password are therefore written here.

import type { Socket } from 'node:net'

export const MYSQL_PORT = 3306

/**
 * Well-formed but wrong replies for the login plugins that checks do not support, by the length of
 * each reply. A server counts an abandoned login towards `max_connect_errors`, and then blocks
 * every program on this host. It does not count a wrong password.
 */
export const WRONG_REPLIES: Readonly<Record<string, readonly number[]>> = {
  client_ed25519: [64],
  parsec: [0, 96],
  mysql_clear_password: [1],
  dialog: [1],
}

/** The size of a packet's header: three bytes of length, and a sequence number. */
export const HEAD_BYTES = 4
/** The protocol version, with which a greeting begins. */
export const PROTOCOL = 10

/** The first bytes of the server's packets during a login. */
const PACKET = { OK: 0x00, SWITCH_PLUGIN: 0xfe, ERROR: 0xff } as const
/** The capabilities LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION and PLUGIN_AUTH. */
const CAPABILITIES = 0x1 | 0x200 | 0x8000 | 0x8_0000
const UTF8_CHARSET = 33
const COM_QUIT = Buffer.of(1)
/** The server's log shows this name, so it says where the login comes from. */
const USER = 'cairn-tcp-check'

/** How long a program that does not greet keeps the connection. */
const GREETING_MS = 2_000
/**
 * How long Cairn waits for the refusal. A server may delay repeated failed logins, and closing the
 * connection would not end its wait. New logins would then use up its connections.
 */
const LOGIN_MS = 15 * 60_000
/** Beyond these numbers of open handshakes, a check closes its connection at once. */
const OPEN_MAX = { perServer: 8, total: 1_000 } as const
/** A login takes at most four packets of the server, each of about 100 bytes. */
const RESPONSE_BYTES_MAX = 1_024

/** Finishes the handshakes of TCP checks, over a bounded number of connections. */
export class MysqlHandshakes {
  readonly #openByServer = new Map<string, number>()
  #open = 0

  /** Takes over a connected socket, and closes it after the handshake. */
  finish(socket: Socket): void {
    const server = socket.remoteAddress ?? ''
    const open = this.#openByServer.get(server) ?? 0
    if (open >= OPEN_MAX.perServer || this.#open >= OPEN_MAX.total) return void socket.destroy()
    this.#count(server, 1)
    socket.once('close', () => this.#count(server, -1))
    failLogin(socket)
  }

  #count(server: string, change: number): void {
    const open = (this.#openByServer.get(server) ?? 0) + change
    if (open === 0) this.#openByServer.delete(server)
    else this.#openByServer.set(server, open)
    this.#open += change
  }
}

/** Answers the server's packets until it refuses the login, and then closes the socket. */
function failLogin(socket: Socket): void {
  const closeAfter = (ms: number): NodeJS.Timeout => setTimeout(() => socket.destroy(), ms).unref()
  let timer = closeAfter(GREETING_MS)
  let unread = Buffer.alloc(0)
  let hasGreeted = false
  /** The lengths of the replies that the server's login plugin still expects. */
  let replyLengths: number[] = []

  const onPacket = (payload: Buffer, sequence: number): void => {
    const reply = (answer: Buffer): void => void socket.write(toPacket(answer, sequence + 1))
    if (!hasGreeted) {
      if (sequence !== 0 || payload[0] !== PROTOCOL) return void socket.destroy()
      hasGreeted = true
      clearTimeout(timer)
      timer = closeAfter(LOGIN_MS)
      // Without keepalive, the connections to a host that has lost power would use up its limit.
      socket.setKeepAlive(true, GREETING_MS)
      return reply(createLogin())
    }
    // A server with an anonymous account accepts the login.
    if (payload[0] === PACKET.OK) return void socket.end(toPacket(COM_QUIT, 0))
    if (payload[0] === PACKET.SWITCH_PLUGIN) replyLengths = listReplyLengths(payload)
    const length = payload[0] === PACKET.ERROR ? undefined : replyLengths.shift()
    if (length === undefined) socket.destroy()
    else reply(Buffer.alloc(length))
  }

  socket.unref().once('close', () => clearTimeout(timer))
  socket.on('data', (chunk: Buffer) => {
    if (socket.bytesRead > RESPONSE_BYTES_MAX) return void socket.destroy()
    unread = Buffer.concat([unread, chunk])
    while (socket.writable && unread.length >= HEAD_BYTES) {
      const end = HEAD_BYTES + unread.readUIntLE(0, 3)
      if (end > RESPONSE_BYTES_MAX) return void socket.destroy()
      if (unread.length < end) return
      onPacket(unread.subarray(HEAD_BYTES, end), unread.readUInt8(3))
      unread = unread.subarray(end)
    }
  })
}

/** Returns the payload `HandshakeResponse41` for a login without a password. */
function createLogin(): Buffer {
  const fixed = Buffer.alloc(32)
  fixed.writeUInt32LE(CAPABILITIES, 0)
  fixed.writeUInt32LE(RESPONSE_BYTES_MAX, 4)
  fixed.writeUInt8(UTF8_CHARSET, 8)
  // The second NUL is the length of the password.
  return Buffer.concat([fixed, Buffer.from(`${USER}\0\0mysql_native_password\0`)])
}

/** Returns the replies for the plugin that a server asks for. Most accept an empty password. */
function listReplyLengths(request: Buffer): number[] {
  const [plugin = ''] = request.toString('latin1', 1).split('\0')
  return Object.hasOwn(WRONG_REPLIES, plugin) ? [...(WRONG_REPLIES[plugin] ?? [])] : [0]
}

function toPacket(payload: Buffer, sequence: number): Buffer {
  const head = Buffer.alloc(HEAD_BYTES)
  head.writeUIntLE(payload.length, 0, 3)
  head.writeUInt8(sequence % 256, 3)
  return Buffer.concat([head, payload])
}
