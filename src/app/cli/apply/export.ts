import { exportDefinition } from '../../../core/definitions/export-definition.ts'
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
import type { ExportArgs } from './usage.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'

const CONCURRENCY = 16

interface ExportedService extends Pick<ServiceRow, 'namespace' | 'group' | 'service' | 'dns'> {
  readonly definition: JsonObject
  readonly omitted: readonly string[]
}

/** Runs `cairn export` and returns the exit code. */
export async function runExport(args: ExportArgs, context: ClientCommandContext): Promise<number> {
  const backup = args.flags.get('from-backup')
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
  context.write(formatFile(services))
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
  const exported = new Map<ServiceRow, ExportedService>()
  await forEachConcurrent(rows, CONCURRENCY, async (row) => {
    const { namespace, group, service, dns } = row
    const query = { namespaceId: namespace, groupName: group, serviceName: service, owner }
    const response = await callRoute(url, 'GET /service/definition', query).catch(
      (error: unknown) => {
        // The service was removed after it was listed.
        if (error instanceof CairnError && error.reason === 'no_service') return undefined
        throw error
      },
    )
    const { definition = {}, omitted = [] } = response ?? {}
    exported.set(row, { namespace, group, service, dns, definition, omitted })
  })
  return rows.flatMap((row) => exported.get(row) ?? [])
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
  const rows = saved.map((each) => {
    const { namespace, group, name: service } = each.ref
    const { definition, omitted } = exportDefinition(each, args.flags.get('owner'))
    const dns = `${displayName(each.ref)}.${zone}`.replace(/\.$/, '')
    return { namespace, group, service, dns, definition, omitted }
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
