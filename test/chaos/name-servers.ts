// The members' resolver and their upstream servers.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decode, encode, RECURSION_AVAILABLE, RECURSION_DESIRED } from 'dns-packet'
import type { Answer, Question } from 'dns-packet'
import { sh, type Network } from '../support/network.ts'
import type { Run } from './history.ts'
import * as site from './site.ts'

const NXDOMAIN = 3
const REFUSED = 5

interface Response {
  readonly rcode?: number
  readonly answers?: Answer[]
}

/** Starts the servers, and replaces resolv.conf in the run's mount namespace. */
export async function startNameServers(run: Run, network: Network): Promise<void> {
  const file = join(tmpdir(), 'resolv.conf')
  writeFileSync(file, `nameserver ${site.addressOf(run.site, site.RESOLVER)}\n`)
  // The file may be a link into /run, which the network has replaced.
  sh(`target=$(readlink -m /etc/resolv.conf)
    case $target in /run/*) install -D /dev/null "$target";; esac
    mount --bind '${file}' "$target"`)
  for (const server of [site.RESOLVER, ...Object.values(site.UPSTREAMS).flat()]) {
    const address = site.addressOf(run.site, server)
    network.addOwnAddress(address)
    const socket = createSocket(site.uses(run.site, 'ipv6') ? 'udp6' : 'udp4', (bytes, from) => {
      const { id, questions = [] } = decode(bytes)
      const failure = findFailure(run, server, site.identifyHost(from.address))
      if (failure === 'silent' || questions[0] === undefined) return
      const response = failure === 'refusing' ? { rcode: REFUSED } : lookUp(run, questions[0])
      if (response === undefined) return
      const { rcode = 0, answers = [] } = response
      const flags = RECURSION_DESIRED | RECURSION_AVAILABLE | rcode
      const packet = encode({ type: 'response', id, flags, questions, answers })
      socket.send(packet, from.port, from.address, () => undefined)
    })
    await once(socket.bind(53, address), 'listening')
  }
}

function findFailure(run: Run, server: string, client: string): string | undefined {
  for (const fault of run.activeFaults) {
    if (fault.kind === 'upstream-down' && fault.servers.includes(server)) return fault.manner
    const isVictim = fault.members.some((member) => site.MEMBERS[member] === client)
    if (fault.kind === 'resolver-down' && server === site.RESOLVER && isVictim) return fault.manner
  }
  return undefined
}

/** Returns undefined if the question gets no response. */
function lookUp(run: Run, { name, type }: Question): Response | undefined {
  const lower = name.toLowerCase()
  if (lower.endsWith(site.DEAD_DOMAIN)) return undefined
  const answer = (data: string): Response => {
    const family = data.includes(':') ? 'AAAA' : 'A'
    return { answers: type === family ? [{ name, type: family, ttl: 1, data }] : [] }
  }
  if (Object.keys(site.UPSTREAMS).some((domain) => lower.endsWith(domain)))
    return answer(site.OUTSIDE_ADDRESS)
  const gone = [...run.activeFaults].flatMap((each) =>
    each.kind === 'hosts-gone' ? each.hosts : [],
  )
  const host = site.CHECKED_HOSTS.find((each) => site.hostNameOf(each) === lower)
  if (host === undefined || gone.includes(host)) return { rcode: NXDOMAIN }
  return answer(site.addressOf(run.site, host))
}
