/**
 * A server ignores the parameters that it does not know, so an old one could make another change
 * than the command asks for. A command therefore reads the server's version before its first write.
 * Reads are not checked, so that `cairn backup` and `cairn cluster status` work before an upgrade.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { PREVIOUS_RELEASE } from '../../core/cluster/upgrade-path.ts'
import { CairnError } from '../../kernel/errors.ts'
import { isVersionBefore } from '../../kernel/version.ts'
import { displayUrl } from './server-url.ts'

/** The versions that the running command has read, by server. */
const knownVersions = new AsyncLocalStorage<Map<string, string | null>>()

/** Runs a command, whose writes then go only to a server of the previous release or later. */
export function withVersionCheck<T>(command: () => T): T {
  return knownVersions.run(new Map(), command)
}

/**
 * Throws if `server` is too old for the running command. `fetchVersion` returns null if the server
 * does not respond, or if the caller has no permission at all. The write then fails anyway.
 */
export async function requireRecentServer(
  server: string,
  fetchVersion: () => Promise<string | null>,
): Promise<void> {
  const versions = knownVersions.getStore()
  if (versions === undefined) return
  const name = displayUrl(server)
  const version = versions.get(name) ?? (await fetchVersion())
  versions.set(name, version)
  if (version === null || !isVersionBefore(version, PREVIOUS_RELEASE)) return
  const facts = `it runs ${version}, and this command needs ${PREVIOUS_RELEASE} or later`
  const message = `the server is too old (${facts}); nothing was changed. Upgrade the server`
  // With this reason, a command that has a list of members goes on to the next one.
  throw new CairnError('unavailable', message, { reason: 'write_refused' })
}
