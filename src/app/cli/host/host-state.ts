import { CairnError } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { countOf, notFoundError } from '../changes.ts'
import type { HostArgs } from './usage.ts'
import type { Host } from '../../remote/host-instances.ts'

/** The most rows that the server lists. */
export const LIMIT = '10000'

export async function fetchHost(
  { positionals: [ip = ''] }: HostArgs,
  url: string,
  mayBeEmpty = false,
): Promise<Host> {
  const response = await callRoute(url, 'GET /host', { ip, limit: LIMIT })
  const { instances, count, kept = [], rules = [] } = response
  if (count + kept.length + rules.length === 0 && !mayBeEmpty) throw notFoundError('host', ip)
  if (count === instances.length) return { instances, kept, rules }
  throw new CairnError(
    'too_large',
    `host ${ip} has ${countOf(count, 'instance')}; the limit is ${LIMIT}`,
  )
}
