const UNDERSCORE = 0x5f

const WHY = [0x5f, 0x77, 0x68, 0x79]
const ONE = [0x5f, 0x6f, 0x6e, 0x65]
const ALL = [0x5f, 0x61, 0x6c, 0x6c]
const TCP = [0x5f, 0x74, 0x63, 0x70]
const UDP = [0x5f, 0x75, 0x64, 0x70]
/**
 * The `_grpclb` label. gRPC clients query `_grpclb._tcp` for every name and treat the results as
 * load balancers.
 */
const GRPCLB = [0x5f, 0x67, 0x72, 0x70, 0x63, 0x6c, 0x62]
/** The `_c-` prefix of a cluster selector. */
const CLUSTER = [0x5f, 0x63, 0x2d]

/** Returns true if the first label of a lower-case wire name is `_why`. */
export function startsWithWhy(key: Uint8Array): boolean {
  return isLabel(key, 0, WHY)
}

/**
 * Parses the selectors of a query, which are optional labels before a service name. A protocol or
 * port such as `_http._tcp` comes first. `_one` or `_all` (number of addresses) and `_c-NAME`
 * (cluster) follow in any order. A leading `_why` requests an explanation instead of records.
 * Offsets refer to the lower-case query name. Reused between queries.
 */
export class Selectors {
  /** Requested number of addresses: 0 for the service's default, 1 for `_one`, −1 for `_all`. */
  answers = 0
  /**
   * Offset in the query name of the cluster name after `_c-`. Valid if `clusterLength` is not 0.
   */
  clusterAt = 0
  clusterLength = 0
  /**
   * Offset in the query name of the protocol or port, such as `http` in `_http._tcp`. Valid if
   * `tokenLength` is not 0.
   */
  tokenAt = 0
  tokenLength = 0
  /** The port requested by a prefix such as `_8080._tcp`, or −1 if there is none. */
  port = -1
  /** True for `_grpclb._tcp`, which matches only instances that declare the protocol `grpclb`. */
  wantsBalancers = false
  /** True if the name starts with `_why`, which requests an explanation instead of records. */
  isWhy = false
  /** True if the name is the target of an ALIAS, which returns only addresses. */
  isForAlias = false

  reset(): void {
    this.isWhy = false
    this.isForAlias = false
    this.answers = 0
    this.clusterLength = 0
    this.tokenLength = 0
    this.port = -1
    this.wantsBalancers = false
  }

  /** Returns the number of leading labels that start with `_`. */
  countLabels(key: Uint8Array, labelAt: Uint8Array, labelCount: number): number {
    let count = 0
    while (count < labelCount && key[(labelAt[count] ?? 0) + 1] === UNDERSCORE) count++
    return count
  }

  /**
   * Parses the first `count` labels as selectors. Returns `good` if they are valid, `bad` if not,
   * and `part` for an incomplete selector such as `_tcp.service`, which exists but has no records.
   */
  parse(key: Uint8Array, labelAt: Uint8Array, count: number): 'good' | 'part' | 'bad' {
    this.isWhy = isLabel(key, labelAt[0] ?? 0, WHY)
    const first = this.isWhy ? 1 : 0
    const isPartial = first < count && isProto(key, labelAt[first] ?? 0)
    let i = isPartial ? first + 1 : first
    if (!isPartial && first + 1 < count && isProto(key, labelAt[first + 1] ?? 0)) {
      if (key[labelAt[first] ?? 0] === 1) return 'bad'
      this.#parseToken(key, labelAt[first] ?? 0)
      i = first + 2
    }
    for (; i < count; i++) if (!this.#parseLabel(key, labelAt[i] ?? 0)) return 'bad'
    return isPartial ? 'part' : 'good'
  }

  #parseToken(key: Uint8Array, at: number): void {
    this.tokenAt = at + 2
    this.tokenLength = (key[at] ?? 0) - 1
    this.wantsBalancers = isLabel(key, at, GRPCLB)
    // A token with a leading zero, such as `_080`, is not a port.
    if (this.tokenLength > 1 && key[this.tokenAt] === 0x30) return
    let port = 0
    for (let i = 0; i < this.tokenLength; i++) {
      const digit = (key[this.tokenAt + i] ?? 0) - 0x30
      if (digit < 0 || digit > 9 || this.tokenLength > 5) return
      port = port * 10 + digit
    }
    this.port = port
  }

  #parseLabel(key: Uint8Array, at: number): boolean {
    const length = key[at] ?? 0
    const isOne = isLabel(key, at, ONE)
    if (isOne || isLabel(key, at, ALL)) {
      if (this.answers !== 0) return false
      this.answers = isOne ? 1 : -1
      return true
    }
    if (length <= CLUSTER.length || this.clusterLength > 0 || !startsWith(key, at, CLUSTER)) {
      return false
    }
    this.clusterAt = at + 1 + CLUSTER.length
    this.clusterLength = length - CLUSTER.length
    return true
  }
}

function isProto(key: Uint8Array, at: number): boolean {
  return isLabel(key, at, TCP) || isLabel(key, at, UDP)
}

function isLabel(key: Uint8Array, at: number, octets: readonly number[]): boolean {
  return key[at] === octets.length && startsWith(key, at, octets)
}

function startsWith(key: Uint8Array, at: number, octets: readonly number[]): boolean {
  for (let i = 0; i < octets.length; i++) if (key[at + 1 + i] !== octets[i]) return false
  return true
}
