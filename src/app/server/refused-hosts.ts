import type { Log } from '../../adapters/telemetry/log.ts'

const HOSTS_MAX = 20
/** The longest host name with a port. */
const HOST_LENGTH_MAX = 260

/** Returns a function that logs each refused Host header once. Some clients hide the error. */
export function createRefusedHostLogger(
  log: Pick<Log, 'event'>,
): (header: string, client: string) => void {
  const logged = new Set<string>()
  return (header, client) => {
    const host = header.slice(0, HOST_LENGTH_MAX)
    if (logged.has(host) || logged.size >= HOSTS_MAX) return
    logged.add(host)
    const message = 'add the host name to http.hosts, or let the client use an IP address'
    log.event('warn', 'http_host_refused', { host, client, message })
  }
}
