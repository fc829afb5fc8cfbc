import { me } from '../api/me.ts'
import { digArguments } from './shell-words.ts'

/** Matches the default port, which the `cairn` command uses without `--server`. */
const DEFAULT_PORT = /:8848$/

/**
 * Returns a CLI command to display, with `--server` appended unless this server uses the default
 * port.
 */
export function cliCommand(text: string): string {
  const server = me.value?.server ?? ''
  return server === '' || DEFAULT_PORT.test(server) ? text : `${text} --server http://${server}`
}

/** Returns a `dig` command that queries this server for a name. */
export function digCommand(name: string, type?: string): string {
  const { address = '127.0.0.1', port = 53 } = me.value?.dns ?? {}
  // The host of a container may reach only its published ports.
  const isPublished = ['localhost', '127.0.0.1'].includes(location.hostname) && address !== '::1'
  const host = isPublished ? '127.0.0.1' : address
  return `dig @${host}${port === 53 ? '' : ` -p ${port}`} ${digArguments(name, type)}`
}
