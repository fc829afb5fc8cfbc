import { exportDefinition, type CheckSecret } from '../../../core/releases/export-definition.ts'
import { displayName } from '../../../core/dns/display-name.ts'
import { DEFAULT_GROUP, PUBLIC_NAMESPACE } from '../../../core/registry/ids.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { type JsonObject } from '../../../kernel/json.ts'
import { callRoute } from '../../remote/api-client.ts'
import { readSavedServices } from '../backup/contents.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { fetchByDnsName, fetchServices, selectServices, type ServiceRow } from '../services/list.ts'
import { formatDefinition, formatKey, formatPair } from './format-toml.ts'
import { SecretFiles } from './secret-files.ts'
import type { ExportArgs } from './usage.ts'

/** The services in one request. Their names fit into its parameter at any length. */
const BATCH = 400
const LACKS_SECRETS =
  'the export lacks the secrets of health checks; to save them, add --secrets-dir DIR'
const LACKS_PADDED =
  'the export lacks a secret that begins or ends with white space; a comment names its check'

interface ExportedService extends Pick<ServiceRow, 'namespace' | 'group' | 'service' | 'dns'> {
  readonly definition: JsonObject
  readonly omitted: readonly string[]
  /** The files that the definition names. Only a backup has secrets for them. */
  readonly secretFiles?: SecretFiles | undefined
  /** True if the backup has secrets of the service, and the export lacks one of them. */
  readonly lacksSecrets?: boolean
}

/** Runs `cairn export` and returns the exit code. */
export async function runExport(args: ExportArgs, context: ClientCommandContext): Promise<number> {
  const backup = args.flags.get('from-backup')
  if (backup === undefined && args.flags.has('secrets-dir'))
    throw invalid('--secrets-dir needs --from-backup, because a server returns no secrets')
  const matches =
    backup === undefined
      ? await fetchDefinitions(args, context)
      : await readDefinitions(backup, args, context)
  const services = matches.filter(
    ({ definition, omitted }) => Object.keys(definition).length + omitted.length > 0,
  )
  if (services.length === 0) {
    const subject = args.name === '' ? 'no service' : `no service that matches ${args.name}`
    throw new CairnError('not_found', `${subject} has policy or persistent instances to export`)
  }
  const text = formatFile(services)
  for (const { secretFiles } of services) secretFiles?.write()
  context.write(text)
  if (services.some(({ lacksSecrets }) => lacksSecrets))
    context.writeStderr(
      `warning: ${args.flags.has('secrets-dir') ? LACKS_PADDED : LACKS_SECRETS}\n`,
    )
  warnOfPartialMatches(args.name, matches, services, context)
  return 0
}

async function fetchDefinitions(
  args: ExportArgs,
  context: ClientCommandContext,
): Promise<readonly ExportedService[]> {
  const { url } = context
  const owner = args.flags.get('owner') ?? ''
  const matches = await fetchServices(args, url, owner)
  const rows = matches.length > 0 ? matches : await fetchByDnsName(args, context, owner)
  const exported: ExportedService[] = []
  for (const [namespaceId, left] of Map.groupBy(rows, ({ namespace }) => namespace)) {
    while (left.length > 0) {
      const names = left.slice(0, BATCH).map(({ group, service }) => `${group}@@${service}`)
      const form = { namespaceId, owner, services: JSON.stringify(names) }
      const { definitions } = await callRoute(url, 'POST /definitions/export', form)
      if (definitions.length === 0) throw new CairnError('unavailable', 'the export is incomplete')
      for (const [i, row] of left.splice(0, definitions.length).entries()) {
        // A service may have been removed after it was listed.
        const { definition = {}, omitted = [] } = definitions[i] ?? {}
        exported.push({ ...row, definition, omitted })
      }
    }
  }
  return exported
}

async function readDefinitions(
  backup: string,
  args: ExportArgs,
  { zone, writeStderr }: ClientCommandContext,
): Promise<readonly ExportedService[]> {
  const saved = await readSavedServices(
    backup,
    args.flags.get('namespace'),
    args.flags.get('identity'),
    { writeStderr },
  )
  const directory = args.flags.get('secrets-dir')
  const rows = saved.map((each) => {
    const { namespace, group, name: service } = each.ref
    const secretFiles = directory === undefined ? undefined : new SecretFiles(directory, each.ref)
    let lacksSecrets = false
    const fileOf = (secret: CheckSecret): string | undefined => {
      const file = secretFiles?.add(secret)
      lacksSecrets ||= file === undefined
      return file
    }
    const { definition, omitted } = exportDefinition(each, args.flags.get('owner'), fileOf)
    const dns = `${displayName(each.ref)}.${zone}`.replace(/\.$/, '')
    return { namespace, group, service, dns, definition, omitted, secretFiles, lacksSecrets }
  })
  const matches = selectServices(rows, args)
  const name = args.name.toLowerCase().replace(/\.$/, '')
  return matches.length > 0 ? matches : rows.filter(({ dns }) => dns.toLowerCase() === name)
}

/** Warns if a pattern that is the whole name of a service has also matched longer names. */
function warnOfPartialMatches(
  pattern: string,
  matches: readonly ExportedService[],
  exported: readonly ExportedService[],
  { writeStderr }: ClientCommandContext,
): void {
  const named = matches.find(({ service }) => service === pattern)
  const other = exported.find(({ service }) => service !== pattern)
  if (named === undefined || other === undefined) return
  const advice = `to export only ${pattern}, use its DNS name ${named.dns}`
  const warning = `${pattern} also matches other services, such as ${other.service}; ${advice}`
  writeStderr(`warning: ${sanitizeForTerminal(warning)}\n`)
}

function formatFile(services: readonly ExportedService[]): string {
  const namespaces = [...new Set(services.map(({ namespace }) => namespace))]
  if (namespaces.length > 1) {
    const advice = `choose one with --namespace: ${namespaces.join(', ')}`
    throw invalid(`a service file holds one namespace; ${advice}`)
  }
  const [namespace = PUBLIC_NAMESPACE] = namespaces
  const groups = [...new Set(services.map(({ group }) => group))]
  const [fileGroup = DEFAULT_GROUP] = groups.length === 1 ? groups : []
  const header = [
    namespace === PUBLIC_NAMESPACE ? '' : `${formatPair('namespace', namespace)}\n`,
    fileGroup === DEFAULT_GROUP ? '' : `${formatPair('group', fileGroup)}\n`,
  ].join('')
  const tables = services.map(({ group, service, definition, omitted }) => {
    const name = formatKey(group === fileGroup ? service : `${group}@@${service}`)
    const comments = omitted.map((text) => `# Not exported: ${sanitizeForTerminal(text)}.\n`)
    return `[service.${name}]\n${comments.join('')}${formatDefinition(definition)}`
  })
  return [header, ...tables].filter((part) => part !== '').join('\n')
}
