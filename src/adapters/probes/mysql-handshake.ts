// Keeps TCP checks from making MySQL or MariaDB block Cairn's host.
//
// These servers count each connection that ends during the handshake, and block a host after 100
// (`max_connect_errors`). They do not count a refused login. So once a TCP check has passed, Cairn
// answers the server's greeting, and logs in as a user who does not exist. Cairn sends nothing to a
// program that does not greet as MySQL does. `MysqlServers` decides how long a check waits.
//
// TCP checks run on the main thread, which must not load the database driver. The few packets of a
// login without a password are therefore written here.

import type { Socket } from 'node:net'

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

/** How long Cairn listens for a greeting. */
export const GREETING_MS = 2_000
/**
 * How long Cairn waits for the refusal. A server may delay repeated failed logins, and closing the
 * connection would not end its wait. New logins would then use up its connections.
 */
const LOGIN_MS = 15 * 60_000
/** A login takes at most four packets of the server, each of about 100 bytes. */
const RESPONSE_BYTES_MAX = 1_024

/**
 * Answers the server's packets until it refuses the login, and then closes the socket. If there is
 * no greeting within `waitMs`, Cairn closes its side, and only listens for one. Calls `onKnown`
 * once, as soon as the server has shown itself to be MySQL, or else when the socket has closed.
 */
export function failLogin(
  socket: Socket,
  waitMs: number,
  onKnown: (isMysql: boolean) => void,
): void {
  const closeAfter = (ms: number): NodeJS.Timeout => setTimeout(() => socket.destroy(), ms).unref()
  let timer = closeAfter(GREETING_MS)
  const waitTimer = setTimeout(() => socket.end(), waitMs).unref()
  let unread = Buffer.alloc(0)
  let hasGreeted = false
  /** The lengths of the replies that the server's login plugin still expects. */
  let replyLengths: number[] = []

  const onPacket = (payload: Buffer, sequence: number): void => {
    const reply = (answer: Buffer): void => void socket.write(toPacket(answer, sequence + 1))
    if (!hasGreeted) {
      if (sequence !== 0 || !isFromMysql(payload)) return void socket.destroy()
      hasGreeted = true
      onKnown(true)
      if (payload[0] === PACKET.ERROR || !socket.writable) return void socket.destroy()
      clearTimeout(waitTimer)
      clearTimeout(timer)
      timer = closeAfter(LOGIN_MS)
      // Without keepalive, the connections to a host that has lost power would use up its limit.
      socket.setKeepAlive(true, GREETING_MS)
      return reply(createLogin())
    }
    if (!socket.writable) return
    // A server with an anonymous account accepts the login.
    if (payload[0] === PACKET.OK) return void socket.end(toPacket(COM_QUIT, 0))
    if (payload[0] === PACKET.SWITCH_PLUGIN) replyLengths = listReplyLengths(payload)
    const length = payload[0] === PACKET.ERROR ? undefined : replyLengths.shift()
    if (length === undefined) socket.destroy()
    else reply(Buffer.alloc(length))
  }

  socket.unref().once('close', () => {
    clearTimeout(waitTimer)
    clearTimeout(timer)
    if (!hasGreeted) onKnown(false)
  })
  socket.on('data', (chunk: Buffer) => {
    if (socket.bytesRead > RESPONSE_BYTES_MAX) return void socket.destroy()
    unread = Buffer.concat([unread, chunk])
    while (!socket.destroyed && unread.length >= HEAD_BYTES) {
      const end = HEAD_BYTES + unread.readUIntLE(0, 3)
      if (end > RESPONSE_BYTES_MAX) return void socket.destroy()
      if (unread.length < end) return
      onPacket(unread.subarray(HEAD_BYTES, end), unread.readUInt8(3))
      unread = unread.subarray(end)
    }
  })
}

/**
 * Returns true if a connection's first packet is a greeting, which has the protocol version and
 * then the server's version as text. A server without a free connection sends an error instead.
 */
function isFromMysql(payload: Buffer): boolean {
  if (payload[0] === PACKET.ERROR) return true
  const versionEnd = payload.indexOf(0)
  if (payload[0] !== PROTOCOL || versionEnd < 0) return false
  return /^[ -~]+$/.test(payload.toString('latin1', 1, versionEnd))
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
