/**
 * Returns true if a version precedes a release, by their major, minor and patch numbers. Text after
 * those numbers, such as a build, is ignored. Returns false if the version is unreadable.
 */
export function isVersionBefore(version: string, release: string): boolean {
  const numbers = /^\d+\.\d+\.\d+/.exec(version)?.[0].split('.').map(Number)
  if (numbers === undefined) return false
  const differences = release.split('.').map((part, i) => (numbers[i] ?? 0) - Number(part))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}
