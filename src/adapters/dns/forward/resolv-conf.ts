import { readFileSync } from 'node:fs'
import {
  hasRotateOption,
  parseResolvConf,
  type UpstreamAddress,
} from '../../../core/dns/forward/upstream-address.ts'

export interface ResolvConf {
  readonly servers: readonly UpstreamAddress[]
  readonly rotates: boolean
}

/** Reads a resolv.conf file. Returns undefined if it is unreadable or names no server. */
export function readResolvConf(path: string): ResolvConf | undefined {
  try {
    const text = readFileSync(path, 'utf8')
    const servers = parseResolvConf(text)
    return servers.length === 0 ? undefined : { servers, rotates: hasRotateOption(text) }
  } catch {
    return undefined
  }
}
