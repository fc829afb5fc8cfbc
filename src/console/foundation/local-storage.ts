/**
 * Reads a value from local storage. Returns undefined if it is absent or storage is unavailable.
 */
export function readLocalStorage(name: string): string | undefined {
  try {
    return localStorage.getItem(`cairn.${name}`) ?? undefined
  } catch {
    return undefined
  }
}

export function writeLocalStorage(name: string, value: string | undefined): void {
  try {
    if (value === undefined) localStorage.removeItem(`cairn.${name}`)
    else localStorage.setItem(`cairn.${name}`, value)
  } catch {
    // Storage is unavailable or full, so the value is not persisted.
  }
}

/** Returns the names of all values that the console has stored. */
export function listLocalStorage(): readonly string[] {
  try {
    return Object.keys(localStorage).flatMap((key) => /^cairn\.(.*)/s.exec(key)?.[1] ?? [])
  } catch {
    return []
  }
}
