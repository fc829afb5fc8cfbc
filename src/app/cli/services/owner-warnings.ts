import type { ServiceResponse } from '../../../api/services.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'

/** Warns that the service files of `owners` declare `subject`. */
export function warnOfOwners(
  context: ClientCommandContext,
  subject: string,
  owners: readonly string[],
): void {
  const names = [...new Set(owners)].filter((name) => name !== '').join(', ')
  if (names === '') return
  warn(
    context,
    `the service file of ${names} declares ${subject}; the next cairn apply will undo this change`,
  )
}

/** Warns of each changed policy key that a service file declares. */
export function warnOfOwnedKeys(
  context: ClientCommandContext,
  service: ServiceResponse | undefined,
  changed: readonly string[],
): void {
  for (const key of changed) {
    const owners = (service?.owners ?? []).filter(({ keys }) => keys.includes(key))
    warnOfOwners(
      context,
      key,
      owners.map(({ name }) => name),
    )
  }
}
