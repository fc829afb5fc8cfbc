import { expect, test } from 'vitest'
import { COMMAND_SPECS } from '../../../src/app/cli/command-table.ts'

/** Some verbs name the verb to use instead. */
const REFUSAL = /does not apply to|applies only to|^to change roles, use|^usage: cairn cluster join/

test.each([...COMMAND_SPECS].filter(([, { subcommands }]) => subcommands !== undefined))(
  'each verb of %s refuses the flags of its other verbs',
  (_, spec) => {
    for (const [verb, { flags, synopsis = '' }] of Object.entries(spec.subcommands ?? {})) {
      // The required arguments, such as NAME, or the first of several choices.
      const args = synopsis
        .replaceAll(/\[.*?\]|\|\S+/g, '')
        .split(' ')
        .filter(Boolean)
      const words = verb === 'gray' ? [verb, 'show', 'DATAID'] : [verb, ...args]
      const own = { ...spec.flags, ...flags }
      for (const flag of Object.keys(spec.allFlags).filter((other) => !(other in own))) {
        const result = spec.parse(words, new Map([[flag, 'true']]), {})
        expect(result, `${verb} --${flag}`).toMatch(REFUSAL)
      }
    }
  },
)
