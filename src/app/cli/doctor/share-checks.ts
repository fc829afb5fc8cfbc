/**
 * Checks that this host keeps the shares of a service's instances. Cairn puts only addresses into
 * an answer that its client treats alike. If Cairn takes a forwarder for that client, this host may
 * prefer one of them, which then gets more than its share.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os'
import { canonicalHost } from '../../../kernel/address.ts'
import { hasPrefix, parseIpBytes } from '../../../kernel/ip.ts'
import { isLoopbackOnly } from '../../server/listen-addresses.ts'
import { queryDns, sampleAnswers, type DnsAddress, type DnsQuery } from './dns-query.ts'
import { ok, warn, type Finding } from './finding.ts'

/** A skew that affects one answer in ten is missed once in 37,000 runs. */
const SAMPLES = 100
/** Any port will do to find a route. */
const DISCARD_PORT = 9

const NAME_THE_CLIENT =
  'Make it pass on its clients\' addresses. In CoreDNS, add "rewrite edns0 subnet set 32 128" to ' +
  'the block of the zone. In a dnsmasq that forwards only to Cairn, add "add-subnet=32,128".'
const MAKE_IT_KNOWN = "Make it known to Cairn, for example in the resolv.conf of Cairn's host."
const ONE_ADDRESS = 'set dns.answers = 1 in Cairn'

export interface ShareSetup {
  readonly resolver: DnsAddress
  /** The resolver's name in messages. */
  readonly subject: string
  /** True if the resolver is Cairn itself. */
  readonly isCairn: boolean
  readonly query: DnsQuery
}

/** Returns no finding unless the name is a service whose number of addresses Cairn chooses. */
export async function checkShares(setup: ShareSetup): Promise<readonly Finding[]> {
  const { resolver, subject, query } = setup
  const decision = await readDecision(resolver, query)
  if (decision === undefined) return []
  const answers = await sampleAnswers(resolver, query, SAMPLES)
  const preference = await findPreference(answers)
  if (preference === undefined) {
    return [ok('shares', `this host keeps the order of ${subject}'s answers for ${query.name}`)]
  }
  const message =
    `${subject} returns ${preference.preferred} together with ${preference.other} for ` +
    `${query.name}, and this host always prefers the first, which gets more than its share. ` +
    `Cairn takes ${decision.client} for the client`
  return [warn('shares', message, adviceFor(setup, decision))]
}

/** How Cairn builds the answers that arrive through a resolver. */
interface Decision {
  /** The address that Cairn takes for the client's. */
  readonly client: string
  /** True if a resolver has named that address. */
  readonly isNamed: boolean
  /** True if the answers have a spare, and false if they have up to eight addresses. */
  readonly hasSpare: boolean
}

/** Reads the summary of `_why`. Returns undefined if the query or a setting fixes the answer. */
async function readDecision(resolver: DnsAddress, query: DnsQuery): Promise<Decision | undefined> {
  const { records } = await queryDns(resolver, { name: `_why.${query.name}`, type: 'TXT' })
  const summary = records.find(({ data }) => data.startsWith('svc='))?.data ?? ''
  const count = new RegExp(` ${query.type}=\\d+/\\d+ (same_network|weights_differ|up_to_8)`)
  const cause = count.exec(summary)?.[1]
  const named = / named=(\S+)/.exec(summary)?.[1]
  const client = named ?? / client=(\S+)/.exec(summary)?.[1]
  if (cause === undefined || client === undefined) return undefined
  return {
    client: canonicalHost(client),
    isNamed: named !== undefined,
    hasSpare: cause !== 'up_to_8',
  }
}

function adviceFor({ isCairn }: ShareSetup, { client, isNamed, hasSpare }: Decision): string {
  const isOwn = listInterfaces().some(({ address }) => address === client)
  if (isCairn || (isOwn && !isLoopbackOnly([client]))) {
    return `This host connects from another address, or has a very wide subnet: ${ONE_ADDRESS}.`
  }
  if (isNamed) return `${client} forwards to a resolver that names its clients. ${MAKE_IT_KNOWN}`
  const otherwise = hasSpare
    ? `In another dnsmasq (2.87+), add "strip-subnet", and add ${client} to dns.ecs_trusted.`
    : `With another resolver, ${ONE_ADDRESS}.`
  return `${NAME_THE_CLIENT} ${otherwise} See docs/dns/resolvers.md.`
}

function listInterfaces(): readonly NetworkInterfaceInfo[] {
  return Object.values(networkInterfaces()).flatMap((infos) => infos ?? [])
}

/** Two addresses of one answer, of which this host always tries `preferred` first. */
interface Preference {
  readonly preferred: string
  readonly other: string
}

async function findPreference(
  answers: readonly (readonly string[])[],
): Promise<Preference | undefined> {
  const ranks = new Map<string, number | undefined>()
  for (const answer of answers.filter(({ length }) => length > 1)) {
    for (const address of answer) {
      if (!ranks.has(address)) ranks.set(address, await rankOf(address))
    }
    const rank = (address: string): number => ranks.get(address) ?? -1
    const [preferred = '', ...others] = answer
      .filter((address) => rank(address) >= 0)
      .toSorted((a, b) => rank(b) - rank(a))
    const other = others.find((address) => rank(address) < rank(preferred))
    if (other !== undefined) return { preferred, other }
  }
  return undefined
}

/**
 * Returns the number by which glibc sorts an address: the length of the prefix that it shares with
 * this host's address, or 0 for an IPv4 address outside the host's subnet. Returns undefined for a
 * host name, and for an address without a route.
 */
async function rankOf(address: string): Promise<number | undefined> {
  const octets = parseIpBytes(address)
  const source = octets && (await findSourceAddress(address))
  const own = parseIpBytes(source ?? '')
  if (octets === undefined || own === undefined) return undefined
  let bits = octets.length * 8
  while (!hasPrefix(octets, own, bits)) bits--
  if (octets.length === 16) return bits
  const subnetBits = listInterfaces()
    .find((info) => info.address === source)
    ?.cidr?.split('/')[1]
  return bits >= Number(subnetBits ?? 32) ? bits : 0
}

/** Asks the kernel from which address it would connect. This sends no packet. */
async function findSourceAddress(address: string): Promise<string | undefined> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
  try {
    socket.connect(DISCARD_PORT, address)
    await once(socket, 'connect')
    return socket.address().address
  } catch {
    return undefined
  } finally {
    socket.close()
  }
}
