import { BlockList } from 'node:net'

/** The networks in which trusted proxies run. */
export class ProxyNetworks {
  readonly #list: BlockList | undefined

  /** `networks` holds valid IP addresses and CIDR networks. */
  constructor(networks: readonly string[]) {
    if (networks.length === 0) return
    this.#list = new BlockList()
    for (const network of networks) {
      const [address = '', bits] = network.split('/')
      if (bits === undefined) this.#list.addAddress(address, familyOf(address))
      else this.#list.addSubnet(address, Number(bits), familyOf(address))
    }
  }

  has(address: string): boolean {
    return this.#list?.check(address, familyOf(address)) === true
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4'
}
