/**
 * Returns true for any spelling of the query with which Nacos tests for a writable primary. For
 * this query, the check fails if the server is read-only. Any other query only has to succeed.
 */
export function isReadOnlyQuery(query: string): boolean {
  const words = query
    .toLowerCase()
    .split(/[\s;='"`]+/)
    .filter(Boolean)
    .join(' ')
  return /^show (?:global )?variables (?:where variable_name (?:like )?|like )read_only$/.test(
    words,
  )
}
