// record-inputs.ts VERSION: runs the examples of a release's manual and random service files with
// its own command line and server, and writes those that it accepts to VERSION/inputs.jsonl.

import { execSync } from 'node:child_process'
import { globSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { array, constantFrom, dictionary, noBias, record, sample, uniqueArray } from 'fast-check'
import { stringify } from 'smol-toml'
import { play, type Outcome, type Scenario, type Step, type Version } from './play-inputs.ts'
import { RELEASES } from './releases.ts'

const RANDOM_SCENARIOS = 120
const BLOCK = /(?:<!-- test:file name="([^"]+)" -->\s*)?^```(toml|sh)\n([\s\S]*?)^```$/gm
const VERBS = 'apply|register|instance|service (?:add|set|delete)|canary|export'
const COMMAND = new RegExp(String.raw`^(?:\./)?cairn ((?:${VERBS}) [^#|>\n]*)`, 'gm')
const SELECTOR = /`((?:\*|[\w.]+=[^\s`]+))`/g

/**
 * Returns a page's service files and service commands, and its selectors if it is about routing.
 */
function scenarioOfPage(title: string, page: string): Scenario {
  const files = new Map<string, string>()
  const steps: Step[] = []
  for (const [, name, language, text = ''] of page.matchAll(BLOCK)) {
    // The files that hold secrets do not exist.
    const file = text.replaceAll(/, (?:password|ca)_file = "[^"]*"/g, '')
    if (name !== undefined) files.set(name, file)
    else if (language === 'toml' && /^\[service\b/m.test(text)) {
      steps.push({ file, argv: ['apply', 'FILE', '--force'] })
    }
    for (const [, line = ''] of language === 'sh' ? text.matchAll(COMMAND) : []) {
      // Waiting would need real time.
      const words = line
        .replaceAll(/'| --wait/g, '')
        .trim()
        .split(/ +/)
      const argv = words.map((word) => (files.has(word) ? 'FILE' : word))
      steps.push({ file: files.get(words[1] ?? ''), argv })
    }
  }
  for (const [, selector] of /routing|canary/.test(title) ? page.matchAll(SELECTOR) : []) {
    steps.push({ argv: ['service', 'add', `selector-${steps.length}`, `route=${selector}`] })
  }
  const names = page.matchAll(/(?<![\w.-])([a-z][\w-]*)\.nacos\b/g).map(([, name = '']) => name)
  return { title, names: [...new Set(names)], steps }
}

/** Returns sequences of service files that share few names, so that names move and collide. */
async function randomScenarios(): Promise<readonly Scenario[]> {
  const services = ['blue', 'green', 'live']
  const values = ['v1', 'v2', 'v1', 'v2', 'a b', 'web:2', '/api/*', '~1.2', '"x"', '<5', 'a||b']
  const pair = record({
    key: constantFrom('v', 'v', 'v', 'a.b', 'v!'),
    value: constantFrom(...values),
  })
  const service = record({
    pair,
    name: constantFrom(...services),
    labels: uniqueArray(constantFrom('live', 'api', 'www'), { maxLength: 1 }),
    use: constantFrom('none', 'none', 'none', 'none', 'none', 'names', 'route', 'split'),
    policy: dictionary(constantFrom('ttl', 'answers'), constantFrom(1, 5, '5'), { maxKeys: 1 }),
  })
  const run = record({
    listed: uniqueArray(service, { minLength: 1, maxLength: 2, selector: ({ name }) => name }),
    flags: constantFrom(...Array<string>(4).fill('--owner a --prune'), '--owner a', '--force'),
  })
  const runs = array(run, { minLength: 3, maxLength: 3 })
  const samples = await sample(noBias(runs), { seed: 1, numRuns: RANDOM_SCENARIOS })
  return samples.map((all, n) => {
    const steps = all.map(({ listed, flags }) => {
      const tables = listed.map(({ name, labels, pair: { key, value }, use, policy }) => {
        const net = `10.0.${services.indexOf(name)}`
        const selector = `${key}=${value}`
        const selected = { address: `${net}.2:80`, metadata: { [key]: value } }
        const table = {
          ...policy,
          instances: [`${net}.1:80`, selected],
          check: { type: 'none' },
          names: Object.fromEntries(
            labels.map((label) => [label, use === 'names' ? selector : '*']),
          ),
          route: use === 'route' ? [selector, '*'] : undefined,
          split: use === 'split' ? { [selector]: 5 } : undefined,
        }
        return [name, table] as const
      })
      const file = stringify({ service: Object.fromEntries(tables) })
      return { file, argv: ['apply', 'FILE', ...flags.split(' ')] }
    })
    return { title: `random ${n}`, names: [...services, 'api', 'www'], steps }
  })
}

const recorded = RELEASES.find((each) => each.version === process.argv[2])
if (recorded === undefined) throw new Error('usage: record-inputs.ts VERSION, one of commits.txt')
const root = join(import.meta.dirname, '../..')
using release = mkdtempDisposableSync(join(tmpdir(), 'cairn-release-'))
execSync(`git archive ${recorded.commit} | tar x -C '${release.path}'`, { cwd: root })
symlinkSync(join(root, 'node_modules'), join(release.path, 'node_modules'))
const version = {
  ...(await import(join(release.path, 'src/app/cli/parse-command.ts'))),
  ...(await import(join(release.path, 'test/adapters/http/fixture.ts'))),
} as Version
const pages = globSync(['README.md', 'docs/**/*.md'], { cwd: release.path })
  .toSorted()
  .map((path) => scenarioOfPage(path, readFileSync(join(release.path, path), 'utf8')))
let lines = ''
for (const scenario of [...pages, ...(await randomScenarios())]) {
  if (scenario.steps.length === 0) continue
  const outcomes = await Array.fromAsync(play(version, scenario))
  const steps: (Step & Outcome)[] = []
  for (const [i, step] of scenario.steps.entries()) {
    const outcome = outcomes[i] ?? ''
    if (typeof outcome !== 'string') steps.push({ ...step, ...outcome })
    // A file that is refused may have been applied in part.
    else if (outcome.includes('only the listed changes were applied')) break
    else if (pages.includes(scenario)) process.stderr.write(`omitted: ${step.argv.join(' ')}\n`)
  }
  if (steps.length > 0) lines += `${JSON.stringify({ ...scenario, steps })}\n`
}
writeFileSync(join(import.meta.dirname, recorded.version, 'inputs.jsonl'), lines)
