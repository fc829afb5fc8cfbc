import { isIP } from 'node:net'
import { CairnError } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { countOf, notFoundError } from '../changes.ts'
import type { HostArgs } from './usage.ts'
import type { Host } from '../../remote/host-instances.ts'

/** The most rows that the server lists. */
export const LIMIT = 10_000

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

/** Like `fetchHost`, but falls back to the addresses of a record that has the given name. */
export async function fetchNamedHost(args: HostArgs, url: string): Promise<Host> {
  const [name = ''] = args.positionals
  const own = await fetchHost(args, url, true)
  if (!isEmpty(own)) return own
  const hosts: Host[] = []
  for (const address of isIP(name) === 0 ? await fetchAddresses(name, url) : [])
    hosts.push(await fetchHost({ ...args, positionals: [address] }, url, true))
  if (hosts.every(isEmpty)) throw notFoundError('host', name)
  return {
    instances: hosts.flatMap(({ instances }) => instances),
    kept: hosts.flatMap(({ kept }) => kept),
    rules: hosts.flatMap(({ rules }) => rules),
  }
}

async function fetchAddresses(name: string, url: string): Promise<readonly string[]> {
  // The server would count a denied attempt.
  if (!(await callRoute(url, 'GET /me')).mayReadRecords) return []
  // The text may be no DNS name.
  const list = await callRoute(url, 'GET /records', { name }).catch(() => undefined)
  return (
    list?.records.flatMap(({ type, values }) => (type === 'A' || type === 'AAAA' ? values : [])) ??
    []
  )
}

function isEmpty({ instances, kept, rules }: Host): boolean {
  return instances.length + kept.length + rules.length === 0
}
