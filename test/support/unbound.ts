import { freePort } from './free-port.ts'
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decode, encode } from 'dns-packet'
import { createSocket } from 'node:dgram'
import { eventually, makeDirectory } from './server.ts'

const UNBOUND = '/usr/sbin/unbound'

export const HAS_UNBOUND: boolean = spawnSync(UNBOUND, ['-V']).error === undefined

/** An Unbound resolver on loopback that serves local data and contacts no other server. */
export class Unbound implements AsyncDisposable {
  readonly port: number
  readonly #child: ChildProcess
  readonly #folder: string

  private constructor(child: ChildProcess, port: number, folder: string) {
    this.#child = child
    this.port = port
    this.#folder = folder
  }

  /**
   * Starts Unbound. `data` holds records in `local-data` syntax. `zone` is a file for the zone
   * `example.`, which Unbound resolves as it would a remote zone.
   */
  static async start(data: readonly string[], zone?: string): Promise<Unbound> {
    const folder = makeDirectory()
    const port = await freePort()
    const lines = [
      'server:',
      `  interface: 127.0.0.1@${port}`,
      '  do-daemonize: no',
      '  use-syslog: no',
      '  username: ""',
      '  chroot: ""',
      `  directory: "${folder}"`,
      `  pidfile: "${join(folder, 'unbound.pid')}"`,
      '  num-threads: 1',
      '  module-config: "iterator"',
      // Names not listed below do not exist, so no query leaves the host.
      '  local-zone: "." static',
      '  local-data: ". 600 IN SOA ns.example. host.example. 1 2 3 4 60"',
      ...data.map((record) => `  local-data: '${record}'`),
      'remote-control:',
      '  control-enable: no',
    ]
    if (zone !== undefined) {
      writeFileSync(join(folder, 'example.zone'), zone)
      lines.push('server:', 'local-zone: example. transparent', 'do-ip6: no')
      lines.push('auth-zone:', 'name: example.', 'zonefile: example.zone', 'for-downstream: no')
    }
    const file = join(folder, 'unbound.conf')
    writeFileSync(file, `${lines.join('\n')}\n`)
    const child = spawn(UNBOUND, ['-d', '-c', file], { stdio: 'ignore' })
    const unbound = new Unbound(child, port, folder)
    process.once('exit', () => void child.kill('SIGKILL'))
    await eventually(() => probe(port))
    return unbound
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    const exited = once(this.#child, 'exit')
    this.#child.kill('SIGKILL')
    await exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
    rmSync(this.#folder, { recursive: true, force: true })
  }
}

/** Sends one query and throws if there is no response. */
async function probe(port: number): Promise<void> {
  const socket = createSocket('udp4')
  try {
    socket.connect(port, '127.0.0.1')
    await once(socket, 'connect')
    socket.send(encode({ type: 'query', id: 1, questions: [{ name: '.', type: 'SOA' }] }))
    const [message] = (await once(socket, 'message', { signal: AbortSignal.timeout(200) })) as [
      Buffer,
    ]
    decode(message)
  } finally {
    socket.close()
  }
}
