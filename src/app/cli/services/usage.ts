import { parseHost, parsePort } from '../../../core/registry/ids.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import type { CommandHelp } from '../local-command-help.ts'
import {
  formatIn,
  FORMATS,
  BOOLEAN_VALUES,
  checkArguments,
  type Flags,
  type Format,
} from '../flags.ts'
import { validateServiceFlags } from './flag-validation.ts'

export const SERVICE_VERBS = [
  'services',
  'why',
  'history',
  'register',
  'deregister',
  'drain',
  'override',
  'reinstate',
] as const
export type ServiceVerb = (typeof SERVICE_VERBS)[number]

export const SERVICE_HELP: Readonly<Record<ServiceVerb, CommandHelp>> = {
  services: {
    usage: 'services [PATTERN]',
    summary: 'list services, their health and their DNS names',
    details: `  PATTERN matches any part of the service name; * matches any text.
  HEALTHY does not count instances that are drained or disabled.

  --namespace ID       only this namespace; the default namespace is public
  --group NAME         only groups with this text in their name
  -o, --output table|json|yaml
`,
  },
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
  --limit NUMBER                 maximum number of changes; default: 50
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml
`,
  },
  register: {
    usage: 'register SERVICE ADDRESS:PORT',
    summary: 'register an instance for as long as the command runs',
    details: `  --persistent                   register a persistent instance and exit
  --weight NUMBER, --cluster NAME, --metadata KEY=VALUE,...
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
`,
  },
  deregister: {
    usage: 'deregister SERVICE ADDRESS:PORT',
    summary: 'remove an instance',
    details: `  Removes ephemeral and persistent instances, and prints the removed instances.
  Exits 1 if the instance is still registered, and 0 if it was not registered.

  --persistent                   remove only a persistent instance
  --cluster NAME                 required if the address exists in several clusters
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
`,
  },
  drain: {
    usage: 'drain SERVICE ADDRESS:PORT',
    summary: 'remove an instance from DNS before shutting it down',
    details: `  SERVICE is a service name or a DNS name. The instance stays registered. The command
  prints the time by which the address will have expired from all DNS caches.
  Nacos clients keep using the instance; see cairn help override.

  --undo                         return the instance to DNS
  --cluster NAME                 required if the address exists in several clusters
  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml
`,
  },
  override: {
    usage: 'override SERVICE ADDRESS:PORT',
    summary: "override an instance's weight, enabled state or metadata",
    details: `  SERVICE is a service name or a DNS name. An override takes precedence over the
  client's values, even after re-registration. It is removed together with the instance.

  --weight NUMBER, --enabled true|false, --metadata KEY=VALUE,...
  --for 90m|8h|7d                remove the override after this time
  --address                      also apply to later instances at this address; the
                                 override then expires after 7 days by default
  --undo                         remove the override and restore the client's values
  --cluster NAME                 required if the address exists in several clusters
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
  history: { ...SCOPE, at: undefined, limit: undefined, ...OUTPUT },
  register: { ...INSTANCE, weight: undefined, metadata: undefined, persistent: BOOLEAN_VALUES },
  deregister: { ...INSTANCE, persistent: BOOLEAN_VALUES },
  drain: { ...INSTANCE, undo: BOOLEAN_VALUES, ...OUTPUT },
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
  reinstate: { ...SCOPE, ...OUTPUT },
}

/** The instance fields that an operator can override. */
export const OVERRIDE_FLAGS = ['weight', 'enabled', 'metadata'] as const

/** The parsed arguments of a command for services and instances. */
export interface ServiceArgs {
  readonly verb: ServiceVerb
  /** A service name, pattern or DNS name. Empty if the argument was omitted. */
  readonly name: string
  readonly address: { readonly ip: string; readonly port: string } | undefined
  readonly flags: ReadonlyMap<string, string>
  readonly output: Format
}

/** Parses the arguments of a service command. Returns an error message if they are invalid. */
export function parseServiceCommand(
  verb: ServiceVerb,
  positionals: readonly string[],
  flags: ReadonlyMap<string, string>,
): ServiceArgs | string {
  const synopsis = SERVICE_HELP[verb].usage.slice(verb.length + 1)
  const error =
    checkArguments(verb, synopsis, positionals, SERVICE_FLAGS[verb], flags) ??
    validateServiceFlags(flags) ??
    (verb === 'override' ? checkOverrideFlags(flags) : undefined)
  if (error !== undefined) return error
  const [name = '', address] = positionals
  // The other verbs accept it, so that an instance registered this way can be removed.
  if (verb === 'register' && address?.includes('://') === true) {
    return `${address} is a URL, which DNS cannot return; use ADDRESS:PORT`
  }
  const parsed = address === undefined ? undefined : parseAddress(address)
  if (typeof parsed === 'string') return parsed
  return { verb, name, address: parsed, flags, output: formatIn(flags) }
}

function checkOverrideFlags(flags: ReadonlyMap<string, string>): string | undefined {
  const isAny = flags.get('undo') === 'true' || OVERRIDE_FLAGS.some((flag) => flags.has(flag))
  if (isAny) return undefined
  return 'override needs --weight, --enabled or --metadata, or --undo to remove an override'
}

/**
 * Parses an address such as `10.0.0.7:8080`, `[2001:db8::7]:8080` or `db.example.test:3306`.
 * Returns an error message if it is invalid.
 */
function parseAddress(text: string): { readonly ip: string; readonly port: string } | string {
  const colon = text.lastIndexOf(':')
  const [host, port] = [text.slice(0, colon), text.slice(colon + 1)]
  try {
    if (colon < 0) throw invalid('the port is missing')
    parsePort(port)
    return { ip: parseHost(host.replace(/^\[(.*)\]$/, '$1')), port }
  } catch (error) {
    const reason = error instanceof CairnError ? error.message : String(error)
    return `${text} is not ADDRESS:PORT: ${reason}`
  }
}
