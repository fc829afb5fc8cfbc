// The warnings are advice, so a failed lookup is no error.
import { BRIDGE_APP_NAME } from '../../../core/bridge/remote-instance.ts'
import { POLICY_KEYS } from '../../../core/registry/policy-keys.ts'
import { ignore } from '../../../kernel/errors.ts'
import { callRoute, type Form } from '../../remote/api-client.ts'
import { countOf, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { findService } from './resolve-service.ts'

const SETTING = 'nacos_routing=true'

/** The subscribers of a service that get its registered instances, whatever the routing. */
interface UnroutedSubscribers {
  readonly dnsName: string
  readonly applications: number
  /** No key changes the lists of bridges. */
  readonly bridges: number
}

/** Warns if a service has Nacos subscribers that ignore its route, split and standbys. */
export async function warnOfIgnoredRouting(
  params: Form,
  context: ClientCommandContext,
): Promise<void> {
  const unrouted = await countUnrouted(context.url, params).catch(ignore)
  if (unrouted === undefined || unrouted.applications === 0) return
  const subscribers = `${countOf(unrouted.applications, 'Nacos subscriber')} of ${unrouted.dnsName}`
  const advice = `to change that, give the service ${SETTING}`
  warn(context, `${subscribers} will ignore routes, splits and standbys; ${advice}`)
}

/** Warns if a service has Nacos subscribers that ignore a drain without `--nacos`. */
export async function warnOfIgnoredDrain(
  params: Form,
  context: ClientCommandContext,
): Promise<void> {
  const { applications = 0, bridges = 0 } =
    (await countUnrouted(context.url, params).catch(ignore)) ?? {}
  if (applications + bridges === 0) return
  const subscribers = countOf(applications + bridges, 'Nacos subscriber')
  const advice = `add --nacos${applications > 0 ? `, or give the service ${SETTING}` : ''}`
  warn(context, `${subscribers} can still use the instance; to prevent that, ${advice}`)
}

/** Returns true if a service's Nacos clients are known to follow its routing. */
export async function isNacosRouted(url: string, params: Form): Promise<boolean> {
  const service = await findService(url, { ...params, limit: '1' }).catch(ignore)
  return hasRoutingKey(service?.metadata)
}

function hasRoutingKey(metadata: Readonly<Record<string, string>> = {}): boolean {
  return metadata[POLICY_KEYS.nacos_routing.key] === 'true'
}

async function countUnrouted(url: string, params: Form): Promise<UnroutedSubscribers | undefined> {
  const service = await findService(url, { ...params, limit: '1' })
  if (service === undefined) return undefined
  const response = await callRoute(url, 'GET /service/clients', params)
  const { clients } = response
  const bridges = clients.filter(({ app }) => app === BRIDGE_APP_NAME).length
  const applications = hasRoutingKey(service.metadata) ? 0 : clients.length - bridges
  return { dnsName: service.dns, applications, bridges }
}
