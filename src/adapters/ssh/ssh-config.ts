import { execFile } from 'node:child_process'
import { userInfo } from 'node:os'
import { isAbsolute } from 'node:path'
import { promisify } from 'node:util'
import { CairnError, systemErrorCode, errorMessage } from '../../kernel/errors.ts'
import {
  findUnknownOption,
  listChangedOptions,
  listUndoingOptions,
  parseSshOptions,
  type SshOptions,
} from './ssh-options.ts'

/** A master on this host responds at once, unless it hangs. */
const MASTER_TIMEOUT_MS = 5_000

/** Each way to log in, in the default order of `ssh`, with the option that can turn it off. */
const METHOD_OPTIONS = [
  ['gssapi-with-mic', 'gssapiauthentication'],
  ['hostbased', 'hostbasedauthentication'],
  ['publickey', 'pubkeyauthentication'],
  ['keyboard-interactive', 'kbdinteractiveauthentication'],
  ['password', 'passwordauthentication'],
] as const

type LoginMethod = (typeof METHOD_OPTIONS)[number][0]

const PROMPTING_METHODS: ReadonlySet<LoginMethod> = new Set(['keyboard-interactive', 'password'])
/** The signatures that ssh2 makes, whether or not `PubkeyAcceptedAlgorithms` allows them. */
const SSH2_SIGNATURES = ['ssh-ed25519', 'ecdsa-sha2-nistp256', 'rsa-sha2-256']

/** The effective OpenSSH configuration for a host, as resolved by `ssh -G`. */
export interface HostConfig {
  readonly host: string
  readonly port: number
  readonly user: string
  /** The name under which the host key is recorded in `known_hosts`. */
  readonly keyName: string
  readonly hasKeyAlias: boolean
  readonly knownHosts: readonly string[]
  readonly hostKeyAlgorithms: readonly string[]
  /** The other allowed algorithms, by the names that ssh2 gives to their kinds. */
  readonly algorithms: Readonly<Record<'kex' | 'cipher' | 'hmac', readonly string[]>>
  /**
   * Name of a configured option that the ssh2 library cannot honour, such as
   * `CheckHostIP`. Undefined if there is none.
   */
  readonly unsupportedOption: string | undefined
  /** Values for `ssh -o` that undo options for a person's shell, such as `RemoteCommand`. */
  readonly undoingOptions: readonly string[]
  /** True if the user has a master connection open, which needs no further login. */
  readonly hasOpenMaster: boolean
  readonly strict: 'ask' | 'accept-new' | 'refuse'
  readonly isHashed: boolean
  /** The enabled ways to log in, in the order in which `ssh` tries them. */
  readonly methods: readonly LoginMethod[]
  readonly keyFiles: readonly string[]
  /**
   * True if only the `ssh` program can find some of the keys: certificates, keys on a PKCS#11
   * token, or key files whose paths Cairn cannot expand.
   */
  readonly hasOtherKeys: boolean
  /**
   * True if an agent's key may be used only if it is also a configured identity file
   * (`IdentitiesOnly`).
   */
  readonly isIdentitiesOnly: boolean
  readonly agent: string | undefined
  /** Jump hosts as `user@host:port`, in connection order. */
  readonly jumps: readonly string[]
  /** The `ProxyCommand` option, a command that replaces the direct connection. */
  readonly proxyCommand: string | undefined
}

/**
 * Resolves a destination with `ssh -G`. `destination` has any form that `ssh` accepts, such as
 * `admin@10.0.0.1` or `ssh://admin@10.0.0.1:2222`.
 */
export async function readHostConfig(
  destination: string,
  configFile: string | undefined,
): Promise<HostConfig> {
  const file = configFile === undefined ? [] : ['-F', configFile]
  const [options, defaults] = await Promise.all([
    readOptions(file, destination),
    readOptions(['-F', '/dev/null'], destination),
  ])
  const hasOpenMaster = options.has('controlpath') && (await isMasterOpen(file, destination))
  const changed = listChangedOptions(options, defaults)
  return { ...toHostConfig(options, changed, process.env), hasOpenMaster }
}

async function readOptions(file: readonly string[], destination: string): Promise<SshOptions> {
  try {
    const { stdout } = await promisify(execFile)('ssh', [...file, '-G', '--', destination])
    return parseSshOptions(stdout)
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') {
      throw new CairnError(
        'not_found',
        'ssh is not installed. To install it: apt install openssh-client, ' +
          'or dnf install openssh-clients',
      )
    }
    const stderr = error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : ''
    throw new CairnError('invalid_argument', stderr === '' ? errorMessage(error) : stderr)
  }
}

function isMasterOpen(file: readonly string[], destination: string): Promise<boolean> {
  const args = [...file, '-O', 'check', '--', destination]
  return new Promise((resolve) => {
    execFile('ssh', args, { timeout: MASTER_TIMEOUT_MS }, (error) => resolve(error === null))
  })
}

function toHostConfig(
  options: SshOptions,
  changed: readonly string[],
  env: NodeJS.ProcessEnv,
): Omit<HostConfig, 'hasOpenMaster'> {
  const all = (name: string): readonly string[] => options.get(name) ?? []
  const first = (name: string): string | undefined => all(name).find((value) => value !== 'none')
  const files = (name: string): readonly string[] =>
    all(name)
      .flatMap((value) => value.split(' '))
      .filter((path) => path !== '' && path !== 'none')
      .map(expandHome)
  const host = first('hostname') ?? ''
  const port = Number(first('port') ?? 22)
  const user = first('user') ?? ''
  const name = first('hostkeyalias') ?? (port === 22 ? host : `[${host}]:${port}`)
  const checking = first('stricthostkeychecking') ?? 'ask'
  const isLax = ['accept-new', 'no', 'false', 'off'].includes(checking)
  const socket = all('identityagent').at(-1) ?? 'SSH_AUTH_SOCK'
  const keyFiles = all('identityfile')
    .filter((path) => path !== 'none')
    .map((path) => expandKeyPath(path, { h: host, p: `${port}`, r: user }, env))
  const userFiles = files('userknownhostsfile')
  const globalFiles = files('globalknownhostsfile')
  return {
    host,
    port,
    user,
    keyName: name.toLowerCase(),
    hasKeyAlias: first('hostkeyalias') !== undefined,
    knownHosts: [...userFiles, ...globalFiles],
    hostKeyAlgorithms: (first('hostkeyalgorithms') ?? '').split(','),
    algorithms: {
      kex: (first('kexalgorithms') ?? '').split(','),
      cipher: (first('ciphers') ?? '').split(','),
      hmac: (first('macs') ?? '').split(','),
    },
    unsupportedOption:
      findUnknownOption(changed) ?? findUnsupportedValue(first, userFiles, globalFiles),
    undoingOptions: listUndoingOptions(changed),
    strict: isLax ? 'accept-new' : checking === 'ask' ? 'ask' : 'refuse',
    isHashed: first('hashknownhosts') === 'yes',
    methods: loginMethodsOf(first),
    keyFiles: keyFiles.filter((path) => path !== undefined),
    hasOtherKeys:
      keyFiles.includes(undefined) ||
      (first('certificatefile') ?? first('pkcs11provider')) !== undefined,
    isIdentitiesOnly: first('identitiesonly') === 'yes',
    agent: agentSocketOf(socket, env),
    jumps: (first('proxyjump') ?? '').split(',').filter((jump) => jump !== ''),
    proxyCommand: first('proxycommand'),
  }
}

function loginMethodsOf(valueOf: (name: string) => string | undefined): readonly LoginMethod[] {
  const enabled = METHOD_OPTIONS.filter(
    ([, option]) => !['no', 'false'].includes(valueOf(option) ?? 'no'),
  ).map(([method]) => method)
  const preferred = valueOf('preferredauthentications')?.split(',') ?? enabled
  const methods = preferred.flatMap((name) => enabled.filter((method) => method === name))
  const mayPrompt = valueOf('batchmode') !== 'yes'
  return methods.filter((method) => mayPrompt || !PROMPTING_METHODS.has(method))
}

function findUnsupportedValue(
  valueOf: (name: string) => string | undefined,
  userFiles: readonly string[],
  globalFiles: readonly string[],
): string | undefined {
  // `ssh -G` does not quote paths, so a relative path may be the tail of a path with a space.
  if (userFiles.length === 0 || !userFiles.every(isAbsolute)) return 'UserKnownHostsFile'
  if (!globalFiles.every(isAbsolute)) return 'GlobalKnownHostsFile'
  const accepted = valueOf('pubkeyacceptedalgorithms')?.split(',') ?? SSH2_SIGNATURES
  const acceptsAll = SSH2_SIGNATURES.every((name) => accepted.includes(name))
  return acceptsAll ? undefined : 'PubkeyAcceptedAlgorithms'
}

/** Resolves `IdentityAgent`, which is `none`, a path, `SSH_AUTH_SOCK` or `$VARIABLE`. */
function agentSocketOf(option: string, env: NodeJS.ProcessEnv): string | undefined {
  if (option === 'none') return undefined
  const variable = option === 'SSH_AUTH_SOCK' ? option : /^\$\{?(\w+)\}?$/.exec(option)?.[1]
  return variable === undefined ? expandHome(option) : env[variable] || undefined
}

/**
 * Expands `~`, `%` tokens and `${VARIABLE}` in an `IdentityFile` path, such as `~/.ssh/%r@%h`.
 * `ssh -G` expands other paths, but not this option. Returns undefined for a path that only `ssh`
 * can expand, such as one with `~user` or `%C`.
 */
function expandKeyPath(
  path: string,
  tokens: Readonly<Record<string, string>>,
  env: NodeJS.ProcessEnv,
): string | undefined {
  if (/^~[^/]/.test(path)) return undefined
  const { homedir, username, uid } = userInfo()
  const all: Readonly<Record<string, string>> = {
    ...tokens,
    '%': '%',
    d: homedir,
    u: username,
    i: `${uid}`,
  }
  let isComplete = true
  const expanded = path
    .replace(/^~/, '%d')
    .replaceAll(/%(.)|\$\{(\w+)\}/g, (_, token: string | undefined, variable: string) => {
      const value = token === undefined ? env[variable] : all[token]
      isComplete &&= value !== undefined
      return value ?? ''
    })
  return isComplete ? expanded : undefined
}

/** Expands `~` as `ssh` does, from the user database and not from `$HOME`. */
function expandHome(path: string): string {
  return path.replace(/^~(?=\/)/, () => userInfo().homedir)
}
