import { readFileSync } from 'node:fs'

const RULES = new URL('../../../../grafana/alerts/cairn.rules.yml', import.meta.url)

/** A metric or recorded series, with the opening brace of its selector if it has one. */
const SERIES = /\b(cairn[_:][a-z_:]+)(\{)?/g
/** The lines that contain no selector, or one that takes its job from the alert. */
const UNSCOPED_LINE = /^\s*(?:#|- record:)|\{\{|\}\}/

/**
 * Returns the shipped alert rules, restricted to one job and with absolute links to the runbook.
 * The restriction lets one Prometheus load the rules once for each cluster.
 */
export function renderRules(job: string, runbook: string): string {
  const matcher = `job="${job}"`
  const scope = (_: string, name: string, brace: string | undefined): string =>
    `${name}{${matcher}${brace === undefined ? '}' : ', '}`
  const lines = readFileSync(RULES, 'utf8')
    .replace(/^(?:#.*\n)+/, `# Alert rules for the job ${job}, from cairn prometheus rules.\n`)
    .split('\n')
    .map((line) => (UNSCOPED_LINE.test(line) ? line : line.replaceAll(SERIES, scope)))
  // These come last, because a job or an address may look like the name of a series.
  return lines
    .join('\n')
    .replaceAll('job="cairn"', matcher)
    .replaceAll(/(?<=runbook_url: )[^#\n]+/g, () => runbook)
}
