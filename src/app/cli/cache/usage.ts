import { defineCommand, OUTPUT_FLAG } from '../define-command.ts'
import type { CommandUsage } from '../command-types.ts'

export const CACHE_NOUN: CommandUsage = defineCommand({
  name: 'cache',
  summary: 'flush the cache of forwarded DNS answers',
  flags: OUTPUT_FLAG,
  subcommands: {
    flush: {
      synopsis: '[NAME]',
      summary: 'drop NAME and the names below it, or all names; exit 1 if a member is missed',
    },
  },
  notes: [
    {
      verbs: ['flush'],
      text: `  A flush reaches all members. It also drops the stale answers that Cairn serves
  while upstream servers are down. To see a cached answer, run cairn why NAME.
`,
    },
  ],
})
