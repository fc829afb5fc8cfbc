/** Finds what `cairn apply` and the unit send to the server, and reports the errors in it. */
import type { ServicePlanJson } from '../../../api/definitions.ts'
import { serviceRefOf } from '../../../core/nacos/parse-service.ts'
import { serviceId } from '../../../core/registry/state.ts'
import type { SettingsError } from '../../settings/toml.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatJson, sanitizeForTerminal } from '../format-output.ts'
import { addressWarning } from '../services/address-warning.ts'
import { fetchServices } from '../services/list.ts'
import { localAddressFor } from '../services/local-address.ts'
import { readServiceFiles, type FileService } from './read-files.ts'
import { formatReport } from './report.ts'
import type { ApplyArgs } from './usage.ts'

/** A service to apply. It has no `json` and no `definition` if the owner no longer lists it. */
export interface Target
  extends Pick<FileService, 'ref' | 'locate'>, Partial<Pick<FileService, 'json' | 'definition'>> {
  /** Undefined to let the server decide whether the service's table is complete. */
  readonly isPrune: boolean | undefined
}

/** The files are invalid, or conflict with what the server has. */
export class FileErrors extends Error {
  readonly errors: readonly SettingsError[]

  constructor(errors: readonly SettingsError[]) {
    super(errors[0]?.what)
    this.errors = errors
  }
}

export function toFileError({ ref, locate }: Target, message: string): SettingsError {
  return { where: locate(), what: `service.${ref.name}: ${message}` }
}

/** Returns the services of the files, followed by those to prune. Throws `FileErrors`. */
export async function readTargets(
  { paths, owner, isPrune }: Pick<ApplyArgs, 'paths' | 'owner' | 'isPrune'>,
  context: ClientCommandContext,
): Promise<readonly Target[]> {
  const files = await readServiceFiles(paths, () => findLocalAddress(context))
  if (files.errors.length > 0) throw new FileErrors(files.errors)
  if (isPrune === true && files.emptyFiles.length > 0) {
    // A failed `cairn export > db.toml` leaves an empty file.
    const what = 'no services, so nothing is pruned; if that is intended, add the line [service]'
    throw new FileErrors(files.emptyFiles.map((where) => ({ where, what })))
  }
  warnOfAddresses(files.services, context)
  // Several hosts apply a table with `:PORT`, so none of them lists all instances.
  const listed = files.services.map(({ ref, locate, json, definition, hasLocalAddress }) => {
    const byDefault = hasLocalAddress ? false : undefined
    return { ref, locate, json, definition, isPrune: isPrune ?? byDefault }
  })
  return isPrune === true ? [...listed, ...(await findOmitted(listed, owner, context))] : listed
}

function warnOfAddresses(services: readonly FileService[], context: ClientCommandContext): void {
  for (const { definition, locate } of services) {
    for (const warning of new Set(definition.instances.map(({ ip }) => addressWarning(ip)))) {
      if (warning === undefined) continue
      context.writeStderr(`${sanitizeForTerminal(locate())}: warning: ${warning}\n`)
    }
  }
}

async function findLocalAddress(context: ClientCommandContext): Promise<string> {
  const address = await localAddressFor(context)
  if (address.startsWith('127.') || address === '::1') {
    const advice = "write this host's network address in the file, or use it in --server"
    const problem = `:PORT means ${address}, which other hosts cannot reach`
    context.writeStderr(`cairn: ${problem}; ${advice}\n`)
  }
  return address
}

/** Returns the services that the owner has applied and the files no longer list. */
async function findOmitted(
  services: readonly Target[],
  owner: string | undefined,
  { url }: ClientCommandContext,
): Promise<readonly Target[]> {
  const listed = new Set(services.map(({ ref }) => serviceId(ref)))
  const rows = await fetchServices({ name: '', flags: new Map() }, url, owner)
  return rows
    .map(({ namespace, group, service }) => serviceRefOf(namespace, group, service))
    .filter((ref) => !listed.has(serviceId(ref)))
    .map((ref) => ({ ref, locate: () => 'cairn', isPrune: true }))
}

/** Prints the errors and what was applied before them, and returns the exit code. */
export function reportErrors(
  { errors }: FileErrors,
  applied: readonly ServicePlanJson[],
  args: Pick<ApplyArgs, 'output' | 'isDryRun'>,
  { write, writeStderr }: ClientCommandContext,
): number {
  if (applied.length > 0) write(formatReport(applied, args))
  else if (args.output === 'json') {
    write(formatJson({ changed: false, dryRun: args.isDryRun, count: 0, services: [] }))
  }
  const lines = errors.map(({ where, what }) => `${sanitizeForTerminal(`${where}: ${what}`)}\n`)
  const count = errors.length === 1 ? '1 error' : `${errors.length} errors`
  const outcome =
    applied.length > 0 ? 'only the listed changes were applied' : 'nothing was applied'
  writeStderr(`${lines.join('')}cairn: ${count}; ${outcome}\n`)
  return EXIT.BAD_SETTINGS
}
