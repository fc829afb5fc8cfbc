import type { DecodedPacket, RecordType } from 'dns-packet'
import { rcodeOf } from '../../support/dns-client.ts'

/** The instances of a service, as listed by one member. */
export interface ListedInstances {
  /** Maps each address to whether its instance is healthy. */
  readonly hosts: ReadonlyMap<string, boolean>
  /** If false, live instances may be absent from the list. */
  readonly isComplete: boolean
}

export interface InstanceQuestion {
  /** The labels that precede the service name. */
  readonly selector: string
  readonly type: RecordType
  /** The maximum number of instances in the answer. See `src/core/dns/selection`. */
  readonly most: number
}

/** The DNS questions that return the instances of a service. */
export const QUESTIONS: readonly InstanceQuestion[] = [
  { selector: '', type: 'A', most: 8 },
  { selector: '_all.', type: 'A', most: Infinity },
  { selector: '', type: 'SRV', most: Infinity },
]

export function readList(text: string): ListedInstances {
  const { hosts } = JSON.parse(text) as { hosts: readonly { healthy: boolean; ip: string }[] }
  return { hosts: new Map(hosts.map(({ ip, healthy }) => [ip, healthy])), isComplete: true }
}

/** Extracts the instances from a DNS response. Returns undefined unless the rcode is NOERROR. */
export function readAnswer(
  answer: DecodedPacket,
  { most }: InstanceQuestion,
): ListedInstances | undefined {
  if (rcodeOf(answer) !== 'NOERROR') return undefined
  const hosts = new Map<string, boolean>()
  for (const record of answer.answers ?? []) {
    if (record.type === 'A') hosts.set(record.data, true)
    // An SRV target looks like `10-1-0-7.nacos`.
    else if (record.type === 'SRV') hosts.set(addressOf(record.data.target), true)
  }
  return { hosts, isComplete: !answer.flag_tc && hosts.size < most }
}

function addressOf(target: string): string {
  return target.slice(0, target.indexOf('.')).replaceAll('-', '.')
}
