/** Reads which name servers the host's C library uses. */
import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { parseHosts, splitLines } from '../../../adapters/resolver/host-files.ts'
import type { DnsAddress } from './dns-query.ts'

/** glibc and musl ignore any further name servers. */
const RESOLVERS_MAX = 3

export interface HostConfig {
  /** The file that names the resolvers for the zone. */
  readonly file: string
  readonly zoneResolvers: readonly DnsAddress[]
  /** The resolvers for all other names. They differ from `zoneResolvers` only on macOS. */
  readonly resolvers: readonly DnsAddress[]
  /** True if lookups start at a different resolver each time. */
  readonly isRotating: boolean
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
  return {
    file: zoneConf === '' ? '/etc/resolv.conf' : zoneFile,
    zoneResolvers: parseResolvers(zoneConf || resolvConf),
    resolvers: parseResolvers(resolvConf),
    isRotating: /^options\b.*\brotate\b/m.test(resolvConf),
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
