/**
 * A check's *target* is the host and port to which it connects. If the check has a port of its own,
 * two instances on one host can share a target. One result then stands for both, although only one
 * of their programs can have answered.
 *
 * Two cases are no fault. Entries with the same address and port are one instance. And an instance
 * that is checked on its own port has answered itself, whoever else is checked there.
 */
import { formatAddress } from '../../kernel/address.ts'
import type { Instance } from '../registry/instance.ts'
import { canonicalHostOf } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import { healthCheckOf } from './check.ts'

type Service = Pick<RegistryService, 'instances' | 'settings'>

/** An instance whose check may be answered by the program of another instance. */
export interface SharedTarget {
  readonly instance: Instance
  /** As `host:port`. */
  readonly target: string
}

/**
 * Returns the instances of a service that share their target with another of its instances. With
 * `before`, the instances of that earlier version count as others too, because their programs still
 * run while a release replaces them.
 */
export function findSharedTargets(service: Service, before?: Service): readonly SharedTarget[] {
  const checkedElsewhere = listTargets(service, false)
  if (checkedElsewhere.length === 0) return []
  const all = [service, ...(before ? [before] : [])].flatMap((it) => listTargets(it, true))
  const portsByTarget = new Map<string, Set<number>>()
  for (const { instance, target } of all)
    portsByTarget.getOrInsertComputed(target, () => new Set()).add(instance.port)
  return checkedElsewhere.filter(({ target }) => (portsByTarget.get(target)?.size ?? 0) > 1)
}

function listTargets(
  { instances, settings }: Service,
  includesOwnPorts: boolean,
): readonly SharedTarget[] {
  return instances.list.flatMap((instance) => {
    const port = healthCheckOf(instance, settings)?.port
    if (port === undefined || (port === instance.port && !includesOwnPorts)) return []
    return { instance, target: formatAddress(canonicalHostOf(instance), port) }
  })
}
