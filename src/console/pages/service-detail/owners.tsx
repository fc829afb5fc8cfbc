import type { InstanceJson, ServiceResponse } from '../../../api/services.ts'
import { Icon } from '../../components/icon.tsx'
import { totalInstances } from '../../components/instance-dots.tsx'
import { ownerTexts } from './admin-texts.ts'

/** Returns the owners whose service files set a key that passes `matches`. */
export function policyOwners(
  { owners }: ServiceResponse,
  matches: (key: string) => boolean,
): readonly string[] {
  return owners.filter(({ keys }) => keys.some(matches)).map(({ name }) => name)
}

/** Returns the owner whose service file lists the instance, as a list of at most one. */
export function instanceOwners({ metadata, isEphemeral }: InstanceJson): readonly string[] {
  const owner = metadata['cairn.owner']
  return owner === undefined || isEphemeral ? [] : [owner]
}

/**
 * Returns the owner whose service file lists every instance. Returns undefined if the owners
 * differ, if an instance has none, or if the response omits instances, whose owners are unknown.
 */
export function findSharedOwner(service: ServiceResponse): string | undefined {
  if (!sharedOwners.has(service)) sharedOwners.set(service, compareOwners(service))
  return sharedOwners.get(service)
}

/** Every row asks for the shared owner, so the instances are compared only once per response. */
const sharedOwners = new WeakMap<ServiceResponse, string | undefined>()

function compareOwners(service: ServiceResponse): string | undefined {
  const { instances } = service
  const [owner] = instances[0] === undefined ? [] : instanceOwners(instances[0])
  if (owner === undefined || instances.length < totalInstances(service)) return undefined
  return instances.every((instance) => instanceOwners(instance)[0] === owner) ? owner : undefined
}

/** Names the owner of all instances once, so that the tags in their rows show only differences. */
export function SharedOwnerNote({ service }: { service: ServiceResponse }) {
  const owner = findSharedOwner(service)
  if (owner === undefined) return null
  const { shared, warning } = ownerTexts()
  return (
    <p class="shared-owner" title={warning(owner)}>
      {shared(owner)}
    </p>
  )
}

/** Marks a value that a service file sets. */
export function OwnerMark({ owners }: { owners: readonly string[] }) {
  if (owners.length === 0) return null
  const { mark, warning } = ownerTexts()
  const names = owners.join(', ')
  return (
    <span class="tag long" title={warning(names)}>
      {mark(names)}
    </span>
  )
}

/** Warns that the next `cairn apply` overwrites the value that is being edited. */
export function OwnerWarning({ owners }: { owners: readonly string[] }) {
  if (owners.length === 0) return null
  return (
    <p class="note warn">
      <Icon name="warn" />
      <span>{ownerTexts().warning([...new Set(owners)].join(', '))}</span>
    </p>
  )
}

/** Appends the warning of `OwnerWarning` to the text of a confirmation. */
export function withOwnerWarning(text: string, owners: readonly string[]): string {
  return owners.length === 0 ? text : `${text} ${ownerTexts().warning(owners.join(', '))}`
}
