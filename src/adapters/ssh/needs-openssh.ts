/**
 * Decides whether the ssh2 library can log in to a host as the `ssh` program would.
 *
 * The decision is made before Cairn connects. Trying ssh2 first would cause failed logins that
 * `ssh` does not cause, and since OpenSSH 9.8, sshd bans an address after four of those. If `ssh`
 * could use a credential that ssh2 cannot, Cairn therefore runs `ssh`, even though another
 * credential might have worked.
 */

import { execFile } from 'node:child_process'
import { CairnError } from '../../kernel/errors.ts'
import { readAgentInventory } from './agent-inventory.ts'
import { keyNeedsOpenSsh } from './key-files.ts'
import type { HostConfig } from './ssh-config.ts'

/** Thrown when only the `ssh` program can connect to a host. No login has failed by then. */
export class NeedsOpenSsh extends CairnError {
  constructor(why: string) {
    super('permission_denied', why)
  }
}

/** The types of FIDO keys and of certificates. */
const OPENSSH_ONLY_KEY_TYPE = /^sk-|-cert-v01@/

/** Returns the reason why only `ssh` can log in to a host, or undefined if ssh2 can. */
export async function whyOpenSsh(config: HostConfig): Promise<string | undefined> {
  const { proxyCommand, unsupportedOption, methods } = config
  if (config.hasOpenMaster) return 'a master connection is open'
  if (proxyCommand !== undefined) return 'ProxyCommand is set'
  if (unsupportedOption !== undefined) return `${unsupportedOption} is set`
  if (methods.includes('hostbased')) return 'HostbasedAuthentication is set'
  // Debian and Red Hat enable GSSAPI for all users, but it needs a ticket.
  if (methods.includes('gssapi-with-mic') && (await hasKerberosTicket())) {
    return 'the user has a Kerberos ticket'
  }
  return methods.includes('publickey') ? await findOpenSshOnlyKey(config) : undefined
}

async function findOpenSshOnlyKey(config: HostConfig): Promise<string | undefined> {
  if (config.hasOtherKeys) return 'only ssh can find one of the keys'
  for (const file of config.keyFiles) {
    if (await keyNeedsOpenSsh(file)) return `only ssh can use ${file}`
  }
  if (config.agent === undefined) return undefined
  const { keyTypes, hasLimitedKey } = await readAgentInventory(config.agent)
  if (hasLimitedKey) return 'the agent has a key that is limited to certain hosts'
  const type = keyTypes.find((each) => OPENSSH_ONLY_KEY_TYPE.test(each))
  return type === undefined ? undefined : `the agent has a key of the type ${type}`
}

function hasKerberosTicket(): Promise<boolean> {
  return new Promise((resolve) => {
    execFile('klist', ['-s'], (error) => resolve(error === null))
  })
}
