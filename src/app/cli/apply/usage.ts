import { parseOwner } from '../../../core/registry/owners.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { booleanFlag, isOn, type Format, type FlagValues } from '../flags.ts'
import type { CommandUsage } from '../command-types.ts'
import {
  OUTPUT_FLAG,
  type ScopeFlag,
  defineCommand,
  parseArguments,
  switchFlag,
  valueFlag,
  GUARD_FLAGS,
  type GuardFlag,
} from '../define-command.ts'

type ApplyFlag = 'dry-run' | 'owner' | 'prune' | 'force' | 'wait' | 'timeout' | GuardFlag

export const APPLY_USAGE: CommandUsage<string, ApplyFlag> = defineCommand({
  name: 'apply',
  synopsis: 'FILE|DIRECTORY...',
  summary: 'make the server match service files',
  flags: {
    'dry-run': switchFlag('only print the differences; exit 1 if there are any, 3 if refused'),
    owner: valueFlag('LABEL', 'record LABEL as the owner of the instances and the policy'),
    prune: switchFlag(
      "also remove the owner's services that the files omit; --prune=false removes nothing",
    ),
    force: switchFlag('take over instances and policy that conflict with another owner'),
    wait: switchFlag(
      'also wait until every name has a healthy instance, and old instances may be stopped; ' +
        'fail if a new instance stays unhealthy, or is drained or offline',
    ),
    timeout: valueFlag(
      'SECONDS',
      'the limit for checks and names (default 60); if given, also for the old instances',
    ),
    ...GUARD_FLAGS,
    ...OUTPUT_FLAG,
  },
  notes: `  Validates all files, then applies and prints the differences. A directory
  stands for its .toml files, including those in subdirectories. Drains and
  health do not change.

  If the change moves traffic or changes a check, the server first runs the
  check in the files on each instance that would gain traffic. Unless they pass
  in time, nothing changes, and the command exits with 3. To move the traffic of
  one name without checks, add --accept NAME.

  With --owner, the command removes the owner's instances and keys that a
  service's table omits. If the table has no instances key, has a :PORT address
  or routes by role, that takes --prune.

      [service.web]
      instances = ["10.0.0.11:8080", ":8080"]      # :8080 is this host
      check = { type = "http", path = "/healthz" }

  Exits 78 if a file is invalid or conflicts with another owner.
  For all keys, see docs/reference/service-files.md.
`,
})

type ExportFlag = ScopeFlag | 'owner' | 'from-backup' | 'identity' | 'secrets-dir'

export const EXPORT_USAGE: CommandUsage<string, ExportFlag> = defineCommand({
  name: 'export',
  synopsis: '[PATTERN]',
  summary: 'print services as a service file',
  flags: {
    namespace: valueFlag('ID', 'required if the services are in several namespaces'),
    group: valueFlag('NAME', 'only groups with this text in their name'),
    owner: valueFlag('LABEL', 'only what this owner applied'),
    'from-backup': valueFlag(
      'FILE',
      'read this backup instead of a server; also for cairn config export',
    ),
    identity: valueFlag('KEYFILE', 'the private age key for an encrypted backup'),
    'secrets-dir': valueFlag('DIR', "with --from-backup, save the checks' secrets there as files"),
  },
  notes: `  Prints the policy and the persistent instances in the format of cairn apply,
  without the secrets of checks. PATTERN is a DNS name or any part of a service
  name; * matches any text.
`,
})

export interface ApplyArgs {
  readonly paths: readonly string[]
  readonly flags: FlagValues<ApplyFlag>
  readonly owner: string | undefined
  /** Undefined without `--prune`. The kind of each table then says whether it is complete. */
  readonly isPrune: boolean | undefined
  readonly isForce: boolean
  readonly isDryRun: boolean
  /** True to wait for the names to be up. */
  readonly isWaiting: boolean
  readonly timeoutSeconds: number
  readonly output: Format
}

export interface ExportArgs {
  /** A pattern or DNS name. Empty for all services. */
  readonly name: string
  readonly flags: FlagValues<ExportFlag>
}

/** Parses the arguments of `cairn apply`. Returns an error message if they are invalid. */
export function parseApplyCommand(
  paths: readonly string[],
  flags: FlagValues<ApplyFlag>,
): ApplyArgs | string {
  const args = parseArguments(APPLY_USAGE, paths, flags)
  if (typeof args === 'string') return args
  const owner = flags.get('owner')
  if (isOn(flags, 'prune') && owner === undefined) return '--prune requires --owner LABEL'
  const timeout = flags.get('timeout') ?? '60'
  if (!/^\d{1,5}s?$/.test(timeout)) return `--timeout needs a number of seconds, not ${timeout}`
  const timeoutSeconds = Number.parseInt(timeout, 10)
  const switches = {
    isPrune: booleanFlag(flags, 'prune'),
    isForce: isOn(flags, 'force'),
    isDryRun: isOn(flags, 'dry-run'),
    isWaiting: isOn(flags, 'wait'),
  }
  const error = checkOwner(owner)
  return error ?? { paths, flags, owner, timeoutSeconds, ...switches, output: args.output }
}

/** Parses the arguments of `cairn export`. Returns an error message if they are invalid. */
export function parseExportCommand(
  positionals: readonly string[],
  flags: FlagValues<ExportFlag>,
): ExportArgs | string {
  const args = parseArguments(EXPORT_USAGE, positionals, flags)
  if (typeof args === 'string') return args
  const error = checkOwner(flags.get('owner'))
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
