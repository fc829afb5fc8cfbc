/** Finds the instances that a host's drain misses, because they list the host by another name. */
import { isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { HostResolver } from '../../../adapters/resolver/host-resolver.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import { millis } from '../../../kernel/brand.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { callRoute } from '../../remote/api-client.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { booleanFlag, isOn } from '../flags.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { nameOf } from '../services/host-instance.ts'
import { requestExplanation } from '../services/lookups.ts'
import { fetchHost, LIMIT } from './host-state.ts'
import type { HostArgs } from './usage.ts'
import { isHostDrained, isOnline } from '../../remote/host-instances.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import type { HostInstanceJson } from '../../../api/hosts.ts'
import { listNames } from '../../../core/problems/list-names.ts'
import type { ParamsOf } from '../../../api/sent-params.ts'

const LOOPBACK = /^(127\.|::1$)/
const LOOKUPS_MAX = 100
/** The most unresolved names that a message lists. */
const NAMES_MAX = 5

/**
 * Warns of the instances in traffic that share an address with the host, and returns them. They are
 * not drained, because a name may move to another host.
 */
export async function reportMissedInstances(
  args: HostArgs,
  context: ClientCommandContext,
): Promise<readonly HostInstanceJson[]> {
  const host = canonicalHost(args.positionals[0] ?? '')
  const flags = {
    keep: booleanFlag(args.flags, 'keep'),
    wait: isOn(args.flags, 'wait') || undefined,
  }
  const missed: HostInstanceJson[] = []
  for (const { other, addresses } of await findOtherNames(host, context)) {
    const { instances } = await fetchHost({ ...args, positionals: [other] }, context.url, true)
    const inTraffic = instances.filter((one) => isOnline(one) && !isHostDrained(one))
    if (inTraffic.length === 0) continue
    missed.push(...inTraffic)
    const command = formatCommand('host drain', [other], flags)
    const names = inTraffic.map(nameOf).join(', ')
    if (isRoundRobin(addresses)) {
      const fact = `${names} stands for ${listNames(addresses)}`
      warn(context, `${fact}; take this host out of that name. To drain all of them: ${command}`)
    } else warn(context, `this host is also listed as ${other}; to drain ${names}, run: ${command}`)
  }
  return missed
}

/** Returns true if several addresses of one family may belong to several hosts. */
function isRoundRobin(addresses: readonly string[]): boolean {
  // This host's own name has its loopback address, and those of its interfaces.
  if (addresses.some((address) => LOOPBACK.test(address))) return false
  return new Set(addresses.map((address) => isIP(address))).size < new Set(addresses).size
}

/** Returns the other registered addresses and host names that share an address with `host`. */
async function findOtherNames(
  host: string,
  { url, writeStderr }: ClientCommandContext,
): Promise<readonly { readonly other: string; readonly addresses: readonly string[] }[]> {
  const list = await callRoute(url, 'GET /hosts', { limit: LIMIT })
  const { hosts } = list
  const others = hosts.map(({ ip }) => ip).filter((other) => other !== host)
  if (others.length === 0) return []
  const { addresses, unknown } = await resolveAll([host, ...others], url)
  if (unknown.length > 0) {
    const more = unknown.length > NAMES_MAX ? ` and ${unknown.length - NAMES_MAX} more` : ''
    const names = sanitizeForTerminal(unknown.slice(0, NAMES_MAX).join(', ')) + more
    writeStderr(`cannot resolve ${names}; drain every name and address that this host has\n`)
  }
  if (hosts.length < list.count)
    writeStderr(`only ${hosts.length} hosts were searched for other names of this host\n`)
  const own = new Set(addresses.get(host))
  return others
    .map((other) => ({ other, addresses: addresses.get(other) ?? [] }))
    .filter((each) => each.addresses.some((address) => own.has(address)))
}

/** Resolves names on this host. Asks the server only for the rest, because it limits the rate. */
async function resolveAll(
  hosts: readonly string[],
  url: string,
): Promise<{ addresses: ReadonlyMap<string, readonly string[]>; unknown: readonly string[] }> {
  const resolver = new HostResolver({ now: () => millis(performance.now()) })
  const addresses = new Map<string, readonly string[]>(hosts.map((host) => [host, []]))
  await forEachConcurrent(hosts, LOOKUPS_MAX, async (host) => {
    const found = await resolver.resolve(host)
    const own = isOwnName(host, found) ? readOwnAddresses() : []
    addresses.set(host, [...found, ...own].map(canonicalHost))
  })
  const unknown: string[] = []
  for (const [name, found] of addresses) {
    if (found.length > 0) continue
    const types = name.includes('.') ? ['A', 'AAAA'] : []
    const answers = await Promise.all(types.map((type) => askServer(name, type, url)))
    const known = answers.flatMap((answer) => answer ?? [])
    addresses.set(name, known)
    // The address family whose lookup has failed may have the shared address.
    if (known.length === 0 || answers.includes(undefined)) unknown.push(name)
  }
  return { addresses, unknown }
}

/** Returns true if `name` is this host's, and resolves only to loopback, as Debian sets it up. */
function isOwnName(name: string, addresses: readonly string[]): boolean {
  const isLoopback = addresses.every((address) => LOOPBACK.test(address))
  const isOwn = name.split('.')[0] === hostname().toLowerCase().split('.')[0]
  return isOwn && isIP(name) === 0 && addresses.length > 0 && isLoopback
}

function readOwnAddresses(): readonly string[] {
  const infos = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  return infos.filter(({ internal }) => !internal).map(({ address }) => address)
}

/** Returns undefined if the lookup fails. */
async function askServer(
  name: string,
  type: string,
  url: string,
): Promise<readonly string[] | undefined> {
  const question: ParamsOf<'GET /dns/explain'> = { name, type, tcp: true, limit: 1 }
  const explanation = await requestExplanation(url, question).catch(() => undefined)
  if (explanation === undefined || explanation.rcode === 'SERVFAIL') return undefined
  return explanation.answer
    .map(({ data }) => canonicalHost(data))
    .filter((data) => isIP(data) !== 0)
}
