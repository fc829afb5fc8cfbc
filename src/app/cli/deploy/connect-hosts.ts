import { connectSsh2, UnknownHostKey } from '../../../adapters/ssh/connect.ts'
import { NeedsOpenSsh } from '../../../adapters/ssh/needs-openssh.ts'
import { fingerprintOf, addKnownHost } from '../../../adapters/ssh/known-hosts.ts'
import { KeyFiles } from '../../../adapters/ssh/key-files.ts'
import { connectOpenSsh } from '../../../adapters/ssh/openssh-remote.ts'
import type { RemoteHost } from '../../../adapters/ssh/remote-host.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { DeployHost } from './host.ts'
import type { Prompter } from './prompts.ts'
import { SudoPasswords } from './sudo.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'

/**
 * Maximum number of concurrent SSH logins. By default, sshd starts rejecting connections when more
 * than ten logins are in progress.
 */
const LOGIN_CONCURRENCY = 5

export interface HostError {
  readonly host: string
  /** The error message. */
  readonly what: string
}

/**
 * Connects to all hosts over SSH. Returns the connected hosts and an error for each host that could
 * not be reached.
 */
export async function connectHosts(
  names: readonly string[],
  script: string,
  isOpenSsh: boolean,
  prompter: Prompter,
): Promise<{ readonly hosts: readonly DeployHost[]; readonly faults: readonly HostError[] }> {
  const connected = new Map<string, DeployHost>()
  const errors = new Map<string, string>()
  const keys = new KeyFiles(prompter.secret)
  const passwords = new SudoPasswords(prompter.secret)
  for (;;) {
    const unknown: UnknownHostKey[] = []
    const pending = names.filter((name) => !connected.has(name) && !errors.has(name))
    await forEachConcurrent(pending, LOGIN_CONCURRENCY, async (name) => {
      try {
        const remote = await connectSsh(name, isOpenSsh, keys, prompter)
        connected.set(name, await DeployHost.open(name, remote, script, passwords))
      } catch (error) {
        if (error instanceof UnknownHostKey && error.isConfirmable && prompter.isInteractive)
          unknown.push(error)
        else
          errors.set(
            name,
            error instanceof UnknownHostKey ? hostKeyAdvice(error) : errorMessage(error),
          )
      }
    })
    if (unknown.length === 0) break
    if (!(await confirmKeys(unknown, prompter))) {
      for (const name of names)
        if (!connected.has(name)) errors.set(name, 'the host key was not confirmed')
      break
    }
  }
  return {
    hosts: names.flatMap((name) => connected.get(name) ?? []),
    faults: [...errors].map(([host, what]) => ({ host, what })),
  }
}

/**
 * Connects with the ssh2 library, or with the `ssh` program if it was requested or the host's
 * configuration requires it.
 */
async function connectSsh(
  name: string,
  isOpenSsh: boolean,
  keys: KeyFiles,
  prompter: Prompter,
): Promise<RemoteHost> {
  try {
    if (!isOpenSsh)
      return await connectSsh2(name, { promptSecret: prompter.secret, keys, configFile: undefined })
  } catch (error) {
    if (!(error instanceof NeedsOpenSsh)) throw error
  }
  return prompter.withTerminal(() => connectOpenSsh(name, undefined, prompter.isInteractive))
}

async function confirmKeys(
  unknown: readonly UnknownHostKey[],
  prompter: Prompter,
): Promise<boolean> {
  const sorted = unknown.toSorted((a, b) => a.config.keyName.localeCompare(b.config.keyName))
  const byName = new Map(sorted.map((error) => [error.config.keyName, error]))
  const lines = [...byName].map(
    ([name, { key }]) => `  ${name}  ${key.type}  ${fingerprintOf(key)}`,
  )
  const question = `Unknown SSH host keys:\n${lines.join('\n')}\nTrust these keys?`
  if (!(await prompter.confirm(question))) return false
  for (const { config, key } of byName.values()) await addKnownHost(config, key)
  return true
}

/**
 * Returns the error message for an unknown SSH host key, including a command that adds the key to
 * known_hosts. The message does not suggest ssh-keyscan, which may see a different key and cannot
 * reach a host behind a jump host.
 */
function hostKeyAdvice({ message, config, key }: UnknownHostKey): string {
  const line = `${config.keyName} ${key.type} ${key.base64}`
  const command = `echo '${line}' >>${config.knownHosts[0] ?? ''}`
  return `${message}. If ${fingerprintOf(key)} is the correct fingerprint, run: ${command}`
}
