import type { CommandUsage } from '../command-types.ts'
import type { FlagValues } from '../flags.ts'
import { defineCommand, parseArguments, valueFlag } from '../define-command.ts'

const INSTALLED_RUNBOOK = 'file:///usr/share/doc/cairn/docs/operations/alerts.md'

type PrometheusFlag = 'job' | 'user' | 'runbook'

export const PROMETHEUS_USAGE: CommandUsage<'job' | 'rules', PrometheusFlag> = defineCommand({
  name: 'prometheus',
  summary: 'print the Prometheus scrape job or the alert rules',
  subcommands: {
    job: {
      synopsis: '',
      summary: 'print an entry for scrape_configs with all members and a new API key',
      flags: {
        user: valueFlag('NAME', 'owner of the key, created if missing; default: prometheus'),
      },
    },
    rules: {
      synopsis: '',
      summary: 'print the alert rules',
      flags: {
        runbook: valueFlag(
          'URL',
          'your copy of docs/operations/alerts.md; default: the file in /usr/share/doc/cairn',
        ),
      },
    },
  },
  flags: {
    job: valueFlag('NAME', 'name of the job; default: cairn. Give each cluster its own name'),
  },
  notes: [
    {
      verbs: ['job'],
      text: `  Run job as an administrator. The key that it creates may read only metrics.
`,
    },
    {
      verbs: ['rules'],
      text: `  You can run rules without a server.
`,
    },
  ],
})

/** The parsed arguments of `cairn prometheus`. */
export type PrometheusArgs =
  | { readonly verb: 'job'; readonly job: string; readonly user: string }
  | { readonly verb: 'rules'; readonly job: string; readonly runbook: string }

/** Parses the arguments of `cairn prometheus`. Returns an error message if they are invalid. */
export function parsePrometheusCommand(
  words: readonly string[],
  flags: FlagValues<PrometheusFlag>,
): PrometheusArgs | string {
  const args = parseArguments(PROMETHEUS_USAGE, words, flags)
  if (typeof args === 'string') return args
  const { verb } = args
  const job = flags.get('job') ?? 'cairn'
  // The name is inserted into PromQL and YAML without escaping.
  if (!/^\w[\w./-]*$/.test(job)) return '--job may contain only letters, digits and _ . / -'
  if (verb === 'job') return { verb, job, user: flags.get('user') ?? 'prometheus' }
  const runbook = URL.parse(flags.get('runbook') ?? INSTALLED_RUNBOOK)
  // Prometheus expands braces in an annotation.
  if (runbook === null || !runbook.href.includes('://') || /[{}]/.test(runbook.href))
    return '--runbook must be an absolute URL, such as https://wiki.example.com/cairn/alerts'
  runbook.hash = ''
  return { verb, job, runbook: runbook.href }
}
