import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isLoopback } from '../../kernel/address.ts'
import { formatIpBytes, parseIpBytes } from '../../kernel/ip.ts'
import { ProxyNetworks } from './proxy-networks.ts'

/** The headers that may identify the client, in order of precedence. */
const CLIENT_HEADERS: readonly string[] = ['x-forwarded-for', 'forwarded', 'x-real-ip']
/** Maximum number of proxies between the client and this server. */
const HOPS_MAX = 16

type RequestOrigin = Pick<IncomingMessage, 'socket' | 'headers'>

/** The settings `http.proxies` and `http.client_header`. */
export interface ProxySettings {
  readonly networks: readonly string[]
  readonly clientHeader: string
}

/** Identifies the client of a request, using the headers that trusted reverse proxies add. */
export class ReverseProxies {
  readonly #networks: ProxyNetworks
  /** The headers by which a listed proxy may name its client. */
  readonly #headers: readonly string[]
  /** These, and the headers by which other proxies usually do. */
  readonly #allHeaders: readonly string[]

  /** If `clientHeader` is empty, the first of `CLIENT_HEADERS` that a request has is used. */
  constructor(networks: readonly string[], clientHeader: string) {
    this.#networks = new ProxyNetworks(networks)
    this.#headers = clientHeader === '' ? CLIENT_HEADERS : [clientHeader.toLowerCase()]
    this.#allHeaders = [...new Set([...this.#headers, ...CLIENT_HEADERS])]
  }

  /**
   * Returns the client's IP address. Each proxy appends its peer, so the list is read from the
   * right, up to the first address that is not a trusted proxy. The client may have forged the
   * rest. If a proxy reports no address, as with `unknown`, that proxy counts as the client.
   */
  clientAddress({ socket, headers }: RequestOrigin): string {
    let address = unmapIPv4(socket.remoteAddress ?? '')
    if (!this.#networks.has(address)) return address
    for (const hop of this.#hops(headers).slice(-HOPS_MAX).toReversed()) {
      const reported = parseHop(hop)
      if (reported === undefined) break
      address = reported
      if (!this.#networks.has(address)) break
    }
    return address
  }

  /**
   * Like `clientAddress`, but returns undefined if the search ends at a proxy. That proxy has not
   * named its client, who may be anybody.
   */
  knownClientAddress(request: RequestOrigin): string | undefined {
    const address = this.clientAddress(request)
    return this.#networks.has(address) ? undefined : address
  }

  /**
   * Returns true if anything says that a request comes from the network: an address other than
   * loopback in a PROXY header or a forwarding header, even if the proxy is not listed. A client
   * can add entries, but cannot remove the one that its proxy appends.
   */
  isForOtherHost({ socket, headers }: RequestOrigin): boolean {
    if (!isLoopback(unmapIPv4(socket.remoteAddress ?? ''))) return true
    for (const name of this.#allHeaders) {
      if (headers[name] === undefined) continue
      const hops = listHops(headers, name)
      if (hops.some((hop) => !isLoopback(parseHop(hop) ?? ''))) return true
    }
    return false
  }

  /** Returns true if the client uses TLS, either to this server or to the first proxy. */
  isSecure({ socket, headers }: RequestOrigin): boolean {
    if (this.#networks.has(socket.remoteAddress ?? '')) {
      const [element = ''] = splitList(headers.forwarded)
      const [scheme = parameterOf(element, 'proto')] = splitList(headers['x-forwarded-proto'])
      if (scheme !== '') return scheme.toLowerCase() === 'https'
    }
    return 'encrypted' in socket && socket.encrypted === true
  }

  #hops(headers: IncomingHttpHeaders): readonly string[] {
    const name = this.#headers.find((candidate) => headers[candidate] !== undefined)
    return name === undefined ? [] : listHops(headers, name)
  }
}

function listHops(headers: IncomingHttpHeaders, name: string): readonly string[] {
  const hops = splitList(headers[name])
  return name === 'forwarded' ? hops.map((element) => parameterOf(element, 'for')) : hops
}

function unmapIPv4(address: string): string {
  return address.startsWith('::ffff:') ? address.slice(7) : address
}

/**
 * Splits a header at every comma, even inside quotes. Otherwise a client could leave a quote open
 * to hide the element that a proxy appends.
 */
function splitList(header: string | readonly string[] | undefined): readonly string[] {
  return String(header ?? '')
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

/**
 * Returns a parameter of a `Forwarded` element (RFC 7239 §4). Returns '' if the parameter is absent
 * or repeated, as when a client injects it through the `host` parameter.
 */
function parameterOf(element: string, name: string): string {
  const [pair = '', ...repeated] = element
    .split(';')
    .map((text) => text.trim())
    .filter((text) => text.toLowerCase().startsWith(`${name}=`))
  return repeated.length > 0 ? '' : pair.slice(name.length + 1).replaceAll('"', '')
}

/**
 * Parses an address that may have a port, brackets or an IPv6 zone. Returns undefined if the text
 * contains no IP address.
 */
function parseHop(hop: string): string | undefined {
  const host = (/^\[([^\]]*)\](?::[\w.-]+)?$/.exec(hop)?.[1] ?? hop).replace(/%[\w.-]+$/, '')
  const bytes = parseIpBytes(host) ?? parseIpBytes(host.replace(/:(?:\d{1,5}|_[\w.-]+)$/, ''))
  return bytes && formatIpBytes(bytes)
}
