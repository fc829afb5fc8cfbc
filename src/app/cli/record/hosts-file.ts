import type { RecordSetJson } from '../../../api/records.ts'
import { asString, asStrings, type Unvalidated } from '../../../kernel/json.ts'

/** Writes the stored records as a hosts file. Those that it cannot express become comments. */
export function formatHostsFile(sets: readonly Unvalidated<RecordSetJson>[]): string {
  // A hosts file gives the PTR to the first line of an address.
  const [first, later, others]: [string[], string[], string[]] = [[], [], []]
  for (const set of sets.filter(({ source }) => source === 'stored')) {
    const name = asString(set.name).slice(0, -1)
    const type = asString(set.type)
    const names = set.short === true ? `${name} ${name.split('.', 1)[0]}` : name
    const note = set.note ? `\t# ${asString(set.note)}` : ''
    for (const value of asStrings(set.values)) {
      if ((type !== 'A' && type !== 'AAAA') || name.startsWith('*')) {
        others.push(`# ${name} ${type} ${value}${note}`)
      } else {
        const lines = asStrings(set.reverse).includes(value) ? first : later
        lines.push(`${value}\t${names}${note}`)
      }
    }
  }
  return [...first, ...later, ...others].map((line) => `${line}\n`).join('')
}
