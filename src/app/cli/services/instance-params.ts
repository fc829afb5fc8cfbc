import { CairnError } from '../../../kernel/errors.ts'
import { asObject, asString } from '../../../kernel/json.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { explainName } from './why.ts'
import { requestData, type Form } from '../../remote/api-client.ts'
import type { ServiceArgs } from './usage.ts'

const ANSWER_MS = 5_000

/** Returns the Nacos API parameters that identify the instance named on the command line. */
export function instanceParams({ name, address, flags }: ServiceArgs): Form & {
  readonly ephemeral: string
} {
  const { ip = '', port = '' } = address ?? {}
  return {
    serviceName: name,
    ip,
    port,
    namespaceId: flags.get('namespace') ?? '',
    groupName: flags.get('group') ?? '',
    clusterName: flags.get('cluster') ?? '',
    ephemeral: flags.get('persistent') === 'true' ? 'false' : 'true',
  }
}

/** Registers (POST) or deregisters (DELETE) an instance. */
export function changeInstance(
  url: string,
  method: 'POST' | 'DELETE',
  form: Form,
): Promise<unknown> {
  const target = new URL('/nacos/v3/client/ns/instance', url)
  const signal = AbortSignal.timeout(ANSWER_MS)
  if (method === 'POST')
    return requestData(target, { method, body: new URLSearchParams(form), signal })
  target.search = new URLSearchParams(form).toString()
  return requestData(target, { method, signal })
}

/**
 * Calls `request` with the parameters that identify an instance. If the instance is not found and
 * the name is the DNS name of a service, calls `request` again for that service.
 */
export async function withInstance<T>(
  args: ServiceArgs,
  context: ClientCommandContext,
  request: (form: Form) => Promise<T>,
): Promise<T> {
  const { ephemeral: _, ...form } = instanceParams(args)
  try {
    return await request(form)
  } catch (error) {
    const isScoped = args.flags.has('namespace') || args.flags.has('group')
    const isMissing = error instanceof CairnError && error.code === 'not_found'
    if (!isMissing || isScoped || !isInZone(args.name, context.zone)) throw error
    const { name, namespace } = asObject((await explainName(args, context))['service'])
    if (name === undefined) throw error
    return request({ ...form, serviceName: asString(name), namespaceId: asString(namespace) })
  }
}

/** Requires the zone suffix, so that a service name never selects a service in another group. */
function isInZone(name: string, zone: string): boolean {
  return toAbsolute(name).endsWith(toAbsolute(`.${zone}`))
}

function toAbsolute(name: string): string {
  return name.toLowerCase().replace(/\.?$/, '.')
}
