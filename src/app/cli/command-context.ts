import { resolve } from 'node:path'
import { ServerList } from '../remote/server-list.ts'
import { hasOperatorKey, localServerFirst, withKey } from '../server/operator-key.ts'
import { localServerUrl } from './local-server-url.ts'
import type { Command } from './parse-command.ts'
import { InvalidSettingsError } from './exit-codes.ts'
import { jsonToYaml } from './format-output.ts'
import type { LocalSettings, CommandContext } from './command-types.ts'
import type { Env } from '../settings/read.ts'
import { formatSettingsErrors } from '../settings/show.ts'
import type { SettingsError } from '../settings/toml.ts'

type CommandInput = Omit<Extract<Command, { readonly kind: 'job' }>, 'kind' | 'job' | 'warnings'>

/**
 * Matches the message of a settings error outside the `http` and `server` sections. Such an error
 * cannot affect the address at which the CLI reaches the server.
 */
const UNRELATED_SECTION = /^(?!http\.|server\.)[a-z]+\./

/**
 * Creates the context passed to a CLI command: local settings, server URL and output functions.
 * Errors in the settings are reported only when the command uses the context. Accessing the
 * context's `local` property then throws. Accessing its `url` prints a warning, or throws if the
 * errors may affect the server's address.
 */
export function createCommandContext(
  { settings, rows, file, urls, mistakes, isYaml }: CommandInput,
  env: Env,
  io: Pick<CommandContext, 'write' | 'writeContent' | 'writeStderr' | 'waitForSignal' | 'ask'>,
): CommandContext {
  // Resolve now, because the command may change the working directory.
  const server = { ...settings.server, dataDir: resolve(settings.server.dataDir) }
  const dns = { ...settings.dns, zonesDir: resolve(settings.dns.zonesDir) }
  const local: LocalSettings = { settings: { ...settings, server, dns }, rows, file }
  const isAddressValid = mistakes.every(isUnrelatedToAddress)
  const [target = localServerUrl(settings)] = urls
  // Do not send the local server's key to a different server.
  const own = isAddressValid ? server : { ...server, listen: [] }
  const addKey = (url: string): string => withKey(url, { ...settings, server: own }, env)
  const servers =
    urls.length > 1 ? new ServerList(localServerFirst(urls, addKey), addKey) : undefined
  const [zone = ''] = settings.dns.zone
  const hasSettings = file !== undefined || mistakes.length > 0
  let isWarned = mistakes.every(({ isInSecretFile }) => isInSecretFile === true)
  return {
    ...io,
    write: isYaml ? (json) => io.write(jsonToYaml(json)) : io.write,
    zone,
    servers,
    isServerKnown: urls.length > 0 || hasSettings || hasOperatorKey(server.dataDir),
    get local() {
      if (mistakes.length > 0) throw new InvalidSettingsError(formatSettingsErrors(mistakes))
      return local
    },
    get url() {
      if (urls.length === 0 && !isAddressValid) {
        const advice =
          'cairn: cannot determine the server address because of these errors; use --server URL\n'
        throw new InvalidSettingsError(formatSettingsErrors(mistakes) + advice)
      }
      if (!isWarned)
        io.writeStderr(
          `${formatSettingsErrors(mistakes)}cairn: connecting to ${target} despite these errors\n`,
        )
      isWarned = true
      return servers?.url ?? addKey(target)
    },
  }
}

function isUnrelatedToAddress({ what, isInSecretFile }: SettingsError): boolean {
  return isInSecretFile === true || UNRELATED_SECTION.test(what)
}
