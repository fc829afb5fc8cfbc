import { typeName } from '../../../core/dns/rdata/type-names.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { exportRecords } from '../../../engine/records/export-records.ts'
import { isOn } from '../flags.ts'
import { formatHostsFile } from './hosts-file.ts'
import type { RecordArgs } from './usage.ts'
import { readSavedRecords } from '../backup/contents.ts'

/** Returns what `cairn record export` would have printed when a backup was made. */
export async function exportSavedRecords(
  backup: string,
  { positionals: [zone], flags }: RecordArgs,
): Promise<string> {
  const tree = await readSavedRecords(backup, flags.get('identity'))
  const apex = zone === undefined ? undefined : parseZoneName(zone)
  if (isOn(flags, 'hosts')) {
    const nodes = apex === undefined ? [...tree.nodes.values()] : tree.listSubtree(apex)
    return formatHostsFile(
      nodes.flatMap(({ name, entry }) =>
        Array.from(
          entry?.sets ?? [],
          ({ type, values, reverse = [], short = false, note = null }) => {
            return { name, type: typeName(type), values, reverse, short, note }
          },
        ),
      ),
    )
  }
  const steps = exportRecords(tree, apex, () => true)
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value
}
