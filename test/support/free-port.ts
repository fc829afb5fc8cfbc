import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * Port range for tests. It lies above the server's default ports and below the kernel's ephemeral
 * range (32,768), so accidental collisions are avoided.
 */
const FIRST = 20_000
const END = 32_000
/** Distance of the gRPC port (above) and the member port (below) from the HTTP port. */
const OFFSET = 1_000
/**
 * Each test process uses every 40th port, so parallel test files never try the same port or the
 * same derived ports.
 */
const PORT_STRIDE = 40

let last = FIRST + PORT_STRIDE * Math.floor(Math.random() * ((END - FIRST) / PORT_STRIDE))

/** Returns a port on 127.0.0.1 that is free for both UDP and TCP. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < 50; tries++) {
    const port = nextPort()
    if (await isFree(port)) return port
  }
  throw new Error('no free port')
}

/** Returns a free HTTP port whose derived gRPC and member ports are also free. */
export async function freeHttpPort(): Promise<number> {
  for (;;) {
    const port = await freePort()
    if ((await isFree(port - OFFSET)) && (await isFree(port + OFFSET))) return port
  }
}

function nextPort(): number {
  last += PORT_STRIDE
  if (last + PORT_STRIDE > END) last = FIRST
  return last + (Number(process.env['VITEST_POOL_ID'] ?? 0) % PORT_STRIDE)
}

async function isFree(port: number): Promise<boolean> {
  return (await isFreeTcp(port)) && (await isFreeUdp(port))
}

async function isFreeTcp(port: number): Promise<boolean> {
  const server = createServer()
  try {
    server.listen(port, '127.0.0.1')
    await once(server, 'listening')
    return true
  } catch {
    return false
  } finally {
    server.close()
  }
}

async function isFreeUdp(port: number): Promise<boolean> {
  const socket = createSocket('udp4')
  try {
    socket.bind(port, '127.0.0.1')
    await once(socket, 'listening')
    return true
  } catch {
    return false
  } finally {
    socket.close()
  }
}
