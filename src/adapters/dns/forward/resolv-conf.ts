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

/** With systemd-resolved, the first file names only its stub, and the second the real servers. */
const HOST_FILES: readonly string[] = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf']

/** Returns the name servers that this host uses. */
export function readHostNameServers(): readonly UpstreamAddress[] {
  return HOST_FILES.flatMap((path) => readResolvConf(path)?.servers ?? [])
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
