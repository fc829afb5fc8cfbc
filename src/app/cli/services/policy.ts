import type { RouteJson, ServiceChecksResponse, ServiceResponse } from '../../../api/services.ts'
import { pathOfMetadata } from '../../../core/definitions/definition.ts'
import { isRoutingKey } from '../../../core/registry/routing.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { asObject, asObjects, asString, type JsonObject } from '../../../kernel/json.ts'
import { getCairnApi, requestData, requestOrThrow } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatRows, sanitizeForTerminal } from '../format-output.ts'
import { readCheckSpec } from './check-spec.ts'
import { checkSettingsOf, updateCheck } from './checks.ts'
import { serviceParams } from './instance-params.ts'
import { metadataKeyOf } from './policy-settings.ts'
import { findService, rejectShadowing } from './resolve-service.ts'
import { invalidMetadataLines } from './route-text.ts'
import type { ServiceArgs } from './usage.ts'
import { routeUrl } from '../../remote/server-url.ts'
import { rejectOldServer } from './lookups.ts'

/** The keys that every release applies. */
const OLD_KEYS: ReadonlySet<string> = new Set(['ttl', 'answers', 'locality'])

/** Runs `cairn policy`, which shows or changes a service's DNS settings and health check. */
export async function runPolicy(args: ServiceArgs, context: ClientCommandContext): Promise<number> {
  if (args.policy.size === 0) return showPolicy(args, context)
  const { url, write } = context
  const changes: string[] = []
  // Each change is printed at once, so that the output is complete even if a later step fails.
  const report = (change: string): void => {
    changes.push(change)
    if (args.output === 'table') write(`${sanitizeForTerminal(change)}\n`)
  }
  const spec = args.policy.get('check')
  const check = spec === undefined || spec === '' ? undefined : readCheckSpec(spec)
  if (args.policy.entries().some(([key, value]) => value !== '' && !OLD_KEYS.has(key))) {
    await rejectOldServer(url, serviceParams(args))
  }
  const metadata = await fetchOrCreate(args, url, report)
  // The check goes first, because a role route returns nothing until checks report roles.
  const checkChange = spec === undefined ? undefined : await updateCheck(args, context, check)
  if (checkChange !== undefined) report(checkChange)
  for (const change of await updateMetadata(args, url, metadata)) report(change)
  if (args.output !== 'table')
    write(formatRows([{ changed: changes.length > 0, changes }], args.output))
  else if (changes.length === 0) write('no changes\n')
  if (
    args.policy.entries().some(([key, value]) => value !== '' && isRoutingKey(metadataKeyOf(key)))
  ) {
    await warnOfSelectors(args, context)
  }
  return 0
}

/** Reports selectors that seem to be mistyped, such as a part of a split that gets no traffic. */
async function warnOfSelectors(
  args: ServiceArgs,
  { url, writeStderr }: ClientCommandContext,
): Promise<void> {
  const service = await findService(url, { ...serviceParams(args), limit: '1' })
  for (const line of invalidMetadataLines(service?.invalidMetadata)) {
    writeStderr(`${sanitizeForTerminal(line)}\n`)
  }
  if (!args.policy.get('split')) return
  const parts = asObjects<RouteJson['split'][number]>(asObject<RouteJson>(service?.route).split)
  for (const { selector, percent, current } of parts) {
    if (typeof selector !== 'string' || percent === 0 || current !== 0) continue
    const warning = `no instance in DNS matches ${selector}, so the other instances get its share`
    writeStderr(`${sanitizeForTerminal(warning)}\n`)
  }
}

async function showPolicy(
  args: ServiceArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<number> {
  const settings = Object.entries(await fetchMetadata(args, url)).flatMap(([name, value]) => {
    const path = pathOfMetadata(name)
    return path[0] === 'metadata' ? [] : [[path.join('.'), asString(value)] as const]
  })
  const checks = asObject<ServiceChecksResponse>(
    await getCairnApi(url, 'service/checks', { ...serviceParams(args), limit: '1' }),
  )
  const rows = [...settings, ...checkSettingsOf(checks)].map(([key, value]) => ({ key, value }))
  if (rows.length === 0 && args.output === 'table') writeStderr(`${args.name} uses the defaults\n`)
  write(formatRows(rows, args.output))
  return 0
}

async function fetchMetadata(args: ServiceArgs, url: string): Promise<JsonObject> {
  const query = { ...serviceParams(args), limit: '1' }
  return asObject(asObject<ServiceResponse>(await getCairnApi(url, 'service', query)).metadata)
}

/** Returns a service's metadata. Creates a missing service, unless all settings are removals. */
async function fetchOrCreate(
  args: ServiceArgs,
  url: string,
  report: (change: string) => void,
): Promise<JsonObject> {
  try {
    return await fetchMetadata(args, url)
  } catch (error) {
    const isMissing = error instanceof CairnError && error.code === 'not_found'
    if (!isMissing || args.policy.values().every((value) => value === '')) throw error
  }
  await rejectShadowing(args, url)
  const body = new URLSearchParams(serviceParams(args))
  await requestData(routeUrl(url, '/nacos/v3/admin/ns/service'), { method: 'POST', body })
  report(`created the service ${args.name}`)
  return {}
}

/** Writes the changed keys by compare-and-swap, and returns a line for each. */
async function updateMetadata(
  args: ServiceArgs,
  url: string,
  from: JsonObject,
): Promise<readonly string[]> {
  const to = new Map(Object.entries(from))
  const changes: string[] = []
  for (const [key, value] of args.policy) {
    const name = metadataKeyOf(key)
    const before = asString(from[name])
    if (key === 'check' || (value === '' ? !to.has(name) : value === before)) continue
    if (value === '') to.delete(name)
    else to.set(name, value)
    const previous = before === '' ? '' : ` (was ${before})`
    changes.push(value === '' ? `removed ${key}${previous}` : `set ${key} to ${value}${previous}`)
  }
  if (changes.length === 0) return changes
  await requestOrThrow(routeUrl(url, '/cairn/v1/service/metadata'), {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ ...serviceParams(args), from, to: Object.fromEntries(to) }),
  })
  return changes
}
