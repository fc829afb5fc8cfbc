import { isIP } from 'node:net'

/** Maximum number of search domains, each of which costs two queries per lookup. */
const SEARCH_DOMAINS_MAX = 8
/** glibc's upper bound for `ndots`. */
const NDOTS_MAX = 15

/** The settings of resolv.conf(5) that expand a relative name. */
export interface SearchRules {
  readonly domains: readonly string[]
  /** A name with at least this many dots is tried unchanged first. */
  readonly ndots: number
}

/** Parses hosts(5) into a map from lower-case name to addresses, in file order. */
export function parseHosts(text: string): ReadonlyMap<string, readonly string[]> {
  const hosts = new Map<string, string[]>()
  for (const [address = '', ...names] of splitLines(text.toLowerCase())) {
    if (isIP(address) === 0) continue
    for (const name of names) {
      const addresses = hosts.get(name)
      if (addresses === undefined) hosts.set(name, [address])
      else addresses.push(address)
    }
  }
  return hosts
}

/** Parses the search list of resolv.conf(5). The default is the domain of the local host name. */
export function parseSearchRules(text: string, localHostName: string): SearchRules {
  let domains = [localHostName.split('.').slice(1).join('.')]
  let ndots = 1
  for (const [keyword, ...values] of splitLines(text)) {
    if (keyword === 'search' || keyword === 'domain') domains = values
    if (keyword !== 'options') continue
    const option = values.findLast((value) => /^ndots:\d+$/.test(value))
    if (option !== undefined) ndots = Math.min(Number(option.slice('ndots:'.length)), NDOTS_MAX)
  }
  const relative = domains.map((domain) => domain.replace(/\.$/, '')).filter(Boolean)
  return { domains: relative.slice(0, SEARCH_DOMAINS_MAX), ndots }
}

/** Returns the names to query for a host name, in glibc's order. */
export function expandName(name: string, { domains, ndots }: SearchRules): readonly string[] {
  if (name.endsWith('.')) return [name]
  const expanded = domains.map((domain) => `${name}.${domain}`)
  return name.split('.').length > ndots ? [name, ...expanded] : [...expanded, name]
}

/** Splits a configuration file into the words of each line, without comments. */
export function splitLines(text: string): readonly (readonly string[])[] {
  return text.split('\n').map((line) => line.split(/[#;]/, 1)[0]?.match(/\S+/g) ?? [])
}
