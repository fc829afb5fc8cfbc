import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'

/** `TESTS_SSHD` may name the sshd of another OpenSSH release. */
const SSHD = process.env['TESTS_SSHD'] ?? '/usr/sbin/sshd'

type Configure = (sshd: Sshd) => readonly string[]

export function hasSshd(): boolean {
  try {
    execFileSync(SSHD, ['-V'], { stdio: 'pipe' })
    return true
  } catch (error) {
    // Older versions fail on -V, so only ENOENT means that sshd is missing.
    return !(error instanceof Error && 'code' in error && error.code === 'ENOENT')
  }
}

/** A real sshd on loopback for the current user, with a matching client configuration. */
export class Sshd implements AsyncDisposable {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'cairn-sshd-'))
  readonly port: number
  readonly #process: ChildProcess

  /** `keys`: the types of keys that it has. `configure` returns further lines for sshd_config. */
  static async start(
    keys: readonly string[] = ['ed25519'],
    configure: Configure = () => [],
  ): Promise<Sshd> {
    const sshd = new Sshd(await freePort(), keys, configure)
    await eventually(async () => {
      const socket = connect(sshd.port, '127.0.0.1')
      await once(socket, 'connect')
      socket.destroy()
    })
    return sshd
  }

  private constructor(port: number, keys: readonly string[], configure: Configure) {
    this.port = port
    // When run as root, sshd needs its privilege separation directory.
    if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 })
    for (const type of keys) this.makeKey(`host_${type}`, type)
    writeFileSync(this.path('authorized_keys'), this.makeKey('id', 'ed25519'), { mode: 0o600 })
    const lines = [
      `ListenAddress 127.0.0.1:${port}`,
      ...keys.map((type) => `HostKey ${this.path(`host_${type}`)}`),
      `AuthorizedKeysFile ${this.path('authorized_keys')}`,
      'PidFile none',
      'StrictModes no',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      ...configure(this),
    ]
    writeFileSync(this.path('sshd_config'), `${lines.join('\n')}\n`)
    this.#process = spawn(SSHD, ['-D', '-E', this.path('log'), '-f', this.path('sshd_config')], {
      stdio: 'ignore',
    })
  }

  /** Counts the rejected keys and passwords in the log, which needs `LogLevel VERBOSE`. */
  get failedAttempts(): number {
    return readFileSync(this.path('log'), 'utf8').match(/^Failed (?!none)/gm)?.length ?? 0
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  /** Generates a key pair and returns the public key. */
  makeKey(name: string, type: string, passphrase = ''): string {
    const args = ['-q', '-t', type, '-N', passphrase, '-C', name, '-f', this.path(name)]
    execFileSync('ssh-keygen', args)
    return readFileSync(this.path(`${name}.pub`), 'utf8')
  }

  /** Copies the authorized keys of another server. */
  trust(other: Sshd): void {
    copyFileSync(other.path('authorized_keys'), this.path('authorized_keys'))
  }

  /** Returns the `known_hosts` line for the host key of the given type. */
  lineOf(type: string, name = `[127.0.0.1]:${this.port}`): string {
    return `${name} ${readFileSync(this.path(`host_${type}.pub`), 'utf8')}`
  }

  setKnownHosts(...lines: readonly string[]): void {
    writeFileSync(this.path('known_hosts'), lines.join(''))
  }

  /** Writes a client configuration that names this server `there`, and returns its path. */
  configFile(more: readonly string[] = []): string {
    const lines = [
      ...more,
      'Host there',
      'HostName 127.0.0.1',
      `Port ${this.port}`,
      'Host *',
      `User ${userInfo().username}`,
      `IdentityFile ${this.path('id')}`,
      'IdentityAgent none',
      `UserKnownHostsFile ${this.path('known_hosts')}`,
      'GlobalKnownHostsFile none',
    ]
    writeFileSync(this.path('ssh_config'), `${lines.join('\n')}\n`)
    return this.path('ssh_config')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#process, 'exit')
    this.#process.kill()
    await ended
    rmSync(this.directory, { recursive: true })
  }
}
