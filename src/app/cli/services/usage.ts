import { CHECK_TYPE_NAMES } from '../../../core/registry/checkers/check-types.ts'
import { parseHost, parsePort } from '../../../core/registry/ids.ts'
import { splitAddress } from '../../../kernel/address.ts'
import { CairnError, errorMessage, invalid } from '../../../kernel/errors.ts'
import type { CommandUsage } from '../command-types.ts'
import type { NounArgs } from '../nouns.ts'
import { wrapText } from '../terminal.ts'
import { formatIn, FORMATS, BOOLEAN_VALUES, checkArguments, type Flags } from '../flags.ts'
import { validateServiceFlags } from './flag-validation.ts'
import { parsePolicy } from './policy-settings.ts'

export const SERVICE_VERBS = [
  'services',
  'why',
  'history',
  'checks',
  'register',
  'deregister',
  'drain',
  'override',
  'policy',
  'primary',
  'reinstate',
] as const
export type ServiceVerb = (typeof SERVICE_VERBS)[number]

export const CHECK_HELP: string = `  CHECK is TYPE[:PATH][,OPTION=VALUE...] or a JSON object:
    tcp   https:/healthz,interval=5s   postgres,user=monitor,password_file=FILE
  ${wrapText(`TYPE is one of ${CHECK_TYPE_NAMES}.`, 78).join('\n  ')}
`

type Help = Omit<CommandUsage, 'flags'>

/** Declares a former spelling, whose help is that of the current one. */
function former(usage: string): Help {
  return { usage, summary: '', details: '', isFormer: true }
}

export const SERVICE_HELP: Readonly<Record<ServiceVerb, Help>> = {
  services: former('services [PATTERN]'),
  checks: former('checks SERVICE'),
  deregister: former('deregister SERVICE ADDRESS:PORT'),
  drain: former('drain SERVICE ADDRESS:PORT'),
  override: former('override SERVICE ADDRESS:PORT'),
  policy: former('policy SERVICE [KEY=VALUE...]'),
  why: {
    usage: 'why NAME',
    summary: 'explain the DNS response for a name',
    details: `  NAME is a service name or a DNS name, such as orders.shop.prod.nacos.
  A URL, HOST:PORT or IP address is also accepted.

  --namespace ID, --group NAME   look up NAME as a service in this namespace and group
  --type A|AAAA|SRV|TXT|...      record type; default: SRV and A for a service, otherwise A
  --client ADDRESS               explain the response that this client would receive
  -o, --output table|json|yaml
`,
  },
  history: {
    usage: 'history [SERVICE]',
    summary: 'show past changes and past DNS responses',
    details: `  SERVICE is a service name or a DNS name. Without SERVICE, all changes in the
  namespace are shown, including config changes.

  --at TIME                      show the instances that DNS returned at TIME: 14:03
                                 (UTC), 20m (20 minutes ago) or 2026-12-24T14:03+01:00
  -f, --follow                   print new changes until interrupted, oldest first
  --limit NUMBER                 maximum number of changes; default: 50
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml
`,
  },
  register: {
    usage: 'register SERVICE ADDRESS:PORT',
    summary: 'register an instance for as long as the command runs',
    details: `  SERVICE is a service name or a DNS name. :PORT means this host's address on the
  route to the server. The command prints the resulting DNS name.

  --persistent                   like cairn instance add, but replace all values
                                 of an instance that exists
  --check CHECK                  set the health check of the service, or of --cluster;
                                 a new instance enters DNS when its first check passes
  --weight NUMBER, --cluster NAME, --metadata KEY=VALUE,...
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml

${CHECK_HELP}`,
  },
  primary: {
    usage: 'primary SERVICE [ADDRESS:PORT]',
    summary: 'show which database is the primary, or choose it in a contest',
    details: `  SERVICE is a service name or a DNS name. Without an address, shows each server's
  role, timeline and write position, and which server was primary first. With an
  address, makes that server the primary in DNS and supersedes the other claimants.
  The command changes nothing in the databases. To let a superseded server be the
  primary again, see cairn help reinstate.

  --force                        replace a primary that works or that an operator named
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml
`,
  },
  reinstate: {
    usage: 'reinstate SERVICE ADDRESS:PORT',
    summary: 'allow a superseded database to be the primary again',
    details: `  SERVICE is a service name or a DNS name. After a failover, DNS does not return the
  old primary as primary until a check has seen it as a replica. This command clears
  that mark. Use it only if the old primary has the latest data.

  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml
`,
  },
}

/** The commonly queried DNS record types that `--type` accepts. */
const TYPES = 'A AAAA SRV TXT PTR CNAME MX NS SOA CAA DS HTTPS SVCB NAPTR ANY'.split(' ')
const SCOPE: Flags = { namespace: undefined, group: undefined }
const INSTANCE: Flags = { ...SCOPE, cluster: undefined }
const OUTPUT: Flags = { output: FORMATS }

export const SERVICE_FLAGS: Readonly<Record<ServiceVerb, Flags>> = {
  services: { ...SCOPE, ...OUTPUT },
  why: { ...SCOPE, type: TYPES, client: undefined, ...OUTPUT },
  history: { ...SCOPE, at: undefined, limit: undefined, follow: BOOLEAN_VALUES, ...OUTPUT },
  checks: { ...SCOPE, ...OUTPUT },
  register: {
    ...INSTANCE,
    weight: undefined,
    metadata: undefined,
    persistent: BOOLEAN_VALUES,
    check: undefined,
    ...OUTPUT,
  },
  deregister: { ...INSTANCE, persistent: BOOLEAN_VALUES, ...OUTPUT },
  drain: { ...INSTANCE, undo: BOOLEAN_VALUES, wait: BOOLEAN_VALUES, owner: undefined, ...OUTPUT },
  override: {
    ...INSTANCE,
    weight: undefined,
    enabled: BOOLEAN_VALUES,
    metadata: undefined,
    for: undefined,
    address: BOOLEAN_VALUES,
    undo: BOOLEAN_VALUES,
    ...OUTPUT,
  },
  policy: { ...INSTANCE, ...OUTPUT },
  primary: { ...SCOPE, force: BOOLEAN_VALUES, ...OUTPUT },
  reinstate: { ...SCOPE, ...OUTPUT },
}

/** The instance fields that an operator can override. */
const OVERRIDE_FLAGS = ['weight', 'enabled', 'metadata'] as const

/** The parsed arguments of a command for services and instances. */
export interface ServiceArgs<Verb extends string = string> extends Omit<
  NounArgs<Verb>,
  'positionals'
> {
  /** A service name, pattern or DNS name. Empty if the argument was omitted. */
  readonly name: string
  /** `ip` is empty for `:PORT`. */
  readonly address: { readonly ip: string; readonly port: string } | undefined
  /** The `KEY=VALUE` arguments of `cairn service set`. */
  readonly policy: ReadonlyMap<string, string>
}

/** Parses the arguments of a service command. Returns an error message if they are invalid. */
export function parseServiceCommand(
  verb: ServiceVerb,
  positionals: readonly string[],
  flags: ReadonlyMap<string, string>,
): ServiceArgs<ServiceVerb> | string {
  const synopsis = SERVICE_HELP[verb].usage.slice(verb.length + 1)
  const error =
    checkArguments(verb, synopsis, positionals, SERVICE_FLAGS[verb], flags) ??
    (verb === 'override' ? checkOverrideFlags(flags) : undefined)
  if (error !== undefined) return error
  if (flags.get('wait') === 'true' && flags.get('undo') === 'true') {
    return '--wait cannot be combined with --undo'
  }
  if (flags.get('follow') === 'true' && flags.has('at'))
    return '--follow cannot be combined with --at'
  const args = { verb, positionals, flags, output: formatIn(flags), mayAsk: false }
  return parseServiceArguments(args, verb === 'policy')
}

/** Parses a service's name, followed by a policy or an address. Returns a message for an error. */
export function parseServiceArguments<Verb extends string>(
  { positionals, ...args }: NounArgs<Verb>,
  takesPolicy: boolean,
): ServiceArgs<Verb> | string {
  const { verb, flags } = args
  const error = validateServiceFlags(flags)
  if (error !== undefined) return error
  const fixed = takesPolicy ? positionals.slice(0, 1) : positionals
  const policy = readPolicy(positionals.slice(fixed.length), flags)
  if (typeof policy === 'string') return policy
  const [name = '', address] = fixed
  // The other verbs accept it, so that an instance registered this way can be removed.
  if (['register', 'add'].includes(verb) && address?.includes('://') === true) {
    return `${address} is a URL, which DNS cannot return; use ADDRESS:PORT`
  }
  const parsed = address === undefined ? undefined : parseAddress(address)
  if (typeof parsed === 'string') return parsed
  return { ...args, name, address: parsed, policy }
}

function readPolicy(
  args: readonly string[],
  flags: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> | string {
  try {
    const policy = parsePolicy(args)
    const isServiceWide = policy.keys().some((key) => key !== 'check')
    return isServiceWide && flags.has('cluster') ? '--cluster applies only to check=' : policy
  } catch (error) {
    return errorMessage(error)
  }
}

function checkOverrideFlags(flags: ReadonlyMap<string, string>): string | undefined {
  const isAny = flags.get('undo') === 'true' || OVERRIDE_FLAGS.some((flag) => flags.has(flag))
  if (isAny) return undefined
  return 'override needs --weight, --enabled or --metadata, or --undo to remove an override'
}

/**
 * Parses an address such as `10.0.0.7:8080`, `[2001:db8::7]:8080`, `db.example.test:3306` or
 * `:8080`.
 * Returns an error message if it is invalid.
 */
function parseAddress(text: string): { readonly ip: string; readonly port: string } | string {
  // The port is required, so it also ends an IPv6 address that has no brackets.
  const bracketed = text.replace(/^(?!\[)(.*:.*):/, '[$1]:')
  const { host = '', port } = splitAddress(bracketed) ?? {}
  try {
    if (port === undefined) throw invalid('the port is missing')
    parsePort(port)
    if (host === '') return { ip: '', port }
    return { ip: parseHost(host), port }
  } catch (error) {
    const reason = error instanceof CairnError ? error.message : String(error)
    return `${text} is not ADDRESS:PORT: ${reason}`
  }
}
