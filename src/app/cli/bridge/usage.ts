import type { GrpcOptions } from '../../../adapters/bridge/remote-nacos.ts'
import { GRPC_FLAGS, parseGrpcFlags } from './grpc-flags.ts'
import type { CommandHelp } from '../local-command-help.ts'
import {
  FORMATS,
  formatIn,
  checkArguments,
  unknownVerbMessage,
  type Flags,
  type Format,
} from '../flags.ts'
import { hasInvalidUtf8 } from '../../settings/utf8-check.ts'
import type { Env } from '../../settings/read.ts'

export const BRIDGE_SUBCOMMANDS = ['status', 'check'] as const

export const BRIDGE_FLAGS: Flags = {
  username: undefined,
  password: undefined,
  ...GRPC_FLAGS,
  output: FORMATS,
}

export const BRIDGE_HELP: CommandHelp = {
  usage: 'bridge SUBCOMMAND ...',
  summary: 'inspect bridges to running Nacos servers: status, check',
  details: `  status        show each bridge's connection state, its imported and exported totals,
                and the clients that still subscribe to the remote registry
  check [URL]   test the connection to a Nacos server, without changing any data.
                Without URL, test the bridges in this host's settings file
                  --username NAME    Nacos user; set NACOS_PASSWORD or --password too
                  --grpc-port PORT   gRPC port, if not the HTTP port plus 1000
                  --grpc-tls on|off  whether gRPC uses TLS, if it differs from the URL

  -o, --output table|json|yaml

  To configure a bridge, add a section [bridge.NAME] with url = "http://HOST:8848".
`,
}

/** The parsed arguments of `cairn bridge`. */
export type BridgeArgs =
  | { readonly verb: 'status'; readonly output: Format }
  | {
      readonly verb: 'check'
      /** The URL of the Nacos server to check. If undefined, the configured bridges are checked. */
      readonly url: string | undefined
      readonly username: string
      readonly password: string
      readonly grpc: GrpcOptions
      readonly output: Format
    }

/** Parses the arguments of `cairn bridge`. Returns an error message if they are invalid. */
export function parseBridgeCommand(
  [name = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
  env: Env,
): BridgeArgs | string {
  const verb = BRIDGE_SUBCOMMANDS.find((candidate) => candidate === name)
  if (verb === undefined) return unknownVerbMessage('bridge', name, BRIDGE_SUBCOMMANDS)
  const synopsis = verb === 'status' ? '' : '[URL]'
  const error = checkArguments(`bridge ${verb}`, synopsis, positionals, BRIDGE_FLAGS, flags)
  if (error !== undefined) return error
  if (verb === 'status') return { verb, output: formatIn(flags) }
  // The environment variable is offered because other users of the host can read command-line
  // flags.
  const password = flags.get('password') ?? env['NACOS_PASSWORD'] ?? ''
  if (hasInvalidUtf8(password)) return 'NACOS_PASSWORD is not valid UTF-8'
  const grpc = parseGrpcFlags(flags)
  if (typeof grpc === 'string') return grpc
  return {
    verb,
    url: positionals[0],
    username: flags.get('username') ?? '',
    password,
    grpc,
    output: formatIn(flags),
  }
}
