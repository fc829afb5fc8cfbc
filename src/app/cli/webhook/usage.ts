import { defineCommand, OUTPUT_FLAG } from '../define-command.ts'
import type { CommandUsage } from '../command-types.ts'

export const WEBHOOK_NOUN: CommandUsage = defineCommand({
  name: 'webhook',
  summary: 'notifications of outages and changes',
  flags: OUTPUT_FLAG,
  subcommands: {
    list: {
      synopsis: '',
      summary: 'list queued and last deliveries; exit 1 if a webhook is failing',
    },
    test: { synopsis: 'NAME', summary: 'send a test notification; exit 1 if delivery fails' },
  },
  notes: [
    {
      verbs: 'all',
      text: `  To add a webhook, add a section [notify.NAME] with url = "https://..." to the
  settings file.
`,
    },
    {
      verbs: ['test'],
      text: `  You can test a webhook of the settings file without a running server.
`,
    },
  ],
})
