/** Finds the server that this host uses, and checks each member of a list. */
import { readFile } from 'node:fs/promises'
import { parseEnv } from 'node:util'
import { formatAddress } from '../../../kernel/address.ts'
import {
  bestOf,
  describeProbe,
  probeServer,
  REQUIRES_TLS,
  type ServerProbe,
} from '../../remote/server-list.ts'
import { displayUrl } from '../../remote/server-url.ts'
import { isLoopbackOnly } from '../../server/listen-addresses.ts'
import { withKey } from '../../server/operator-key.ts'
import { parseServerList } from '../../settings/urls.ts'
import type { CommandContext } from '../command-types.ts'
import { ENVIRONMENT_FILE } from '../unit/usage.ts'
import { queryDns, type DnsAddress, type DnsQuery } from './dns-query.ts'
import { fail, isCertificateFailure, ok, skip, TIMEOUT_MS, warn, type Finding } from './finding.ts'
import { readHostConfig } from './host-config.ts'
import { adviseOnCertificate } from './port-checks.ts'
import type { DoctorArgs } from './usage.ts'
import { trustSystemCas } from '../../remote/system-cas.ts'

/** Bounds the requests that a resolver's answer can cause. */
const MEMBERS_MAX = 9

export interface FoundServer {
  /** The server to check, with the key that is meant for it. */
  readonly url: string
  /** False if only DNS named the server, so that it must not receive credentials. */
  readonly isTrusted: boolean
  readonly findings: readonly Finding[]
}

export async function findServer(
  args: Pick<DoctorArgs, 'name' | 'login'>,
  context: CommandContext,
): Promise<FoundServer> {
  const { url, servers } = context
  if (servers !== undefined) return checkList(servers.urls, 'the list of servers')
  const given = { url, isTrusted: true, findings: [] }
  if (context.isServerKnown || (await probe(url)).state !== 'unreachable') return given
  const env = parseEnv(await readFile(ENVIRONMENT_FILE, 'utf8').catch(() => ''))
  const listed = env['CAIRN_SERVER'] ? parseServerList(env['CAIRN_SERVER']) : []
  if (typeof listed !== 'string' && listed.length > 0) {
    if (listed.some((server) => server.startsWith('https:'))) {
      // Like Node in the units, ignore a CA file that is missing or damaged.
      await readFile(env['NODE_EXTRA_CA_CERTS'] ?? '', 'utf8')
        .then(trustSystemCas)
        .catch(() => trustSystemCas())
    }
    const urls = listed.map((server) => withKey(server, context.local.settings, env))
    return checkList(urls, ENVIRONMENT_FILE)
  }
  const findings: Finding[] = []
  if (typeof listed === 'string') {
    findings.push(fail('server', `CAIRN_SERVER ${listed}`, `Edit ${ENVIRONMENT_FILE}.`))
  }
  const members = await findMembers(args.name, context.zone)
  if (members.length === 0) {
    const message = `neither ${ENVIRONMENT_FILE} nor a resolver names a server; trying this host`
    return { ...given, findings: [...findings, warn('server', message, 'Use --server URL.')] }
  }
  const found = await checkMembers(members)
  findings.push(...found.findings)
  if (args.login !== undefined || new URL(url).password !== '') {
    findings.push(skip('credentials', 'credentials are sent only to a server that you name'))
  }
  return { url: found.url, isTrusted: false, findings }
}

function probe(url: string): Promise<ServerProbe> {
  return probeServer(url, AbortSignal.timeout(TIMEOUT_MS))
}

/** Like `checkList`, and changes to HTTPS if a member requires TLS, which DNS does not tell. */
async function checkMembers(urls: readonly string[]): Promise<FoundServer> {
  const source = "the resolver's answer"
  const probes = await Promise.all(urls.map(probe))
  if (!probes.some(({ problem }) => problem === REQUIRES_TLS)) return selectServer(probes, source)
  await trustSystemCas()
  return checkList(
    urls.map((url) => url.replace('http:', 'https:')),
    source,
  )
}

async function checkList(urls: readonly string[], source: string): Promise<FoundServer> {
  return selectServer(await Promise.all(urls.map(probe)), source)
}

/** Selects the member that a command would use, and warns about each member that it could not. */
function selectServer(probes: readonly ServerProbe[], source: string): FoundServer {
  const url = (bestOf(probes) ?? probes[0])?.server ?? ''
  const warnings = probes
    .filter(({ server, state }) => server !== url && state !== 'ready')
    .map((result) => warn('server', describeProbe(result), adviseOnProbe(result, source)))
  const findings = [ok('server', `checking ${displayUrl(url)}, from ${source}`), ...warnings]
  return { url, isTrusted: true, findings }
}

function adviseOnProbe({ problem, code = '' }: ServerProbe, source: string): string {
  if (isCertificateFailure(code)) return adviseOnCertificate(code)
  if (problem === REQUIRES_TLS) return `Change the URL in ${source}.`
  return `Run cairn cluster status. If the member was removed, correct ${source}.`
}

/** Asks the host's resolvers for `_members.ZONE`, in each zone that the host is likely to use. */
async function findMembers(name: string | undefined, zone: string): Promise<readonly string[]> {
  const host = await readHostConfig(zone.replace(/\.$/, ''))
  const labels = name?.split('.') ?? []
  const parents = labels.slice(1).map((_, index) => labels.slice(index + 1).join('.'))
  const zones = new Set([...parents, zone.replace(/\.$/, ''), ...host.search])
  const answers = await Promise.all(
    [...zones].flatMap((candidate) =>
      host.zoneResolvers.map(async (resolver) => {
        const name = `_members.${candidate}`
        const [ports, ...addresses] = await Promise.all(
          (['SRV', 'A', 'AAAA'] as const).map((type) => resolve(resolver, { name, type })),
        )
        // A server that also listens on loopback may list that address, which is not this host's.
        const isRemote = !isLoopbackOnly([resolver.host])
        const hosts = addresses.flat().map((address) => {
          return isRemote && isLoopbackOnly([address]) ? resolver.host : address
        })
        return [...new Set(ports)].flatMap((port) =>
          [...new Set(hosts)].map((address) => `http://${formatAddress(address, port)}`),
        )
      }),
    ),
  )
  const valid = answers.map((urls) => urls.filter((url) => URL.canParse(url)))
  return (valid.find((urls) => urls.length > 0) ?? []).toSorted().slice(0, MEMBERS_MAX)
}

/** Tries TCP first, so that the server is found and the diagnosis is right if UDP is blocked. */
async function resolve(resolver: DnsAddress, query: DnsQuery): Promise<readonly string[]> {
  const tcp = await queryDns(resolver, query, 'tcp')
  const isFinal = tcp.rcode !== undefined
  return (isFinal ? tcp : await queryDns(resolver, query)).records.map(({ data }) => data)
}
