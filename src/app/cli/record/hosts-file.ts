import type { RecordSetJson } from '../../../api/records.ts'

/** Writes stored records as a hosts file. Those that it cannot express become comments. */
export function formatHostsFile(
  sets: readonly Pick<RecordSetJson, 'name' | 'type' | 'values' | 'reverse' | 'short' | 'note'>[],
): string {
  // A hosts file gives the PTR to the first line of an address.
  const [first, later, others]: [string[], string[], string[]] = [[], [], []]
  for (const set of sets) {
    const name = set.name.slice(0, -1)
    const { type } = set
    const names = set.short ? `${name} ${name.split('.', 1)[0]}` : name
    const note = set.note ? `\t# ${set.note}` : ''
    for (const value of set.values) {
      if ((type !== 'A' && type !== 'AAAA') || name.startsWith('*')) {
        others.push(`# ${name} ${type} ${value}${note}`)
      } else {
        const lines = set.reverse.includes(value) ? first : later
        lines.push(`${value}\t${names}${note}`)
      }
    }
  }
  return [...first, ...later, ...others].map((line) => `${line}\n`).join('')
}
