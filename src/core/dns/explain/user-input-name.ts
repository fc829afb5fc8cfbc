import { parseIpBytes } from '../../../kernel/ip.ts'
import { reverseName } from '../compile/reverse-name.ts'
import { displayName } from '../display-name.ts'
import { formatName } from '../name.ts'
import { parseGroupName, parseServiceName, PUBLIC_NAMESPACE } from '../../registry/ids.ts'
import { canonicalHost } from '../../../kernel/address.ts'

/** The DNS queries that a user's free-form input could mean. */
export interface ParsedNameInput {
  /** Candidate names, most likely first. */
  readonly names: readonly string[]
  /**
   * Set to `PTR` if the input is an IP address. It then replaces the record type that the user
   * requested.
   */
  readonly type?: 'PTR'
}

/**
 * Converts user input to candidate DNS names. Accepts a URL (`http://orders:8080/health`), an
 * address (`10.0.0.7:8080`), a Nacos name (`shop@@orders`) or a bare service name. `zone` is the
 * registry's zone, with a trailing dot.
 */
export function parseNameInput(text: string, zone: string): ParsedNameInput {
  const host = extractHost(text.trim())
  const address = parseIpBytes(canonicalHost(host))
  if (address !== undefined) return { names: [formatName(reverseName(address))], type: 'PTR' }
  const [, group = '', service = ''] = /^([^@]+)@@([^@]+)$/.exec(host) ?? []
  if (service !== '') return { names: [`${nameOf(group, service)}.${zone}`] }
  const isQualified = host.endsWith('.') || `${host}.`.toLowerCase().endsWith(`.${zone}`)
  if (isQualified || host === '') return { names: [host] }
  const inZone = `${host}.${zone}`
  return { names: host.includes('.') ? [host, inZone] : [inZone] }
}

function nameOf(group: string, name: string): string {
  return displayName({
    namespace: PUBLIC_NAMESPACE,
    group: parseGroupName(group),
    name: parseServiceName(name),
  })
}

/**
 * Strips the scheme, user, port and path from a URL. Leaves other colons alone, because service
 * names may contain them.
 */
function extractHost(text: string): string {
  const [, authority = text] = /^[a-z][a-z\d+.-]*:\/\/(?:[^/?#@]*@)?([^/?#]*)/i.exec(text) ?? []
  const [, bracketed] = /^\[([^\]]+)\](?::\d{1,5})?$/.exec(authority) ?? []
  if (bracketed !== undefined) return bracketed
  const [, host = authority] = /^([^:/]+)(?::\d{1,5})?(?:\/.*)?$/.exec(authority) ?? []
  return host
}
