/** Checks of the server's DNS port, without a resolver on the way. */
import { formatAddress } from '../../../kernel/address.ts'
import { describeResponse, hasRecords, queryDns } from './dns-query.ts'
import type { DnsAddress, DnsQuery, DnsResponse } from './dns-query.ts'
import { describeCause, fail, ok, type Finding } from './finding.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

const NOT_NEARBY_ADVICE =
  'Cairn shows services only to nearby clients, and this host is not one of them. On the ' +
  'server, add its network to dns.recursion_allow or to a view. See docs/dns/views.md.'

/** A query that the server answers with records, against which the resolvers are compared. */
export interface Probe {
  readonly query: DnsQuery
  readonly response: DnsResponse
}

export async function checkDnsPort(
  server: DnsAddress,
  zone: string,
  transport: 'udp' | 'tcp',
): Promise<Finding> {
  const check = `dns-${transport}` as const
  const response = await queryDns(server, { name: zone, type: 'SOA' }, transport)
  const protocol = transport.toUpperCase()
  const subject = `${protocol} port ${formatAddress(server.host, server.port)}`
  if (hasRecords(response)) return ok(check, `${subject} serves the zone ${zone}`)
  const elsewhere = 'If the DNS address differs from the HTTP address, use --dns-server HOST:PORT.'
  if (response.rcode !== undefined) {
    const message = `${subject} returns ${describeResponse(response)} for the zone ${zone}`
    if (response.isProhibited === true) return fail(check, message, NOT_NEARBY_ADVICE)
    return fail(check, message, `Another DNS server may own this port. ${elsewhere}`)
  }
  const reason = transport === 'tcp' ? ' Large answers require TCP.' : ''
  const advice = `Allow ${protocol} port ${server.port} in firewalls.${reason} ${elsewhere}`
  return fail(check, `${subject} ${describeCause(response.cause)}`, advice)
}

/** Queries the A records of a name, or its AAAA records if it has only those. */
export async function probeName(server: DnsAddress, name: string): Promise<Probe> {
  const query: DnsQuery = { name, type: 'A' }
  const response = await queryDns(server, query)
  if (response.rcode !== 'NOERROR' || hasRecords(response)) return { query, response }
  const v6: DnsQuery = { name, type: 'AAAA' }
  return { query: v6, response: await queryDns(server, v6) }
}

/** Reports what the server returns for the name that the user passed, and may have forwarded. */
export function checkName(
  { query: { name }, response }: Probe,
  zone: string,
  upstreams: readonly string[],
): Finding {
  if (hasRecords(response)) {
    const records = response.records.map(({ data }) => data).join(', ')
    return ok('name', `the server returns ${records} for ${name}`)
  }
  const message = `the server returns ${describeResponse(response)} for ${name}`
  const isService = name.endsWith(`.${zone}`)
  if (isService && response.isProhibited === true) return fail('name', message, NOT_NEARBY_ADVICE)
  if (upstreams.length > 0) {
    return fail(
      'name',
      message,
      `Its zone is forwarded to ${upstreams.join(', ')}. Check the name there.`,
    )
  }
  // Only these codes can result from a wrong suffix. SERVFAIL is the failure of an upstream server.
  const isUnknown = response.rcode === 'NXDOMAIN' || response.rcode === 'REFUSED'
  const hint = !isUnknown || isService ? '' : `The names of services end with .${zone}. `
  return fail('name', message, `${hint}For the cause, run: ${formatCommand('why', [name])}`)
}
