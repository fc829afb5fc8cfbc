import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import { buildQueryPacket } from '../../../core/dns/explain/build-query.ts'
import { readAnswerRecords, readRcode } from '../../../core/dns/explain/read-answer.ts'
import { parseName } from '../../../core/dns/name.ts'
import { RCODE } from '../../../core/dns/protocol.ts'
import type { UpstreamDns } from '../../../engine/ports.ts'
import type { DnsForwarding } from './forwarding.ts'

/** Lets the engine ask the upstream servers through a DNS worker. */
export function createUpstreamPort(
  forwarding: Pick<DnsForwarding, 'suffixes'>,
  workers: Pick<DnsWorkerPool, 'resolveForwarded'>,
): UpstreamDns {
  return {
    listDomains: () => forwarding.suffixes,
    async ask(name, type, client) {
      const { buffer } = buildQueryPacket(parseName(name), type)
      const { message } = (await workers.resolveForwarded(new Uint8Array(buffer), client)) ?? {}
      if (message === undefined) return 'unknown'
      const rcode = readRcode(message)
      if (rcode === RCODE.REFUSED) return 'refused'
      if (rcode !== RCODE.NOERROR) return rcode === RCODE.NXDOMAIN ? 'denied' : 'unknown'
      const own = readAnswerRecords(message).filter((it) => it.name.toLowerCase() === name)
      return own.map((record) => record.type)
    },
  }
}
