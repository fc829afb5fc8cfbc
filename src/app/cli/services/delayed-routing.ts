import { ignore } from '../../../kernel/errors.ts'
import type { Form } from '../../remote/api-client.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { findService } from './resolve-service.ts'

/** Warns if a service's routing misses its Nacos clients. It is advice, so its lookup may fail. */
export async function warnOfDelayedRouting(
  params: Form,
  context: ClientCommandContext,
): Promise<void> {
  const service = await findService(context.url, { ...params, limit: '1' }).catch(ignore)
  if (service?.isRoutingDelayed !== true) return
  const problem = 'Nacos clients ignore this until all members are upgraded'
  warn(context, `${problem}; to change that, give the service nacos_routing=true`)
}
