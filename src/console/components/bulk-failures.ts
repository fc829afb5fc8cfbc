import { defineTexts, number } from '../i18n.ts'

/** The most names that a message lists for one reason, and the most reasons. */
const LISTED_MAX = 5

const texts = defineTexts(
  {
    list: (names: readonly string[], more: number) =>
      names.join(', ') + (more === 0 ? '' : ` and ${number(more)} more`),
    otherReasons: (count: number) => `${number(count)} more failed for other reasons.`,
  },
  {
    list: (names, more) => names.join('、') + (more === 0 ? '' : `，另有 ${number(more)} 个`),
    otherReasons: (count) => `另有 ${number(count)} 个因其他原因失败。`,
  },
)

/** Lists the first names, and counts the others. */
export function listSome(names: readonly string[]): string {
  return texts().list(names.slice(0, LISTED_MAX), Math.max(0, names.length - LISTED_MAX))
}

/**
 * Words the failures of an action on many items, given the reason for each item's name. Returns one
 * line for each reason, such as `G/a, G/b: Cannot reach the server.`
 */
export function describeFailures(reasons: ReadonlyMap<string, string>): readonly string[] {
  const groups = [...Map.groupBy(reasons.keys(), (name) => reasons.get(name))]
  const lines = groups
    .slice(0, LISTED_MAX)
    .map(([reason, names]) => `${listSome(names.toSorted())}: ${reason}`)
  const unlisted = groups.slice(LISTED_MAX).flatMap(([, names]) => names).length
  return unlisted === 0 ? lines : [...lines, texts().otherReasons(unlisted)]
}
