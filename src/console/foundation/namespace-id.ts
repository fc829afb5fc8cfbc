/**
 * The ID of the built-in namespace, which cannot be renamed or deleted.
 *
 * Inside the console, this is its only spelling, so namespace IDs can be compared with `===`.
 * Cairn's own routes use the same spelling. The console's URLs and Nacos' routes may leave the ID
 * empty instead, so pass an ID from those sources through `normalizeNamespaceId`.
 */
export const PUBLIC_NAMESPACE_ID = 'public'

/** Returns the console's spelling of an ID from outside, where no ID means `public`. */
export function normalizeNamespaceId(id: string | null): string {
  return id || PUBLIC_NAMESPACE_ID
}
