import { splitHostAndPort, type HostAndPort } from '../../../kernel/address.ts'
import type { Env } from '../../settings/read.ts'
import type { Format, FlagValues } from '../flags.ts'
import type { CommandUsage } from '../command-types.ts'
import { OUTPUT_FLAG, defineCommand, parseArguments, valueFlag } from '../define-command.ts'

type DoctorFlag = 'dns-server' | 'outside' | 'username'

export const DOCTOR_USAGE: CommandUsage<string, DoctorFlag> = defineCommand({
  name: 'doctor',
  synopsis: '[NAME]',
  summary: 'find out why a name does not resolve or a client cannot connect',
  flags: {
    'dns-server': valueFlag(
      'HOST[:PORT]',
      "the server's DNS address, if a proxy or port mapping changes it",
    ),
    outside: valueFlag('NAME', 'an outside name that must resolve (default: example.com), or off'),
    username: valueFlag('NAME', 'also log in as this Nacos user; set NACOS_PASSWORD too'),
    ...OUTPUT_FLAG,
  },
  notes: `  Checks the ports, credentials, certificate, clock and members, and then DNS:
  directly, through each of this host's resolvers, and as programs look names
  up. NAME is the name that your programs use, such as orders.nacos. Exits with
  code 1 if a check fails. Without --server, it checks the local server, the
  servers in /etc/cairn/register.env, or the members that the resolvers name.
`,
})

/** The parsed arguments of `cairn doctor`. */
export interface DoctorArgs {
  /** The name to check, in lower case and without a trailing dot. */
  readonly name: string | undefined
  readonly dnsServer: HostAndPort | undefined
  /** The outside name that the user chose, or `off`. */
  readonly outside: string | undefined
  readonly login: { readonly username: string; readonly password: string } | undefined
  readonly output: Format
}

const DNS_NAME = /^(?=.{1,253}$)[\w-]{1,63}(?:\.[\w-]{1,63})*$/

/** Parses the arguments of `cairn doctor`. Returns an error message if they are invalid. */
export function parseDoctorCommand(
  positionals: readonly string[],
  flags: FlagValues<DoctorFlag>,
  env: Env,
): DoctorArgs | string {
  const args = parseArguments(DOCTOR_USAGE, positionals, flags)
  if (typeof args === 'string') return args
  const [name, outside] = [positionals[0], flags.get('outside')].map((text) => {
    return text?.toLowerCase().replace(/\.$/, '')
  })
  const invalid = [name, outside].find((text) => text !== undefined && !DNS_NAME.test(text))
  if (invalid !== undefined) {
    return `${JSON.stringify(invalid)} is not a DNS name; cairn service list shows the names`
  }
  const address = flags.get('dns-server')
  const dnsServer = address === undefined ? undefined : splitHostAndPort(address)
  if (address !== undefined && dnsServer === undefined) return '--dns-server must be HOST[:PORT]'
  const username = flags.get('username')
  const password = env['NACOS_PASSWORD']
  if (username !== undefined && !password) return '--username requires NACOS_PASSWORD'
  const login = username === undefined || !password ? undefined : { username, password }
  return { name, dnsServer, outside, login, output: args.output }
}
