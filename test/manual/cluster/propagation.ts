import { setTimeout as sleep } from 'node:timers/promises'
import { DnsClient } from '../../support/dns-client.ts'
import { requestMember } from './http-client.ts'
import type { Lab } from './lab.ts'

/** The delay before repeating a query that found nothing. */
const RETRY_MS = 5
const LOST_MS = 5_000
/** How long each instance stays registered. */
const STAY_MS = 2_000

export interface PropagationResult {
  readonly changes: number
  readonly refused: number
  /** The sorted delays in ms from a registration on one member to the DNS answer of another. */
  readonly seen: readonly number[]
  readonly lost: number
}

/**
 * Measures propagation by registering instances on the first member and querying their DNS names on
 * the last.
 */
export async function measurePropagation(
  lab: Lab,
  perSecond: number,
  ms: number,
): Promise<PropagationResult> {
  const [first, last] = [lab.members[0]?.address ?? '', lab.members.at(-1)?.address ?? '']
  const dns = new DnsClient(5_300, last)
  const seen: number[] = []
  let [changes, refused, lost] = [0, 0, 0]
  const live = async (i: number): Promise<void> => {
    const ip = `10.${50 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}`
    const path = `/nacos/v1/ns/instance?serviceName=spread${i % 100}&ip=${ip}&port=80`
    const begun = performance.now()
    const response = requestMember(first, 'POST', path)
    const delay = await untilSeen(dns, `${ip.replaceAll('.', '-')}.nacos`, begun)
    if ((await response) === undefined) refused++
    else if (delay === undefined) lost++
    else seen.push(delay)
    await sleep(STAY_MS)
    await requestMember(first, 'DELETE', path)
    changes += 2
  }
  const all: Promise<void>[] = []
  const begin = performance.now()
  // Each iteration makes two changes, a registration and a deregistration.
  for (let i = 0; performance.now() - begin < ms; i++) {
    const due = begin + (i * 2_000) / perSecond
    if (due > performance.now()) await sleep(due - performance.now())
    all.push(live(i))
  }
  await Promise.all(all)
  dns[Symbol.dispose]()
  return { changes, refused, lost, seen: seen.toSorted((a, b) => a - b) }
}

async function untilSeen(dns: DnsClient, name: string, begun: number): Promise<number | undefined> {
  while (performance.now() - begun < LOST_MS) {
    try {
      if ((await dns.addresses(name)).length > 0) return performance.now() - begun
    } catch {
      // No response, so retry.
    }
    await sleep(RETRY_MS)
  }
  return undefined
}

export function quantileOf(sorted: readonly number[], q: number): number {
  return Math.round(sorted[Math.floor(q * (sorted.length - 1))] ?? 0)
}
