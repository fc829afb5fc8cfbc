import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { fileURLToPath } from 'node:url'

interface Listener extends Disposable {
  readonly port: number
}

/**
 * Starts a process that passes TCP and HTTP checks on all addresses. `wrapper` is a command prefix
 * such as nsenter.
 */
export async function startListener(...wrapper: readonly string[]): Promise<Listener> {
  const [program, ...args] = [...wrapper, process.execPath, fileURLToPath(import.meta.url)]
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const [output] = (await once(child.stdout, 'data')) as [Buffer]
  return { port: Number(output.toString()), [Symbol.dispose]: () => void child.kill() }
}

if (import.meta.main) {
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'))
  })
  await once(server.listen(0, '0.0.0.0', 4_096), 'listening')
  console.log((server.address() as AddressInfo).port)
}
