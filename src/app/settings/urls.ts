import { domainToASCII } from 'node:url'
import { formatAddress, splitHostAndPort } from '../../kernel/address.ts'
import { isIPv4, parseIpBytes } from '../../kernel/ip.ts'

const DEFAULT_PORT = 8848
const SERVERS_MAX = 16
const SCHEME = /^https?:\/\//i

/**
 * Parses the address of a Cairn or Nacos server into an HTTP or HTTPS URL. An address without a
 * scheme uses HTTP, on port 8848 by default. Returns undefined for invalid input.
 */
export function parseServerUrl(text: string): string | undefined {
  if (SCHEME.test(text)) {
    return URL.canParse(text) ? text.replace(SCHEME, (scheme) => scheme.toLowerCase()) : undefined
  }
  const [, userInfo = '', authority = '', path = ''] = /^([^/]*@)?([^/@]*)(\/.*)?$/.exec(text) ?? []
  const { host, port = DEFAULT_PORT } = splitHostAndPort(authority) ?? {}
  // The URL parser would read `8848` or `10.1` as an IPv4 address.
  if (host === undefined || /[?#\\]/.test(host) || (/^[\d.]+$/.test(host) && !isIPv4(host))) {
    return undefined
  }
  const url = `http://${userInfo}${formatAddress(host, port)}${path}`
  return URL.canParse(url) ? url : undefined
}

/**
 * Parses the value of `--server`: addresses that are separated by commas. Returns an error message
 * for invalid input.
 */
export function parseServerList(text: string): readonly string[] | string {
  const entries = text.split(',').map((entry) => entry.trim())
  const advice = 'must be a URL such as http://10.0.0.1:8848'
  const urls = new Set<string>()
  for (const entry of entries.filter(Boolean)) {
    const url = parseServerUrl(entry)
    if (url === undefined) return `${advice}, not ${entry}`
    urls.add(url)
  }
  if (urls.size === 0) return `${advice}, not ${text}`
  if (urls.size > SERVERS_MAX) return `must list at most ${SERVERS_MAX} servers`
  // A forgotten scheme would send the key in plain text as soon as a member fails.
  const schemes = new Set([...urls].map((url) => new URL(url).protocol))
  return schemes.size > 1 ? 'must have https:// in all of its URLs or in none' : [...urls]
}

/**
 * Parses an entry of `http.hosts` into the form that a Host header is compared with: a lowercase
 * ASCII name, `*.NAME` or `*`. A scheme, port, path and trailing dot are removed. Returns undefined
 * for an entry that could never match.
 */
export function parseHostPattern(text: string): string | undefined {
  const [authority = ''] = text.replace(SCHEME, '').split('/', 1)
  const host = splitHostAndPort(authority)?.host.replace(/\.$/, '')
  if (host === undefined || host === '*' || parseIpBytes(host) !== undefined) return host
  const wildcard = /^\*?\./.exec(host)?.[0] ?? ''
  const written = host.slice(wildcard.length)
  const name = /^[\w.-]+$/.test(written) ? written.toLowerCase() : domainToASCII(written)
  if (name.length > 253 || !/^[\w-]+(?:\.[\w-]+)*$/.test(name)) return undefined
  return wildcard === '' ? name : `*.${name}`
}
