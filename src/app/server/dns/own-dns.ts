import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import type { OwnDns } from '../../../adapters/probes/check-resolver.ts'
import { CHECK_CLIENT, type HostAnswers } from '../../../core/dns/explain/host-answers.ts'
import { buildQueryPacket } from '../../../core/dns/explain/build-query.ts'
import { parseName } from '../../../core/dns/name.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { DnsForwarding } from './forwarding.ts'

interface Deps {
  readonly answers: HostAnswers
  readonly forwarding: Pick<DnsForwarding, 'isEnabled'>
  readonly workers: Pick<DnsWorkerPool, 'resolveForwarded'>
  /** Returns false until the zone files are loaded and the workers run. */
  readonly hasStarted: () => boolean
}

/** Lets health checks resolve host names as Cairn's DNS does. */
export function createOwnDns({ answers, forwarding, workers, hasStarted }: Deps): OwnDns {
  return {
    // The names of a zone that is still loading would look like those of other servers.
    findHost: (host) => (hasStarted() ? answers.find(host) : { kind: 'not_ready' }),
    async forward(name, type) {
      if (!forwarding.isEnabled) return undefined
      try {
        const { buffer } = buildQueryPacket(parseName(name), type)
        return (await workers.resolveForwarded(new Uint8Array(buffer), CHECK_CLIENT))?.message
      } catch (error) {
        // The host is no valid DNS name, or the worker does not reply.
        if (error instanceof CairnError) return undefined
        throw error
      }
    },
  }
}
