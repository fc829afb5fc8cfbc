import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import type { UpstreamState } from '../../../adapters/dns/forward/worker-messages.ts'
import type { ForwardingResponse } from '../../../api/dns.ts'
import { readScalar } from '../../../core/dns/counters.ts'
import type { Settings } from '../../settings/settings.ts'
import { isForwarding } from './forward-settings.ts'

/** Returns the status of the upstream DNS servers and the cache, aggregated over all workers. */
export async function readForwarding(
  settings: Pick<Settings, 'dns'>,
  workers: Pick<DnsWorkerPool, 'forwardStates' | 'counters'>,
): Promise<ForwardingResponse> {
  const states = isForwarding(settings) ? await workers.forwardStates() : []
  const { counters } = workers
  const sum = (scalar: Parameters<typeof readScalar>[1]): number => {
    return readScalar(counters, scalar).reduce((total, value) => total + value, 0)
  }
  const servers = Map.groupBy(
    states.flatMap((state) => state.servers),
    ({ server }) => server,
  )
  return {
    routes: states[0]?.routes ?? [],
    servers: Array.from(servers, ([server, perWorker]) => ({ server, ...merge(perWorker) })),
    cache: {
      hits: sum('cache_hits'),
      misses: sum('cache_misses'),
      entries: sum('cache_entries'),
    },
  }
}

function merge(
  perWorker: readonly UpstreamState[],
): Omit<ForwardingResponse['servers'][number], 'server'> {
  const sum = (pick: (state: UpstreamState) => number): number => {
    return perWorker.reduce((total, state) => total + pick(state), 0)
  }
  const answers = sum((state) => state.answers)
  const errors = sum((state) => state.errors)
  const timeouts = sum((state) => state.silences)
  return {
    state: stateOf(perWorker, answers, errors + timeouts),
    // Average the workers' latencies, weighted by the number of responses that each received.
    tookMs: answers === 0 ? null : sum((state) => state.answers * (state.tookMs ?? 0)) / answers,
    answers,
    errors,
    silences: timeouts,
  }
}

function stateOf(
  perWorker: readonly UpstreamState[],
  answers: number,
  failures: number,
): ForwardingResponse['servers'][number]['state'] {
  if (perWorker.some(({ isLooping }) => isLooping)) return 'looping'
  if (answers === 0) return failures === 0 ? 'unused' : 'silent'
  return perWorker.some(({ isDown }) => isDown) ? 'silent' : 'well'
}
