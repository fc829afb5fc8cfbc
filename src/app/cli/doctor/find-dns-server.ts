import type { Me } from '../../../api/administration.ts'
import { ignore } from '../../../kernel/errors.ts'
import { displayUrl } from '../../remote/server-url.ts'
import type { CommandContext } from '../command-types.ts'
import { localServerUrl } from '../local-server-url.ts'
import { findServer } from './find-server.ts'
import { getJson } from './server-checks.ts'

/** Returns the DNS address of the server that `cairn doctor NAME` would check. Sends no key. */
export async function findDnsServer(
  name: string | undefined,
  context: CommandContext,
): Promise<{ readonly host: string; readonly port: number }> {
  const url = displayUrl((await findServer({ name, login: undefined }, context)).url)
  const me = await getJson(url, 'GET /me').catch(ignore)
  const host = new URL(url).hostname.replace(/^\[(.*)\]$/, '$1')
  return { host, port: dnsPortOf(url, me ?? undefined, context) }
}

/** Returns the port that the server reports. Without that, it is this host's setting, or 53. */
export function dnsPortOf(url: string, me: Me | undefined, { local }: CommandContext): number {
  if (me !== undefined) return me.dns.port
  const isLocal = new URL(url).host === new URL(localServerUrl(local.settings)).host
  return isLocal ? local.settings.dns.port : 53
}
