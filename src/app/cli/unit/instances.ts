import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { dirname, join } from 'node:path'
import { groupedName } from '../../../core/registry/state.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, systemErrorCode } from '../../../kernel/errors.ts'
import { asObjects, asString, parseJson } from '../../../kernel/json.ts'
import type { FileService } from '../apply/read-files.ts'
import type { UnitArgs } from './usage.ts'
import { unchecked, type Unchecked } from '../../../kernel/encode-params.ts'

const OWNER_LENGTH_MAX = 128
const HASH_LENGTH = 8

/** An instance of a unit, in the form of the API parameters that identify it. */
export type UnitInstance = Readonly<
  Record<'namespaceId' | 'serviceName' | 'clusterName' | 'ip', string> & { port: Unchecked }
>

/**
 * Returns the owner label of a unit's instances and drains. The label uses the host's address,
 * because cloned hosts can share a name and would prune each other's instances, and because a host
 * that inherits an address must be able to end its predecessor's drain.
 */
export function ownerOf(localAddress: string, unit: string): string {
  const isLoopback = localAddress.startsWith('127.') || localAddress === '::1'
  const label = `${isLoopback ? hostname() : localAddress}/${unit}`
  const valid = label.replaceAll(/[^\w.:/@-]/g, '_')
  if (valid === label && label.length <= OWNER_LENGTH_MAX) return label
  const hash = createHash('sha256').update(label).digest('hex').slice(0, HASH_LENGTH)
  return `${valid.slice(0, OWNER_LENGTH_MAX - HASH_LENGTH - 1)}-${hash}`
}

export function listInstances(services: readonly FileService[]): readonly UnitInstance[] {
  return services.flatMap(({ ref, definition }) =>
    definition.instances.map(({ ip, port, cluster }) => ({
      namespaceId: ref.namespace,
      serviceName: groupedName(ref),
      clusterName: cluster,
      ip,
      port: unchecked(String(port)),
    })),
  )
}

export function describeInstance({ serviceName, ip, port }: UnitInstance): string {
  return `${serviceName.replace(/^.*?@@/, '')} ${formatAddress(ip, port)}`
}

/**
 * Records the applied instances in the unit's runtime directory, so that they can be drained after
 * the service file has been edited or removed.
 */
export function saveInstances(instances: readonly UnitInstance[], args: UnitArgs): void {
  const path = statePath(args)
  if (path === undefined) return
  mkdirSync(dirname(path), { recursive: true })
  // A reload can run at the same time as a retry.
  const temporary = `${path}.${process.pid}`
  writeFileSync(temporary, JSON.stringify(instances))
  renameSync(temporary, path)
}

/** Returns the given instances and the recorded ones, without duplicates. */
export function withSavedInstances(
  instances: readonly UnitInstance[],
  args: UnitArgs,
): readonly UnitInstance[] {
  const all = [...instances, ...readSavedInstances(args)]
  return [...new Map(all.map((instance) => [JSON.stringify(instance), instance])).values()]
}

function readSavedInstances(args: UnitArgs): readonly UnitInstance[] {
  const path = statePath(args)
  try {
    return asObjects<UnitInstance>(
      path === undefined ? [] : parseJson(readFileSync(path, 'utf8')),
    ).map((saved) => ({
      namespaceId: asString(saved.namespaceId),
      serviceName: asString(saved.serviceName),
      clusterName: asString(saved.clusterName),
      ip: asString(saved.ip),
      port: unchecked(asString(saved.port)),
    }))
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return []
    throw error
  }
}

function statePath({ env, unit }: UnitArgs): string | undefined {
  const directory = env['RUNTIME_DIRECTORY']
  return directory === undefined ? undefined : join(directory, unit, 'instances.json')
}

/** Rethrows any error except that the instance is not registered. */
export function ignoreNotFound(error: unknown): undefined {
  if (error instanceof CairnError && error.code === 'not_found') return undefined
  throw error
}
