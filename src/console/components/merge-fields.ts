/** The values of a form or a stored object, by field. An absent field has no value. */
export type Fields<Value> = Readonly<Record<string, Value>>

/** Returns the fields whose values differ, including those that only one side has. */
export function changedFields<Value>(from: Fields<Value>, to: Fields<Value>): readonly string[] {
  const before = new Map(Object.entries(from))
  const after = new Map(Object.entries(to))
  return [...new Set([...before.keys(), ...after.keys()])].filter(
    (field) => JSON.stringify(before.get(field)) !== JSON.stringify(after.get(field)),
  )
}

/** Applies the changes from `loaded` to `edited` to the `current` fields. The changes win. */
export function mergeFields<Value>(
  loaded: Fields<Value>,
  edited: Fields<Value>,
  current: Fields<Value>,
): Fields<Value> {
  const mine = new Set(changedFields(loaded, edited))
  return Object.fromEntries([
    ...Object.entries(current).filter(([field]) => !mine.has(field)),
    ...Object.entries(edited).filter(([field]) => mine.has(field)),
  ])
}
