import { lookup } from 'node:dns/promises'
import type { Me } from '../../../api/administration.ts'
import type { CommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatRows, sanitizeForTerminal } from '../format-output.ts'
import { checkDnsPort, checkName, probeName, type Probe } from './direct-checks.ts'
import { hasRecords, type DnsAddress } from './dns-query.ts'
import { dnsPortOf } from './find-dns-server.ts'
import { findServer } from './find-server.ts'
import { fail, skip, type Finding } from './finding.ts'
import { readHostConfig } from './host-config.ts'
import { checkFailover, checkLookup, checkSearchDomains, completeName } from './lookup-checks.ts'
import { checkLiveMembers } from './member-checks.ts'
import { checkCertificate, checkGrpc, GRPC_OFF, type HttpAddress } from './port-checks.ts'
import { checkHost, checkOutside, checkResolvers, type DnsSetup } from './resolver-checks.ts'
import { checkServer, checkStatus, getJson } from './server-checks.ts'
import type { DoctorArgs } from './usage.ts'
import { ignore } from '../../../kernel/errors.ts'

/** The number of namespaces that are searched for a service to test the resolvers with. */
const NAMESPACES_MAX = 5

/** Runs `cairn doctor`. Returns 1 if a check fails, and 0 otherwise. */
export async function runDoctor(args: DoctorArgs, context: CommandContext): Promise<number> {
  const target = await findServer(args, context)
  const { url } = target
  const http = httpAddressOf(url)
  const [server, certificate, grpc] = await Promise.all([
    checkServer(url, target.isTrusted ? args.login : undefined),
    http.isTls ? checkCertificate(http) : [],
    checkGrpc(http),
  ])
  const dns = await checkDns(args, context, url, server.me)
  const isGrpcOff = server.me?.hasGrpc === false
  const findings = [
    ...target.findings,
    ...server.findings,
    ...certificate,
    // The gRPC port refuses plain text without a word, which would look like a firewall.
    ...(server.needsTls === true ? [] : [isGrpcOff ? GRPC_OFF : grpc]),
    ...dns,
  ]
  const rows = findings.map((finding) => ({ ...finding }))
  context.write(args.output === 'table' ? formatReport(findings) : formatRows(rows, args.output))
  return findings.some(({ status }) => status === 'fail') ? EXIT.FAILED : 0
}

function httpAddressOf(url: string): HttpAddress {
  const { hostname, port, protocol } = new URL(url)
  const isTls = protocol === 'https:'
  return {
    host: hostname.replace(/^\[(.*)\]$/, '$1'),
    port: Number(port || (isTls ? 443 : 80)),
    isTls,
  }
}

async function checkDns(
  args: DoctorArgs,
  context: CommandContext,
  url: string,
  me: Me | undefined,
): Promise<readonly Finding[]> {
  const zone = (me?.zone || context.zone).replace(/\.$/, '').toLowerCase()
  const hostName = args.dnsServer?.host ?? httpAddressOf(url).host
  const host = await lookup(hostName, { order: 'ipv4first' }).catch(() => undefined)
  if (host === undefined) {
    return [fail('dns-udp', `the host name ${hostName} does not resolve`, 'Use an IP address.')]
  }
  const server = {
    host: host.address,
    port: args.dnsServer === undefined ? dnsPortOf(url, me, context) : (args.dnsServer.port ?? 53),
  }
  const config = await readHostConfig(zone)
  const [udp, tcp, name] = await Promise.all([
    checkDnsPort(server, zone, 'udp'),
    checkDnsPort(server, zone, 'tcp'),
    args.name === undefined ? undefined : completeName(args.name, { zone, server, host: config }),
  ])
  const findings = [udp, tcp]
  let probe: Probe | undefined
  let members: readonly DnsAddress[] = []
  if (udp.status === 'ok') {
    const own = await probeName(server, `_members.${zone}`)
    members = own.response.records.map(({ data }) => ({ ...server, host: data }))
    findings.push(...(await checkLiveMembers(server, zone, me)))
    probe = name === undefined ? undefined : await probeName(server, name)
    if (probe !== undefined) findings.push(checkName(probe, zone, await findUpstreams(url, probe)))
    if (name !== undefined && me !== undefined) findings.push(...(await checkStatus(url, name)))
    if (probe === undefined || !hasRecords(probe.response)) {
      const candidates = [await probeService(url, me, server), own]
      probe = candidates.find((candidate) => candidate && hasRecords(candidate.response))
    }
  }
  const setup: DnsSetup = { zone, server, members, probe, host: config }
  const [resolvers, search, outside] = await Promise.all([
    checkResolvers(setup),
    checkSearchDomains(setup),
    checkOutside(setup, args.outside),
  ])
  findings.push(checkHost(setup, name), ...resolvers, ...search)
  const isExplained = findings.some(({ check, status }) => status === 'fail' && check !== 'status')
  const real = isExplained
    ? skip('lookup', 'fix the failures above first')
    : await checkLookup(args.name ?? probe?.query.name, setup)
  return [...findings, real, checkFailover(setup, Number(me?.members) > 1), ...outside]
}

/** Returns the upstream servers of a name without records, if `dns.forward_zones` covers it. */
async function findUpstreams(url: string, { query, response }: Probe): Promise<readonly string[]> {
  if (hasRecords(response)) return []
  const form = { name: query.name, type: query.type }
  const explanation = await getJson(url, 'GET /dns/explain', form).catch(ignore)
  const { suffix, servers = [] } = explanation?.forwarded ?? {}
  return suffix === '.' ? [] : servers
}

/** Returns the DNS port that the server reports, or else the most likely one. */
/** Queries a service with as many healthy instances as possible, because those reveal a cache. */
async function probeService(
  url: string,
  me: Me | undefined,
  server: DnsAddress,
): Promise<Probe | undefined> {
  const namespaces = (me?.namespaces ?? []).filter(({ services }) => services > 0)
  const lists = await Promise.all(
    namespaces.slice(0, NAMESPACES_MAX).map(async ({ id }) => {
      const query = { namespaceId: id, limit: 200 }
      return (await getJson(url, 'GET /services', query).catch(ignore))?.services ?? []
    }),
  )
  const [best] = lists.flat().toSorted((a, b) => b.well - a.well)
  return best === undefined ? undefined : probeName(server, best.dns.replace(/\.$/, ''))
}

export function formatReport(findings: readonly Finding[]): string {
  const width = Math.max(...findings.map(({ check }) => check.length))
  const lines = findings.flatMap(({ check, status, message, advice }) => {
    const label = status === 'ok' || status === 'skip' ? status : status.toUpperCase()
    const line = `${label.padEnd(4)}  ${check.padEnd(width)}  ${message}`
    return advice === '' ? [line] : [line, ' '.repeat(width + 8) + advice]
  })
  const failed = findings.filter(({ status }) => status === 'fail').length
  const summary =
    failed === 0 ? 'No check failed.' : `${failed} of ${findings.length} checks failed.`
  return `${[...lines, '', summary].map(sanitizeForTerminal).join('\n')}\n`
}
