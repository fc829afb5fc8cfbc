/**
 * The default group in the two forms in which texts name a service's group: `GROUP@@NAME`, and
 * `NAME in NAMESPACE / GROUP`. A group whose name only contains `DEFAULT_GROUP` does not match.
 */
const DEFAULT_GROUP_IN_TEXT = /(?<![\w.:-])DEFAULT_GROUP@@| \/ DEFAULT_GROUP(?=[,:]?(?:\s|$))/g

/** Rewords a text for people, who need not know of groups until a service is in another one. */
export function withoutDefaultGroup(text: string): string {
  return text.replaceAll(DEFAULT_GROUP_IN_TEXT, '')
}
