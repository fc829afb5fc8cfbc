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

/** Ends the message about a failure that the `ssh` program might not have had. */
export const OPENSSH_ADVICE = '(if ssh works with this host, add --openssh)'

const CONNECTION_LOST = 'the SSH connection was lost'
const SESSION_REFUSED = 'the SSH server refused a session; raise its MaxSessions, or pass --openssh'
/**
 * sshd frees a closed session only after it has handled the request that arrived with the closing.
 * A refusal shows that it has, so the next attempt succeeds unless the limit is too low.
 */
const OPEN_ATTEMPTS = 3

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
        stderr: `${CONNECTION_LOST}: ${error.message} ${OPENSSH_ADVICE}`,
      })
    }
    const open = (attempt: number): void => {
      try {
        this.#clients.at(-1)?.exec(command, (error, channel) => {
          if (error === undefined) collectOutput(channel, options, resolve)
          else if (!isRefusal(error)) fail(error)
          else if (attempt < OPEN_ATTEMPTS) open(attempt + 1)
          // The command has not started, so this is not the code of an interruption.
          else resolve({ code: 1, stdout: '', stderr: SESSION_REFUSED })
        })
      } catch (error) {
        fail(toError(error))
      }
    }
    open(1)
    return promise
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.toReversed()) client.end()
  }
}

/** Returns true if the server has answered with SSH_MSG_CHANNEL_OPEN_FAILURE. */
function isRefusal(error: Error): boolean {
  return 'reason' in error && typeof error.reason === 'number'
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
    if (code === undefined) stderr += `\n${CONNECTION_LOST} ${OPENSSH_ADVICE}`
    resolve({ code: code ?? SSH_FAILURE_CODE, stdout, stderr })
  })
  // A command may exit before it has read all its input.
  channel.on('error', () => undefined)
  if (input === undefined || typeof input === 'string' || Buffer.isBuffer(input)) channel.end(input)
  else pipeline(input, channel, () => undefined)
}
