import { lineOf, readSources } from './tree.ts'

/** The one file that decides from an instance's `enabled` and `drain` whether it is in service. */
const DECIDER = 'src/core/routing/instance-status.ts'

/**
 * The other files and folders that may read those fields. None of them decides who gets traffic. If
 * new code needs that decision, call `trafficOf` or a function of `DECIDER`, and add no row.
 */
const OTHER_READERS: Readonly<Record<string, string>> = {
  'src/core/registry/': 'defines, compares and stores the fields',
  'src/core/distro/': 'merges the versions of two members',
  'src/core/history/': 'records and prints their changes',
  'src/core/routing/impact.ts': 'edits them as an intended change would',
  'src/core/bridge/remote-instance.ts': 'copies them from and to another registry',
  'src/core/bridge/persistent-changes.ts': 'copies their changes from another registry',
  'src/core/releases/export-definition.ts': 'prints them in a service file',
  'src/core/releases/plan.ts': 'compares them with a service file',
  'src/core/nacos/encode-instance.ts': 'prints them',
  'src/core/nacos/parse-instance.ts': 'parses them',
  'src/core/nacos/parse-batch.ts': 'parses an update of them',
  'src/engine/rules/': 'writes the rules',
  'src/engine/naming/': 'writes the registrations',
  'src/engine/history/recent-change.ts': 'names their changes',
}

/** Matches a property access or a destructured name, but no call and no key of a literal. */
const READ = /(?<=\.|[{,]\s*)(enabled|drain)\b(?!\??:|\()/g
/** Matches a field that is destructured under another name, as in `{ enabled: isOn } = instance`. */
const RENAMED_READ = /\b(enabled|drain): \w+[^{}()]*\}(?: =|: \w|\) =>)/g

/** Checks that no output decides for itself whether an instance is in service. */
export function checkTrafficReaders(root: string): readonly string[] {
  const allowed = [DECIDER, ...Object.keys(OTHER_READERS)]
  return readSources(root, ['src/core', 'src/engine'])
    .filter(({ path }) => !allowed.some((prefix) => path.startsWith(prefix)))
    .flatMap(({ path, bare }) =>
      [...bare.matchAll(READ), ...bare.matchAll(RENAMED_READ)].map(
        ({ index, 1: field }) => `${path}:${lineOf(bare, index)} reads ${field}: ask ${DECIDER}`,
      ),
    )
}
