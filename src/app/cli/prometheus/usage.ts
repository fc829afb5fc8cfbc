import type { CommandUsage } from '../command-types.ts'
import { checkArguments, unknownVerbMessage } from '../flags.ts'

const VERBS = ['job', 'rules'] as const
const INSTALLED_RUNBOOK = 'file:///usr/share/doc/cairn/docs/operations/alerts.md'

export const PROMETHEUS_USAGE: CommandUsage = {
  usage: 'prometheus job|rules',
  summary: 'print the Prometheus scrape job or the alert rules',
  verbs: VERBS,
  flags: { job: undefined, user: undefined, runbook: undefined },
  details: `  job      print an entry for scrape_configs with all members and a new API key that
           may read only metrics. Needs an administrator
             --user NAME      owner of the key, created if missing; default: prometheus
  rules    print the alert rules. Needs no server
             --runbook URL    web address of your copy of docs/operations/alerts.md;
                              default: the file in /usr/share/doc/cairn

  --job NAME    name of the job; default: cairn. Give each cluster its own name
`,
}

/** The parsed arguments of `cairn prometheus`. */
export type PrometheusArgs =
  | { readonly verb: 'job'; readonly job: string; readonly user: string }
  | { readonly verb: 'rules'; readonly job: string; readonly runbook: string }

/** Parses the arguments of `cairn prometheus`. Returns an error message if they are invalid. */
export function parsePrometheusCommand(
  [name = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): PrometheusArgs | string {
  const verb = VERBS.find((candidate) => candidate === name)
  if (verb === undefined) return unknownVerbMessage('prometheus', name, VERBS)
  const error = checkArguments(`prometheus ${verb}`, '', positionals, PROMETHEUS_USAGE.flags, flags)
  if (error !== undefined) return error
  const foreign = verb === 'job' ? 'runbook' : 'user'
  if (flags.has(foreign)) return `prometheus ${verb} has no flag --${foreign}`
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
