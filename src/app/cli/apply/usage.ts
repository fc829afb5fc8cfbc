import { parseOwner } from '../../../core/registry/owners.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import type { CommandUsage } from '../command-types.ts'
import { BOOLEAN_VALUES, checkArguments, checkFlagValues, formatIn, type Format } from '../flags.ts'

export const APPLY_USAGE: CommandUsage = {
  usage: 'apply FILE|DIRECTORY...',
  summary: 'make the server match service files',
  details: `  Validates all files, then applies and prints the differences. A directory stands for
  its .toml files, including those in subdirectories. Drains and health do not change.

      [service.web]
      instances = ["10.0.0.11:8080", ":8080"]      # :8080 is this host
      check = { type = "http", path = "/healthz" }

  --dry-run          only print the differences; exit 1 if there are any
  --owner LABEL      record LABEL as the owner of the instances and the policy
  --prune            also remove what this owner applied and the files no longer list
  --force            take over instances and policy that conflict with another owner
  --wait             wait until every name has a healthy instance; exit 1 if not
  --timeout SECONDS  how long --wait waits (default 60)
  -o, --output table|json

  Exits 78 if a file is invalid or conflicts with another owner.
  For all keys, see docs/reference/service-files.md.
`,
  flags: {
    'dry-run': BOOLEAN_VALUES,
    owner: undefined,
    prune: BOOLEAN_VALUES,
    force: BOOLEAN_VALUES,
    wait: BOOLEAN_VALUES,
    timeout: undefined,
    output: ['table', 'json'],
  },
}

export const EXPORT_USAGE: CommandUsage = {
  usage: 'export [PATTERN]',
  summary: 'print services as a service file',
  details: `  Prints the policy and the persistent instances in the format of cairn apply, without
  check passwords. PATTERN is a DNS name or any part of a service name; * matches any text.

  --namespace ID     required if the services are in several namespaces
  --group NAME       only groups with this text in their name
  --owner LABEL      only what this owner applied
  --from-backup FILE read this backup instead of a server; also for cairn config export
`,
  flags: { namespace: undefined, group: undefined, owner: undefined, 'from-backup': undefined },
}

export interface ApplyArgs {
  readonly paths: readonly string[]
  readonly owner: string | undefined
  readonly isPrune: boolean
  readonly isForce: boolean
  /** True if `cairn unit` applies the file, so that a removal decides no contest. */
  readonly isByOwnUnit?: boolean
  readonly isDryRun: boolean
  /** How long to wait for the names to be up, in seconds. Undefined without `--wait`. */
  readonly waitSeconds?: number | undefined
  readonly output: Format
}

export interface ExportArgs {
  /** A pattern or DNS name. Empty for all services. */
  readonly name: string
  readonly flags: ReadonlyMap<string, string>
}

/** Parses the arguments of `cairn apply`. Returns an error message if they are invalid. */
export function parseApplyCommand(
  paths: readonly string[],
  flags: ReadonlyMap<string, string>,
): ApplyArgs | string {
  if (paths.length === 0) return `usage: cairn ${APPLY_USAGE.usage}`
  const isSet = (flag: string): boolean => flags.get(flag) === 'true'
  const owner = flags.get('owner')
  if (isSet('prune') && owner === undefined) return '--prune requires --owner LABEL'
  if (isSet('wait') && isSet('dry-run')) return '--wait cannot be used with --dry-run'
  if (flags.has('timeout') && !isSet('wait')) return '--timeout requires --wait'
  const timeout = flags.get('timeout') ?? '60'
  if (!/^\d{1,5}s?$/.test(timeout)) return `--timeout needs a number of seconds, not ${timeout}`
  const waitSeconds = isSet('wait') ? Number.parseInt(timeout, 10) : undefined
  const switches = { isPrune: isSet('prune'), isForce: isSet('force'), isDryRun: isSet('dry-run') }
  const error = checkFlagValues(APPLY_USAGE.flags, flags) ?? checkOwner(owner)
  return error ?? { paths, owner, waitSeconds, ...switches, output: formatIn(flags) }
}

/** Parses the arguments of `cairn export`. Returns an error message if they are invalid. */
export function parseExportCommand(
  positionals: readonly string[],
  flags: ReadonlyMap<string, string>,
): ExportArgs | string {
  const error =
    checkArguments('export', '[PATTERN]', positionals, EXPORT_USAGE.flags, flags) ??
    checkOwner(flags.get('owner'))
  return error ?? { name: positionals[0] ?? '', flags }
}

function checkOwner(owner: string | undefined): string | undefined {
  try {
    if (owner !== undefined) parseOwner(owner)
    return undefined
  } catch (error) {
    return `--owner: ${errorMessage(error)}`
  }
}
