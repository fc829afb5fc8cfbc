/** Judges names from real DNS responses alone. It shares no code with the server's risks. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIP } from 'node:net'
import { decode, encode, RECURSION_AVAILABLE, type Answer } from 'dns-packet'
import { queryOverTcp, rcodeOf, type DnsClient } from '../../support/dns-client.ts'
import { VERSIONS, WILDCARD_OCTET } from './changes.ts'

const PUBLIC_ADDRESS = '192.0.2.1'
const NXDOMAIN = 3
/** A canary with 10% wins this many lookups in a row by chance once in a billion times. */
const CANARY_LOOKUPS = 9
/** The clusters that can have a healthy instance. */
const CLUSTERS = ['east', 'west', 'default']

/** The source address of each kind of client. Only `inside` and `west` are in the view. */
export const CLIENTS = {
  inside: '127.3.0.1',
  outside: '127.0.0.1',
  east: '127.1.0.1',
  west: '127.2.0.1',
} as const
export const CLIENT_FLAGS: readonly string[] = [
  '--dns.localities=127.1.0.0/16=east,127.2.0.0/16=west',
  '--dns.namespace-networks=hidden=127.2.0.0/15',
  `--dns.transfer-allow=${CLIENTS.outside}/32`,
]
export type ClientName = keyof typeof CLIENTS

/** What one client gets for a name. */
interface ClientAnswer {
  /**
   * `bare` is a stored name without an address, and `down` a service without an instance. `public`
   * is the upstream server's answer, and `wildcard` that of the domain's wildcard.
   */
  readonly state: 'ok' | 'public' | 'wildcard' | 'bare' | 'down' | 'missing' | 'delegated' | 'loop'
  /** Those of A and AAAA for which the client gets an address. */
  readonly types: readonly string[]
  /** The names to which the CNAMEs in the response lead. */
  readonly chain: readonly string[]
}

/** What the client `inside`, which nothing restricts, gets for a name, and what the others get. */
export interface Observed extends ClientAnswer {
  readonly others: ReadonlyMap<ClientName, ClientAnswer>
  /** The target of the name's own CNAME. */
  readonly target: string | undefined
  /** The percentage of each version that the split wants and DNS does not return. */
  readonly emptyShares: ReadonlyMap<string, number>
  /** All addresses of a service's name. */
  readonly addresses: readonly string[]
  /** The clusters for which a service's name has an instance with the prefix `_c-CLUSTER.`. */
  readonly servedClusters: readonly string[]
}

export interface Upstream extends Disposable {
  readonly address: string
  readonly asked: string[]
  isDead: boolean
}

/** Starts a server that has an address for each `www` and each domain below `example`. */
export async function startUpstream(): Promise<Upstream> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const address = `127.0.0.1:${socket.address().port}`
  const upstream: Upstream = {
    address,
    asked: [],
    isDead: false,
    [Symbol.dispose]: () => void socket.close(),
  }
  socket.on('message', (message, { port }) => {
    const { id, questions = [] } = decode(message)
    const { name = '', type } = questions[0] ?? {}
    upstream.asked.push(name.toLowerCase())
    const isKnown = /^(?:(?:www\.)?\w+\.example|\.)$/i.test(name)
    const answers: Answer[] =
      isKnown && type === 'A' ? [{ name, type, ttl: 0, data: PUBLIC_ADDRESS }] : []
    const flags = RECURSION_AVAILABLE | (isKnown ? 0 : NXDOMAIN)
    const response = encode({ type: 'response', id, flags, questions, answers })
    if (!upstream.isDead) socket.send(response, port, '127.0.0.1')
  })
  return upstream
}

async function ask(dns: DnsClient, name: string): Promise<ClientAnswer> {
  const [response, v6] = await Promise.all([
    dns.query(name, 'A', undefined, 4_096),
    dns.query(name, 'AAAA', undefined, 4_096),
  ])
  const { answers = [], authorities = [] } = response
  const chain = answers.flatMap((it) => (it.type === 'CNAME' ? it.data.toLowerCase() : []))
  const [address] = answers.flatMap((it) => (it.type === 'A' ? it.data : []))
  const hasV6 = v6.answers?.some(({ type }) => type === 'AAAA') === true
  const types = [...(address === undefined ? [] : ['A']), ...(hasV6 ? ['AAAA'] : [])]
  const rcode = rcodeOf(response)
  const end = chain.at(-1) ?? name
  const stateOf = async (): Promise<ClientAnswer['state']> => {
    if (chain.length === 0 && address === PUBLIC_ADDRESS) return 'public'
    const isWildcards = address?.startsWith('10.') && address.endsWith(`.${WILDCARD_OCTET}`)
    if (chain.length === 0 && isWildcards && !/^\*\.\w+\.example$/.test(name)) return 'wildcard'
    if (types.length > 0) return 'ok'
    if (rcode === 'SERVFAIL' || new Set([name, ...chain]).size <= chain.length) return 'loop'
    if (rcode === 'NXDOMAIN') return 'missing'
    if (authorities.some(({ type }) => type === 'NS')) return 'delegated'
    if (!end.endsWith('.nacos')) return 'bare'
    // An instance with a short host name is only in SRV answers.
    const { answers: instances = [] } = await dns.query(end, 'SRV', undefined, 4_096)
    return instances.length > 0 ? 'ok' : 'down'
  }
  return { state: await stateOf(), types, chain }
}

async function listAddresses(dns: DnsClient, name: string): Promise<readonly string[]> {
  const responses = await Promise.all([dns.query(name, 'A'), dns.query(name, 'AAAA')])
  return responses
    .flatMap(({ answers = [] }) => answers)
    .flatMap((it) => (it.type === 'A' || it.type === 'AAAA' ? it.data : []))
    .toSorted()
}

export async function observe(
  clients: Readonly<Record<ClientName, DnsClient>>,
  name: string,
  split?: string,
): Promise<Observed> {
  const dns = clients.inside
  const answer = await ask(dns, name)
  const isService = name.endsWith('.nacos')
  const others = new Map<ClientName, ClientAnswer>()
  // Sites and views restrict only services.
  const mayDiffer = [name, ...answer.chain].some((it) => it.endsWith('.nacos'))
  for (const client of ['outside', 'east', 'west'] as const)
    others.set(
      client,
      mayDiffer && exists({ ...answer, target: answer.chain[0] })
        ? await ask(clients[client], name)
        : answer,
    )
  const addresses =
    isService && answer.state === 'ok' ? await listAddresses(dns, `_all.${name}`) : []
  const emptyShares = new Map<string, number>()
  if (split !== undefined) {
    const percent = Number(split.split(':')[1])
    emptyShares.set('v2', percent).set('v1', 100 - percent)
    for (const ip of addresses) emptyShares.delete(VERSIONS[ip] ?? '')
  }
  const [own] = isService ? [] : ((await dns.query(name, 'CNAME')).answers ?? [])
  const target = own?.type === 'CNAME' ? own.data.toLowerCase() : answer.chain[0]
  // An alias leads to its target's ordinary name, where a split picks a random version.
  const ownAddresses = answer.chain.length === 0 ? addresses : []
  const servedClusters = ownAddresses.length > 0 ? await listServedClusters(dns, name) : []
  return { ...answer, others, target, emptyShares, addresses: ownAddresses, servedClusters }
}

async function listServedClusters(dns: DnsClient, name: string): Promise<readonly string[]> {
  const asking = CLUSTERS.map(async (cluster) => {
    const { answers = [] } = await dns.query(`_c-${cluster}.${name}`, 'SRV', undefined, 4_096)
    return answers.length > 0 ? [cluster] : []
  })
  return (await Promise.all(asking)).flat()
}

/** Returns the names of the clusters that have lost their answer, while the whole name has one. */
export function listUnservedParts(
  name: string,
  before: Observed,
  after: Observed,
): readonly string[] {
  if (after.state !== 'ok') return []
  const lost = before.servedClusters.filter((it) => !after.servedClusters.includes(it))
  return lost.map((cluster) => `_c-${cluster}.${name}`)
}

/**
 * Returns true if a client's A lookups, or its AAAA lookups, get the version `v2` and no other
 * instance of its own site, whose addresses are `local`. A site without an address of one family
 * may get those answers from another site.
 */
export async function getsOnlyCanary(
  dns: DnsClient,
  name: string,
  local: readonly string[],
): Promise<boolean> {
  let families = [4, 6]
  for (let lookup = 0; lookup < CANARY_LOOKUPS && families.length > 0; lookup++) {
    const addresses = (await listAddresses(dns, name)).filter((ip) => local.includes(ip))
    families = families.filter((family) => {
      const answer = addresses.filter((ip) => isIP(ip) === family)
      return answer.length > 0 && answer.every((ip) => VERSIONS[ip] === 'v2')
    })
  }
  return families.length > 0
}

/** Returns the names that a secondary would get with an address, or undefined without the zone. */
export async function transferAddressNames(
  port: number,
  zone: string,
): Promise<ReadonlySet<string> | undefined> {
  const { answers = [] } = await queryOverTcp(port, zone, 'AXFR')
  if (answers.length === 0) return undefined
  if (answers.at(-1)?.type !== 'SOA') throw new Error(`the transfer of ${zone} is incomplete`)
  return new Set(answers.filter(({ type }) => type === 'A').map(({ name }) => name))
}

/** Returns the kinds of risk that a name in use has suffered. */
export function listHarms(name: string, before: Observed, after: Observed): readonly string[] {
  const isBroken = (it: Observed): boolean =>
    exists(it) && ['missing', 'delegated', 'loop'].includes(it.state)
  const worked = before.state === 'ok' || before.state === 'wildcard'
  const hadAddresses = before.types.length > 0 || before.state === 'down'
  const isNewAlias = !name.endsWith('.nacos') && after.target !== before.target
  const isNewFault = isBroken(after) && (isNewAlias || !isBroken(before))
  const isPlainRecord = !name.endsWith('.nacos') && after.target === undefined
  const lostTypes = listLostTypes(before, after)
  const hasFewerTypes = worked && after.state === 'ok' && lostTypes.length > 0
  const harms = {
    no_healthy_instance: worked && after.state === 'down',
    empty_share:
      before.state === 'ok' &&
      after.state === 'ok' &&
      after.emptyShares
        .entries()
        .some(([part, percent]) => percent > (before.emptyShares.get(part) ?? 0)),
    alias_loop: isNewFault && after.state === 'loop',
    alias_without_target:
      (isNewFault && after.state !== 'loop') ||
      (after.state === 'bare' && !isPlainRecord && (worked || before.state === 'down')),
    hides_answer:
      (before.state === 'public' && exists(after)) ||
      (before.state === 'wildcard' && isPlainRecord && exists(after) && lostTypes.length > 0),
    name_in_use:
      (exists(before) && !isBroken(before) && !exists(after)) ||
      (exists(before) &&
        isPlainRecord &&
        ((after.state === 'bare' && hadAddresses) || hasFewerTypes)),
    address_lost: hasFewerTypes && !isPlainRecord,
  }
  const own = Object.entries(harms).flatMap(([kind, isHarmed]) => (isHarmed ? kind : []))
  if (after.state !== 'ok' || isPlainRecord || !worked) return own
  const ofClients = [...after.others].flatMap(([client, answer]) => {
    return findClientHarm(before.others.get(client) ?? answer, answer, lostTypes) ?? []
  })
  return [...new Set([...own, ...ofClients])]
}

/** Returns what one site or view has lost of a name that still works for other clients. */
function findClientHarm(
  before: ClientAnswer,
  after: ClientAnswer,
  lostByAll: readonly string[],
): string | undefined {
  if (before.state !== 'ok' && before.state !== 'wildcard') return undefined
  if (after.state === 'missing') return 'target_hidden'
  if (after.state === 'down') return 'site_unserved'
  const hasLostMore = listLostTypes(before, after).some((type) => !lostByAll.includes(type))
  return hasLostMore ? 'address_lost' : undefined
}

function listLostTypes(before: ClientAnswer, after: ClientAnswer): readonly string[] {
  return before.types.filter((type) => !after.types.includes(type))
}

/** Returns true if Cairn has data for the name itself. */
export function exists({ state, target }: Pick<Observed, 'state' | 'target'>): boolean {
  return target !== undefined || !['missing', 'public', 'wildcard', 'delegated'].includes(state)
}
