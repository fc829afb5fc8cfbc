import { PassThrough, type Readable } from 'node:stream'
import { setInterval } from 'node:timers'
import { PosixShell } from '../../../adapters/ssh/posix-shell.ts'
import {
  SSH_FAILURE_CODE,
  shellQuote,
  type RemoteResult,
  type RemoteHost,
} from '../../../adapters/ssh/remote-host.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { formatMemberSetting } from '../../settings/sections/cluster.ts'
import { parseHostInfo, type RemoteHostInfo } from './host-facts.ts'
import { parseMembers, type MemberSummary } from './members.ts'
import { becomeRoot, withDeadline, type RootAccess, type SudoPasswords } from './sudo.ts'

const QUERY_TIMEOUT_MS = 30_000
/**
 * Interval of the heartbeats that hold the deployment lock. The remote host releases the lock after
 * 30 s without one.
 */
const HEARTBEAT_INTERVAL_MS = 5_000
/**
 * Marker line that precedes the deploy script on the remote shell's standard input. The sudo
 * password is sent before it, but sudo does not always read the password. The shell therefore
 * discards all input up to the marker.
 */
const BEGIN = 'cairn-deploy'

/** An SSH connection to a deployment target, with root privileges. */
export class DeployHost implements Disposable {
  readonly name: string
  /** The host's own IP address on the SSH connection. Empty if sshd does not report it. */
  readonly address: string
  readonly #remote: RemoteHost
  readonly #root: RootAccess
  /** The contents of `systemd/deploy.sh`. */
  readonly #script: string
  readonly #disposal = new AbortController()

  static async open(
    name: string,
    remote: RemoteHost,
    script: string,
    passwords: SudoPasswords,
  ): Promise<DeployHost> {
    try {
      const shell = new PosixShell(remote)
      return new DeployHost(name, shell, script, await becomeRoot(name, shell, passwords))
    } catch (error) {
      remote[Symbol.dispose]()
      throw error
    }
  }

  private constructor(name: string, remote: RemoteHost, script: string, root: RootAccess) {
    this.name = name
    this.#remote = remote
    this.#script = script
    this.#root = root
    this.address = root.address
  }

  async inspect(): Promise<RemoteHostInfo> {
    const result = await withDeadline(
      QUERY_TIMEOUT_MS,
      'the remote command',
      this.#runScript(['look']),
    )
    const facts = parseHostInfo(result.stdout)
    if (facts === undefined) throw new CairnError('unavailable', reasonOf(result))
    return facts
  }

  /**
   * Acquires the host's deployment lock and holds it until this object is disposed or the process
   * exits.
   */
  async lock(operator: string, log: (line: string) => void): Promise<void> {
    const input = new PassThrough()
    const heartbeat = setInterval(() => input.write('.'), HEARTBEAT_INTERVAL_MS)
    const { promise: isLocked, resolve, reject } = Promise.withResolvers<undefined>()
    const onLine = (line: string): void => {
      if (line === 'locked') resolve(undefined)
      if (line === 'waiting') log('waiting for an earlier deployment to finish')
      if (line.startsWith('taken ')) {
        reject(new CairnError('conflict', `another deployment is running: ${line.slice(6)}`))
      }
    }
    this.#disposal.signal.addEventListener('abort', () => input.end())
    void this.#runScript(['lock', operator], input, onLine).then((result) => {
      clearInterval(heartbeat)
      reject(new CairnError('unavailable', reasonOf(result)))
    })
    await isLocked
  }

  async upload(bytes: Buffer, sha256: string): Promise<void> {
    await this.#runOrThrow(['put', sha256], bytes)
  }

  /**
   * Activates a version on the host: the uploaded one if `action` is `switch`, or the previous one
   * if it is `back`. Resolves to the outcome: `done` on success, `back` if activation failed and
   * was rolled back, or `failed`.
   */
  async activate(
    action: 'switch' | 'back',
    operator: string,
    log: (line: string) => void,
  ): Promise<string> {
    let outcome = ''
    const result = await this.#runScript([action, operator], this.#script, (line) => {
      if (line.startsWith('end ')) outcome = line.slice(4)
      else log(line)
    })
    if (outcome !== '') return outcome
    const advice =
      result.code === SSH_FAILURE_CODE
        ? '; the deployment continues on the host. Run the command again to see the result'
        : ''
    throw new CairnError('unavailable', `${reasonOf(result)}${advice}`)
  }

  /**
   * Returns the cluster members as this host sees them. The list is empty if it is not in a cluster
   * or its server does not respond.
   */
  async members(): Promise<readonly MemberSummary[]> {
    const { stdout } = await withDeadline(
      QUERY_TIMEOUT_MS,
      'the remote command',
      this.#runScript(['members']),
    )
    return parseMembers(stdout)
  }

  /**
   * Installs etcd from the package in `bytes`. If `bytes` is empty, the host downloads the package
   * itself.
   */
  async installEtcd(bytes: Buffer): Promise<void> {
    await this.#runOrThrow(['add_etcd'], bytes)
  }

  /** Installs keepalived from the host's own package sources. */
  async installKeepalived(): Promise<void> {
    await this.#runOrThrow(['add_keepalived'])
  }

  async setFloatingAddress(address: string): Promise<void> {
    await this.#runOrThrow(['float', address])
  }

  /** Makes this host's server a cluster of one, as the member `name`. */
  async initCluster(name: string): Promise<void> {
    await this.#runOrThrow(['found', formatMemberSetting(name, this.address)])
  }

  /**
   * Makes `other` a member of this host's cluster, and returns the warnings of the join. The token
   * is in no command line.
   */
  async admit(other: DeployHost, name: string, ownAddress: string): Promise<readonly string[]> {
    const token = await this.#runOrThrow(['token', name])
    const output = await other.#runOrThrow(['join', ownAddress, other.address], Buffer.from(token))
    return output.match(/^(?:Not copied|Warning).*(?:\n .*)*/gim) ?? []
  }

  /** Throws if the previous version rejects the settings. `script` is check-settings.sh. */
  async checkRollback(script: Buffer): Promise<void> {
    await this.#runOrThrow(['check_back'], script)
  }

  /** Makes this member trust `ca` too. Given an empty text, it creates a CA and returns it. */
  trustCa(ca: string): Promise<string> {
    return this.#runOrThrow(['trust_ca'], Buffer.from(ca))
  }

  async dropOldCa(): Promise<void> {
    await this.#runOrThrow(['finish_ca'])
  }

  async #runOrThrow(args: readonly string[], data?: Buffer): Promise<string> {
    const result = await this.#runScript(args, data)
    if (result.code !== 0) throw new CairnError('unavailable', reasonOf(result))
    return result.stdout
  }

  [Symbol.dispose](): void {
    this.#disposal.abort()
    this.#remote[Symbol.dispose]()
  }

  /**
   * Runs an action of the deploy script as root. The script is sent on standard input, because sudo
   * logs the arguments.
   */
  #runScript(
    args: readonly string[],
    data: string | Buffer | Readable = '',
    onLine: (line: string) => void = () => undefined,
  ): Promise<RemoteResult> {
    const { prefix, password } = this.#root
    const size = Buffer.byteLength(this.#script)
    const skip = `until [ "\${l-}" = ${BEGIN} ]; do IFS= read -r l || exit 1; done`
    const shell = `${skip}; eval "$(head -c ${size})"`
    const command = `${prefix}sh -c ${shellQuote(shell)} ${BEGIN} ${args.map(shellQuote).join(' ')}`
    const head = Buffer.from(`${password}${BEGIN}\n${this.#script}`)
    if (typeof data === 'string' || Buffer.isBuffer(data)) {
      return this.#remote.run(command, {
        input: Buffer.concat([head, Buffer.from(data)]),
        onLine,
      })
    }
    const input = new PassThrough()
    input.write(head)
    data.pipe(input)
    return this.#remote.run(command, { input, onLine })
  }
}

/** Returns the reason from the script's `failed` line, or else the last line of standard error. */
function reasonOf({ code, stdout, stderr }: RemoteResult): string {
  const at = stdout.lastIndexOf('failed ')
  if (at >= 0) return stdout.slice(at + 7).trim()
  return stderr.trim().split('\n').at(-1) || `the remote command exited with code ${code}`
}
