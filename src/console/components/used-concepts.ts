/**
 * Groups, clusters and the two kinds of instance come from Nacos, and many sites use none of them.
 * A page shows such a concept only if the rows that it has loaded use it.
 */

export function usesGroups(services: readonly { readonly group: string }[]): boolean {
  return services.some(({ group }) => group !== 'DEFAULT_GROUP')
}

export function usesClusters(instances: readonly { readonly cluster: string }[]): boolean {
  return instances.some(({ cluster }) => cluster !== 'DEFAULT')
}

/** Returns true if it matters whether an instance is ephemeral or persistent. */
export function usesKinds(instances: readonly { readonly isEphemeral: boolean }[]): boolean {
  return instances.some(({ isEphemeral }) => isEphemeral)
}
