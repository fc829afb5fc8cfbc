/** Judges names from real DNS responses alone. It shares no code with the server's risks. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { decode, encode, RECURSION_AVAILABLE, type Answer } from 'dns-packet'
import { rcodeOf, type DnsClient } from '../../support/dns-client.ts'
import { VERSIONS } from './changes.ts'

const PUBLIC_ADDRESS = '192.0.2.1'
const NXDOMAIN = 3

export interface Observed {
  /** `bare` is a stored name without an address, and `down` a service without one. */
  readonly state: 'ok' | 'public' | 'bare' | 'down' | 'missing' | 'delegated' | 'loop'
  /** The target of the name's own CNAME. */
  readonly target: string | undefined
  /** The percentage of each version that the split wants and DNS does not return. */
  readonly emptyShares: ReadonlyMap<string, number>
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

export async function observe(dns: DnsClient, name: string, split?: string): Promise<Observed> {
  const response = await dns.query(name, 'A', undefined, 4_096)
  const { answers = [], authorities = [] } = response
  const chain = answers.flatMap((it) => (it.type === 'CNAME' ? it.data.toLowerCase() : []))
  const [address] = answers.flatMap((it) => (it.type === 'A' ? it.data : []))
  const rcode = rcodeOf(response)
  const stateOf = (): Observed['state'] => {
    if (address !== undefined)
      return address === PUBLIC_ADDRESS && chain.length === 0 ? 'public' : 'ok'
    if (rcode === 'SERVFAIL' || new Set([name, ...chain]).size <= chain.length) return 'loop'
    if (rcode === 'NXDOMAIN') return 'missing'
    if (authorities.some(({ type }) => type === 'NS')) return 'delegated'
    return (chain.at(-1) ?? name).endsWith('.nacos') ? 'down' : 'bare'
  }
  const emptyShares = new Map<string, number>()
  if (split !== undefined) {
    const percent = Number(split.split(':')[1])
    emptyShares.set('v2', percent).set('v1', 100 - percent)
    for (const ip of await dns.addresses(`_all.${name}`)) emptyShares.delete(VERSIONS[ip] ?? '')
  }
  const [own] = name.endsWith('.nacos') ? [] : ((await dns.query(name, 'CNAME')).answers ?? [])
  const target = own?.type === 'CNAME' ? own.data.toLowerCase() : chain[0]
  return { state: stateOf(), target, emptyShares }
}

/** Returns the kinds of risk that a name in use has suffered. */
export function listHarms(name: string, was: Observed, is: Observed): readonly string[] {
  const isBroken = (it: Observed): boolean =>
    exists(it) && ['missing', 'delegated', 'loop'].includes(it.state)
  const hadAddresses = was.state === 'ok' || was.state === 'down'
  const isNewAlias = !name.endsWith('.nacos') && is.target !== was.target
  const isNewFault = isBroken(is) && (isNewAlias || !isBroken(was))
  const hasLostAddresses = is.state === 'bare' && hadAddresses
  const harms = {
    no_healthy_instance: was.state === 'ok' && is.state === 'down',
    empty_share:
      was.state === 'ok' &&
      is.state === 'ok' &&
      is.emptyShares
        .entries()
        .some(([part, percent]) => percent > (was.emptyShares.get(part) ?? 0)),
    alias_loop: isNewFault && is.state === 'loop',
    alias_without_target:
      (isNewFault && is.state !== 'loop') || (hasLostAddresses && is.target !== undefined),
    hides_answer: was.state === 'public' && exists(is),
    name_in_use:
      (exists(was) && !isBroken(was) && !exists(is)) ||
      (hasLostAddresses && is.target === undefined),
  }
  return Object.entries(harms).flatMap(([kind, isHarmed]) => (isHarmed ? kind : []))
}

/** Returns true if Cairn itself has the name. */
export function exists({ state, target }: Observed): boolean {
  return target !== undefined || !['missing', 'public', 'delegated'].includes(state)
}
