import type { Form } from '../../remote/api-client.ts'
import type { ServiceArgs, ScopedName } from './usage.ts'

/** Returns the API parameters that identify the service named on the command line. */
export function serviceParams({ name, flags }: ScopedName): Form {
  return {
    serviceName: name,
    namespaceId: flags.get('namespace') ?? '',
    groupName: flags.get('group') ?? '',
  }
}

/** Returns the API parameters that identify the instance named on the command line. */
export function instanceParams(args: ServiceArgs): Form {
  const { ip = '', port = '' } = args.address ?? {}
  return { ...serviceParams(args), ip, port, clusterName: args.flags.get('cluster') ?? '' }
}
