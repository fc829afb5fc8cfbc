import type { ServiceArgs, ScopedName } from './usage.ts'
import type { InstanceParams, ServiceParams } from '../../../api/sent-params.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

/** Returns the API parameters that identify the service named on the command line. */
export function serviceParams({ name, flags }: ScopedName): ServiceParams {
  return {
    serviceName: name,
    namespaceId: flags.get('namespace') ?? '',
    groupName: flags.get('group') ?? '',
  }
}

/** Returns the API parameters that identify the address named on the command line. */
export function addressParams(
  args: ServiceArgs,
): Omit<InstanceParams, 'clusterName' | 'cluster' | 'ephemeral'> {
  const { ip = '', port } = args.address ?? {}
  return { ...serviceParams(args), ip, port: unchecked(port) }
}

/** Returns the API parameters that identify the instance named on the command line. */
export function instanceParams(args: ServiceArgs): InstanceParams {
  return { ...addressParams(args), clusterName: args.flags.get('cluster') ?? '' }
}
