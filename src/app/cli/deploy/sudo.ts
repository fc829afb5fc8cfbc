import { isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RemoteResult, RemoteHost } from '../../../adapters/ssh/remote-host.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { RETRY_PREFIX, type SecretPrompt } from '../../../adapters/ssh/key-files.ts'
import { createSerialQueue } from './prompts.ts'

/** Timeout of a sudo command, which can be slow when it waits for a slow name server. */
const SUDO_TIMEOUT_MS = 30_000
const ATTEMPTS_MAX = 3

/** Describes how to run commands as root on a remote host. */
export interface RootAccess {
  readonly prefix: string
  /**
   * The sudo password followed by a newline, or '' if none is needed. It is sent on standard input
   * so that other users of the host cannot read it.
   */
  readonly password: string
  /** The host's own address on which it accepted the SSH connection. */
  readonly address: string
}

/**
 * Prompts for sudo passwords, one host at a time. An empty reply reuses the last password that was
 * accepted.
 */
export class SudoPasswords {
  readonly #promptSecret: SecretPrompt
  readonly #serialize = createSerialQueue()
  #last = ''

  constructor(promptSecret: SecretPrompt) {
    this.#promptSecret = promptSecret
  }

  /**
   * Prompts until a password is accepted and returns it. `verify` returns the failure reason, or
   * undefined if the password is correct.
   */
  prompt(name: string, verify: (password: string) => Promise<string | undefined>): Promise<string> {
    return this.#serialize(async () => {
      const same = this.#last === '' ? '' : ' (leave empty to reuse the last one)'
      const question = `Password for sudo on ${name}${same}`
      let message = 'sudo needs a password, which cannot be entered without a terminal'
      for (let i = 0; i < ATTEMPTS_MAX; i++) {
        const typed = await this.#promptSecret(i === 0 ? question : `${RETRY_PREFIX}${question}`)
        const password = typed === '' ? this.#last : typed
        if (password === undefined || password === '') break
        const reason = await verify(password)
        if (reason === undefined) return (this.#last = password)
        message = `sudo: ${reason}`
        if (reason !== WRONG_PASSWORD) break
      }
      throw new CairnError('permission_denied', message)
    })
  }
}

export async function becomeRoot(
  name: string,
  remote: RemoteHost,
  passwords: SudoPasswords,
): Promise<RootAccess> {
  const attempt = (command: string, input = ''): Promise<RemoteResult> =>
    withDeadline(SUDO_TIMEOUT_MS, 'sudo', remote.run(command, { input }))
  const { stdout, stderr } = await attempt('echo "$(id -u) $SSH_CONNECTION"')
  // The fields are the user ID, the client's address and port, and the server's address and port.
  const [user = '', , , reported = ''] = stdout.trim().split(' ')
  if (!/^\d+$/.test(user)) {
    const reason = stderr.trim().split('\n').at(-1) || 'no output'
    const message = `cannot run commands (${reason}); log in as a user who has a shell`
    throw new CairnError('unavailable', message)
  }
  const address = isIP(reported) === 0 ? '' : reported
  if (user === '0') return { prefix: '', password: '', address }
  const passwordless = await attempt('sudo -k -n true')
  if (passwordless.code === 0) return { prefix: 'sudo -n ', password: '', address }
  if (passwordless.code === 127) {
    throw new CairnError('permission_denied', 'the user is not root, and sudo is not installed')
  }
  // No password helps against `requiretty`, so do not ask for one.
  if (/must have a tty/i.test(passwordless.stderr)) {
    throw new CairnError('permission_denied', reasonOf(passwordless.stderr))
  }
  const password = await passwords.prompt(name, async (password) => {
    const { code, stderr } = await attempt("sudo -k -S -p '' true", `${password}\n`)
    return code === 0 ? undefined : reasonOf(stderr)
  })
  return { prefix: "sudo -k -S -p '' ", password: `${password}\n`, address }
}

const WRONG_PASSWORD = 'incorrect password'

function reasonOf(stderr: string): string {
  if (/incorrect password|try again/i.test(stderr)) return WRONG_PASSWORD
  return stderr.trim().split('\n').at(-1) ?? ''
}

export async function withDeadline<T>(ms: number, label: string, work: Promise<T>): Promise<T> {
  const controller = new AbortController()
  const timeout = sleep(ms, undefined, { signal: controller.signal }).then(() => {
    throw new CairnError('timeout', `${label} timed out after ${ms / 1_000} s`)
  })
  try {
    return await Promise.race([work, timeout])
  } finally {
    timeout.catch(() => undefined)
    controller.abort()
  }
}
