import type { HttpDeps } from '../../../adapters/http/dependencies.ts'
import type { CacheFlushResponse } from '../../../api/dns.ts'
import type { Engine } from '../../../engine/engine.ts'
import { millis } from '../../../kernel/brand.ts'
import { asObject, parseJson } from '../../../kernel/json.ts'
import type { DnsForwarding } from './forwarding.ts'

const TOPIC = 'cache-flush'
/** The time that another member has to search the caches of its DNS workers. */
const TIMEOUT_MS = millis(3_000)

type Confirmation = CacheFlushResponse['members'][number]

/** Returns the use case that flushes all members, and serves the flushes of the other members. */
export function createCacheFlush(
  self: string,
  forwarding: Pick<DnsForwarding, 'flush'>,
  { cluster, audit }: Pick<Engine, 'cluster' | 'audit'>,
): HttpDeps['flushCache'] {
  const flushOwn = async (domain: string): Promise<string> => {
    // A reply without a count makes the caller report this member as missed.
    const dropped = await forwarding.flush(domain).catch(() => undefined)
    return JSON.stringify({ name: self, dropped })
  }
  cluster?.queries.handle(TOPIC, flushOwn)
  return async (grant, domain) => {
    const names = [self, ...(cluster?.queries.others ?? [])].toSorted()
    const [own, others] = await Promise.all([
      flushOwn(domain),
      cluster?.queries.query(TOPIC, domain, { timeoutMs: TIMEOUT_MS }),
    ])
    const replies = [own, ...(others?.answers ?? [])].map((text) =>
      asObject<Confirmation>(parseJson(text)),
    )
    const members: Confirmation[] = []
    const missedMembers: string[] = []
    for (const name of names) {
      const dropped = replies.find((reply) => reply.name === name)?.dropped
      if (typeof dropped === 'number') members.push({ name, dropped })
      else missedMembers.push(name)
    }
    void audit.log(grant, 'cache_flushed', domain, missedMembers.length > 0 ? 'partial' : 'done')
    return { name: domain, members, missedMembers }
  }
}
