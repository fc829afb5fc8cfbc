import { defineNoun, type Noun } from '../nouns.ts'

export const WEBHOOK_NOUN: Noun = defineNoun({
  name: 'webhook',
  summary: 'notifications of outages and changes',
  subcommands: {
    list: {
      synopsis: '',
      summary: 'list queued and last deliveries; exit 1 if a webhook is failing',
    },
    test: { synopsis: 'NAME', summary: 'send a test notification; exit 1 if delivery fails' },
  },
  notes: `  To add a webhook, add a section [notify.NAME] with url = "https://..." to the
  settings file. Such a webhook can be tested without a running server.
`,
})
