/**
 * Runs the judge of releases on more seeds, or on other builds:
 *
 *     src/launcher/node test/e2e/release/run-judge.ts --first 1 --count 200
 *
 * - `--match PATTERN` takes only releases whose description matches, such as `flip.*large`.
 *   With several patterns, `--count` applies to each.
 * - `--cluster` starts three members. `--previous FILE` also does, but runs the `cairn` command of
 *   that build as the third.
 * - `--command FILE` judges the `cairn` command of another build, as client and as server.
 *   `--flags='--safe --wait --prune'` adds what that build needs to make a safe release.
 */
import { parseArgs } from 'node:util'
import { Cluster } from '../../support/test-cluster.ts'
import { Site } from '../risks/site.ts'
import { describeRelease, drawRelease, type Release } from './draw-release.ts'
import { judgeReleases } from './judge.ts'

/** Ends the search for a pattern that no release matches. */
const SEEDS_MAX = 60_000

const { values } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    count: { type: 'string', default: '200' },
    match: { type: 'string', multiple: true, default: [''] },
    cluster: { type: 'boolean', default: false },
    previous: { type: 'string' },
    command: { type: 'string' },
    flags: { type: 'string' },
  },
})
const { command, previous } = values

function* drawMatches(pattern: RegExp): Generator<Release> {
  for (let i = 0; i < SEEDS_MAX; i++) {
    const release = drawRelease(Number(values.first) + i)
    if (pattern.test(describeRelease(release))) yield release
  }
}

const matches = values.match.flatMap((pattern) =>
  drawMatches(new RegExp(pattern)).take(Number(values.count)).toArray(),
)
const releases = [...new Map(matches.map((release) => [release.seed, release])).values()]

function onJudged(release: Release, faults: readonly string[]): void {
  const verdict = `${Math.round(process.uptime())} s: ${faults.length === 0 ? 'ok' : 'FAULT'}`
  const lines = [`${verdict} ${describeRelease(release)}`, ...faults.map((fault) => `  ${fault}`)]
  process.stdout.write(`${lines.join('\n')}\n`)
}

{
  await using cluster = values.cluster || previous ? await Cluster.start([]) : undefined
  await using site = await Site.start({ cluster, command, previous })
  const faults = await judgeReleases(site, releases, { flags: values.flags?.split(' '), onJudged })
  const good = releases.filter(({ isGood }) => isGood).length
  const groups = Map.groupBy(releases, ({ disturbance }) => disturbance)
  const disturbances = Array.from(groups, ([name, { length }]) => `${name}: ${length}`).join(', ')
  const summary = `${good} good and ${releases.length - good} bad releases, ${faults.length} faults`
  process.stdout.write(`disturbances: ${disturbances}\n${summary}\n`)
  process.exitCode = faults.length === 0 ? 0 : 1
}
