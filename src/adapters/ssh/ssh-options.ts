/**
 * Sorts the options of OpenSSH that differ from its defaults. An option that is listed nowhere here
 * may restrict or change the connection, so only the `ssh` program can be trusted with it.
 */

/** The output of `ssh -G`: the values of each option, by its name in lower case. */
export type SshOptions = ReadonlyMap<string, readonly string[]>

/** Options that the built-in client follows, or about which `whyOpenSsh` decides by their value. */
const HONOURED = [
  'batchmode',
  'certificatefile',
  'ciphers',
  'controlpath',
  'globalknownhostsfile',
  'gssapiauthentication',
  'hashknownhosts',
  'hostbasedauthentication',
  'hostkeyalgorithms',
  'hostkeyalias',
  'hostname',
  'identitiesonly',
  'identityagent',
  'identityfile',
  'kbdinteractiveauthentication',
  'kexalgorithms',
  'macs',
  'passwordauthentication',
  'pkcs11provider',
  'port',
  'preferredauthentications',
  'proxycommand',
  'proxyjump',
  'pubkeyacceptedalgorithms',
  'pubkeyauthentication',
  'stricthostkeychecking',
  'user',
  'userknownhostsfile',
]

/** Options that serve a person's shell, or refine a feature that needs `ssh` anyway. */
const HARMLESS = [
  'addkeystoagent',
  'casignaturealgorithms',
  'compression',
  'connecttimeout',
  'controlmaster',
  'controlpersist',
  'dynamicforward',
  'escapechar',
  'forwardx11',
  'forwardx11trusted',
  'gssapidelegatecredentials',
  'gssapikexalgorithms',
  'hostbasedacceptedalgorithms',
  'localforward',
  'loglevel',
  'requesttty',
  'sendenv',
  'serveralivecountmax',
  'serveraliveinterval',
  'tcpkeepalive',
  'updatehostkeys',
  'visualhostkey',
]

/** Options that would keep Cairn's commands from running, each with the value that undoes it. */
const UNDONE: Readonly<Record<string, string>> = {
  forkafterauthentication: 'no',
  remotecommand: 'none',
  sessiontype: 'default',
  stdinnull: 'no',
}

const KNOWN: ReadonlySet<string> = new Set([...HONOURED, ...HARMLESS, ...Object.keys(UNDONE)])

export function parseSshOptions(text: string): SshOptions {
  const options = new Map<string, string[]>()
  for (const [, name = '', value = ''] of text.matchAll(/^(\S+) (.*)$/gm)) {
    options.getOrInsertComputed(name, () => []).push(value)
  }
  return options
}

/** Returns the names of the options whose values differ from the defaults. */
export function listChangedOptions(options: SshOptions, defaults: SshOptions): readonly string[] {
  const names = new Set([...options.keys(), ...defaults.keys()])
  return [...names].filter((name) => options.get(name)?.join() !== defaults.get(name)?.join())
}

export function findUnknownOption(changed: readonly string[]): string | undefined {
  return changed.find((name) => !KNOWN.has(name))
}

/** Returns values for `ssh -o`. An older `ssh` rejects these names, so only set ones are listed. */
export function listUndoingOptions(changed: readonly string[]): readonly string[] {
  return changed.flatMap((name) => (name in UNDONE ? `${name}=${UNDONE[name]}` : []))
}
