import type { GrpcOptions } from '../../../adapters/bridge/grpc-options.ts'
import { GRPC_FLAGS, parseGrpcFlags, type GrpcFlag } from '../bridge/grpc-flags.ts'
import { SQL_DUMP_ADVICE } from '../../../core/config/sql-dump.ts'
import { hasInvalidUtf8 } from '../../settings/utf8-check.ts'
import type { Env } from '../../settings/read.ts'
import { toTenantId } from '../../remote/nacos-forms.ts'
import { parseServerUrl } from '../../settings/urls.ts'
import type { CommandUsage } from '../command-types.ts'
import { isOn, type FlagValues } from '../flags.ts'
import {
  OUTPUT_FLAG,
  defineCommand,
  parseArguments,
  switchFlag,
  valueFlag,
} from '../define-command.ts'

type ImportFlag =
  | GrpcFlag
  | 'url'
  | 'zip'
  | 'username'
  | 'password'
  | 'namespace'
  | 'users'
  | 'force'
  | 'skip-invalid'

export const IMPORT_USAGE: CommandUsage<'nacos', ImportFlag> = defineCommand({
  name: 'import',
  summary: 'import data from Nacos into the running server',
  subcommands: {
    nacos: {
      synopsis: '',
      summary: 'import namespaces, configs, services and persistent instances',
    },
  },
  flags: {
    url: valueFlag('URL', 'the Nacos server; run it again to import later changes'),
    zip: valueFlag('FILE', 'import a config archive that Nacos exported'),
    username: valueFlag('NAME', 'Nacos user'),
    password: valueFlag('PASSWORD', 'default: NACOS_PASSWORD'),
    users: switchFlag(
      'also import users, passwords, roles and permissions; requires a Nacos administrator',
    ),
    namespace: valueFlag('A,B', 'import only these namespaces; with --zip, the target namespace'),
    force: switchFlag('also overwrite what has been changed in Cairn'),
    'skip-invalid': switchFlag('import the other entries if some are invalid'),
    ...GRPC_FLAGS,
    ...OUTPUT_FLAG,
  },
  notes: [
    {
      verbs: ['nacos'],
      text: `  gRPC is used for cipher- configs.
`,
    },
  ],
})

/** The parsed arguments of `cairn import nacos`. */
export interface ImportArgs {
  readonly from: NacosServer | Archive
  readonly isJson: boolean
  /** True to overwrite what has been changed in Cairn. */
  readonly isForced: boolean
  /** True to import the other entries if some are invalid. */
  readonly skipsInvalid: boolean
}

interface NacosServer {
  readonly kind: 'server'
  readonly url: string
  /** The Nacos user name. Empty means that no login is performed. */
  readonly username: string
  readonly password: string
  /** The namespaces to import. Undefined means all. */
  readonly namespaces: readonly string[] | undefined
  /** True if users, roles and permissions are imported too. */
  readonly includesUsers: boolean
  readonly grpc: GrpcOptions
}

export interface Archive {
  readonly kind: 'archive'
  readonly file: string
  /** The namespace to import into. An archive does not record its source namespace. */
  readonly namespace: string
}

const USAGE = 'usage: cairn import nacos --url http://HOST:8848, or --zip FILE'

/** Parses the arguments of `cairn import`. Returns an error message if they are invalid. */
export function parseImportCommand(
  positionals: readonly string[],
  flags: FlagValues<ImportFlag>,
  env: Env,
): ImportArgs | string {
  const [url = '', file = ''] = [flags.get('url'), flags.get('zip')]
  if (positionals.join(' ') !== 'nacos' || (url === '') === (file === '')) return USAGE
  const args = parseArguments(IMPORT_USAGE, positionals, flags)
  if (typeof args === 'string') return args
  const isJson = args.output === 'json'
  const isForced = isOn(flags, 'force')
  const skipsInvalid = isOn(flags, 'skip-invalid')
  const namespace = flags.get('namespace')
  if (/^(?:jdbc:|mysql:)|\.sql(?:\.gz)?$/i.test(url)) return `--url: ${SQL_DUMP_ADVICE}`
  if (url === '') {
    return {
      isJson,
      isForced,
      skipsInvalid,
      from: { kind: 'archive', file, namespace: toTenantId(namespace ?? '') },
    }
  }
  const serverUrl = parseServerUrl(url)
  if (serverUrl === undefined) return `--url is not a URL: ${url}`
  const username = flags.get('username') ?? ''
  // The environment variable is offered because other users of the host can read command-line
  // flags.
  const password = flags.get('password') ?? env['NACOS_PASSWORD'] ?? ''
  if (hasInvalidUtf8(password)) return 'NACOS_PASSWORD is not valid UTF-8'
  const grpc = parseGrpcFlags(flags)
  if (typeof grpc === 'string') return grpc
  const namespaces = namespace?.split(',').map(toTenantId)
  const hasUsers = isOn(flags, 'users')
  return {
    isJson,
    isForced,
    skipsInvalid,
    from: {
      kind: 'server',
      url: serverUrl,
      username,
      password,
      namespaces,
      includesUsers: hasUsers,
      grpc,
    },
  }
}
