/** Reads which name servers the host's C library uses. */
import { readFile, stat } from 'node:fs/promises'
import { isIP } from 'node:net'
import { parseHosts, splitLines } from '../../../adapters/resolver/host-files.ts'
import type { DnsAddress } from './dns-query.ts'

/** glibc and musl ignore any further name servers. */
const RESOLVERS_MAX = 3
/** The default and the largest `options timeout` of glibc, in seconds (resolv.conf(5)). */
const TIMEOUT = { default: 5, max: 30 } as const

export interface HostConfig {
  /** The file that names the resolvers for the zone. */
  readonly file: string
  readonly zoneResolvers: readonly DnsAddress[]
  /** The resolvers for all other names. They differ from `zoneResolvers` only on macOS. */
  readonly resolvers: readonly DnsAddress[]
  /** True if lookups start at a different resolver each time. */
  readonly isRotating: boolean
  /** The seconds that a lookup waits for a resolver before it tries the next. */
  readonly timeoutSeconds: number
  /** The domains that are appended to a short name. */
  readonly search: readonly string[]
  /** False if only its owner and group can read /etc/resolv.conf. */
  readonly isReadableByAll: boolean
  /** The line of nsswitch.conf for host names, or '' if there is none. */
  readonly sources: string
  /** False if nsswitch.conf lists no source that sends DNS queries. */
  readonly usesDns: boolean
  readonly hosts: ReadonlyMap<string, readonly string[]>
}

export async function readHostConfig(zone: string): Promise<HostConfig> {
  const zoneFile = `/etc/resolver/${zone}`
  const [resolvConf, zoneConf, nsswitch, hosts] = await Promise.all([
    readText('/etc/resolv.conf'),
    process.platform === 'darwin' ? readText(zoneFile) : '',
    readText('/etc/nsswitch.conf'),
    readText('/etc/hosts'),
  ])
  const sources = splitLines(nsswitch).find(([database]) => database === 'hosts:')
  const lines = splitLines(resolvConf)
  const options = lines.filter(([keyword]) => keyword === 'options').flat()
  const timeout = options.findLast((option) => /^timeout:\d+$/.test(option))?.split(':')[1]
  const search = lines.findLast(([keyword]) => keyword === 'search' || keyword === 'domain') ?? []
  const file = await stat('/etc/resolv.conf').catch(() => undefined)
  return {
    timeoutSeconds: Math.max(1, Math.min(Number(timeout ?? TIMEOUT.default), TIMEOUT.max)),
    search: search.slice(1).map((domain) => domain.toLowerCase().replace(/\.$/, '')),
    isReadableByAll: file === undefined || (file.mode & 0o004) !== 0,
    sources: sources?.join(' ') ?? '',
    file: zoneConf === '' ? '/etc/resolv.conf' : zoneFile,
    zoneResolvers: parseResolvers(zoneConf || resolvConf),
    resolvers: parseResolvers(resolvConf),
    isRotating: options.includes('rotate'),
    usesDns: sources?.some((source) => source === 'dns' || source === 'resolve') ?? true,
    hosts: parseHosts(hosts),
  }
}

/** Without a `nameserver` line, the C library queries the local host. Only macOS reads `port`. */
function parseResolvers(text: string): readonly DnsAddress[] {
  const valuesOf = (keyword: string): readonly string[] =>
    splitLines(text).flatMap(([first, value = '']) => (first === keyword ? [value] : []))
  const port = (process.platform === 'darwin' && Number(valuesOf('port')[0])) || 53
  const hosts = valuesOf('nameserver').filter((host) => isIP(host) !== 0)
  return (hosts.length > 0 ? hosts : ['127.0.0.1']).slice(0, RESOLVERS_MAX).map((host) => {
    return { host, port }
  })
}

function readText(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '')
}
