import type { Form } from '../config/api.ts'
import type { ServiceAsked } from './usage.ts'

/** Which instance, in the words of Nacos' API. */
export function formOf({ name, address, flags }: ServiceAsked): Form & {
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
