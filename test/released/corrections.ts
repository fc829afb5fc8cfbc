import type { Correction } from './compare-listings.ts'

/** The wrong results of each release that have been corrected since. */
export const CORRECTIONS: Readonly<Record<string, readonly Correction[]>> = {
  '0.7.0': [
    {
      wrongResult: 'a check did not find an include that begins with `..`',
      command: `cairn config watch app.yaml --to etc/site/b.yaml --once --check 'test -f "\${NEW_FILE%/*}/../common"'`,
      before: '[exit 1]\n',
      after: '',
    },
  ],
  '0.10.0': [
    withoutAliasNote('cairn record show git.outage.example', 'target has no healthy instance'),
    withoutAliasNote('cairn record show wiki.outage.example', 'target missing'),
    withoutAliasNote('cairn record list --zone outage.example', 'target has no healthy instance'),
    withoutAliasNote('cairn record list --zone outage.example', 'target missing'),
  ],
}

function withoutAliasNote(command: string, note: string): Correction {
  const wrongResult = "during an outage, an alias's row did not end with its value as in 0.9.0"
  return { wrongResult, command, before: `  ${note}\n`, after: '\n' }
}
