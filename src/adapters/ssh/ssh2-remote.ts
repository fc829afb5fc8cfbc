import { pipeline } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'
import { errorOf } from '../../kernel/errors.ts'
import { BROKEN, lineReader, type Ended, type Input, type Remote } from './remote.ts'

const GONE = 'the connection is gone'

/** Commands over one connection, each in a channel of its own. */
export class Ssh2Remote implements Remote {
  /** The last one is the machine; before it the jump hosts, the first one first. */
  readonly #clients: readonly Client[]

  constructor(clients: readonly Client[]) {
    this.#clients = clients
  }

  run(command: string, what: Input = {}): Promise<Ended> {
    const { promise, resolve } = Promise.withResolvers<Ended>()
    const broken = (error: Error): void => {
      resolve({ code: BROKEN, stdout: '', stderr: `${GONE}: ${error.message}` })
    }
    try {
      this.#clients.at(-1)?.exec(command, (error, channel) => {
        if (error !== undefined) broken(error)
        else follow(channel, what, resolve)
      })
    } catch (error) {
      broken(errorOf(error))
    }
    return promise
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.toReversed()) client.end()
  }
}

function follow(
  channel: ClientChannel,
  { input, onLine }: Input,
  resolve: (ended: Ended) => void,
): void {
  let [stdout, stderr] = ['', '']
  let code: number | undefined
  const read = lineReader(onLine ?? (() => undefined))
  channel.setEncoding('utf8').on('data', (text: string) => {
    stdout += text
    read(text)
  })
  channel.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
  channel.on('exit', (status: number | null) => (code = status ?? BROKEN))
  channel.on('close', () => {
    // Behind whatever the command has said until then.
    if (code === undefined) stderr += `\n${GONE}`
    resolve({ code: code ?? BROKEN, stdout, stderr })
  })
  // A command may end before it has read everything.
  channel.on('error', () => undefined)
  if (input === undefined || typeof input === 'string' || Buffer.isBuffer(input)) channel.end(input)
  else pipeline(input, channel, () => undefined)
}
