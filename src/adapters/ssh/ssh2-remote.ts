import { pipeline } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'
import { toError } from '../../kernel/errors.ts'
import {
  SSH_FAILURE_CODE,
  lineReader,
  type RemoteResult,
  type RemoteRunOptions,
  type RemoteHost,
} from './remote-host.ts'

const CONNECTION_LOST = 'the SSH connection was lost'

/** Runs commands over one ssh2 connection, each in its own channel. */
export class Ssh2Remote implements RemoteHost {
  /** The clients of the jump hosts in connection order, followed by that of the target host. */
  readonly #clients: readonly Client[]

  constructor(clients: readonly Client[]) {
    this.#clients = clients
  }

  run(command: string, options: RemoteRunOptions = {}): Promise<RemoteResult> {
    const { promise, resolve } = Promise.withResolvers<RemoteResult>()
    const fail = (error: Error): void => {
      resolve({
        code: SSH_FAILURE_CODE,
        stdout: '',
        stderr: `${CONNECTION_LOST}: ${error.message}`,
      })
    }
    try {
      this.#clients.at(-1)?.exec(command, (error, channel) => {
        if (error !== undefined) fail(error)
        else collectOutput(channel, options, resolve)
      })
    } catch (error) {
      fail(toError(error))
    }
    return promise
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.toReversed()) client.end()
  }
}

function collectOutput(
  channel: ClientChannel,
  { input, onLine }: RemoteRunOptions,
  resolve: (result: RemoteResult) => void,
): void {
  let stdout = ''
  let stderr = ''
  let code: number | undefined
  const read = lineReader(onLine ?? (() => undefined))
  channel.setEncoding('utf8').on('data', (text: string) => {
    stdout += text
    read(text)
  })
  channel.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
  channel.on('exit', (status: number | null) => (code = status ?? SSH_FAILURE_CODE))
  channel.on('close', () => {
    // Appended after any output that the command has already produced.
    if (code === undefined) stderr += `\n${CONNECTION_LOST}`
    resolve({ code: code ?? SSH_FAILURE_CODE, stdout, stderr })
  })
  // A command may exit before it has read all its input.
  channel.on('error', () => undefined)
  if (input === undefined || typeof input === 'string' || Buffer.isBuffer(input)) channel.end(input)
  else pipeline(input, channel, () => undefined)
}
