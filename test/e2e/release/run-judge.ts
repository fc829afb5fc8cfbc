/**
 * Runs the judge of releases on more seeds, or on other builds:
 *
 *     src/launcher/node test/e2e/release/run-judge.ts --first 1 --count 200
 *
 * `--command FILE` judges the `cairn` command of another build, as client and as server.
 * `--cluster` starts three members. `--previous FILE` also does, but runs that build as the third.
 */
import { parseArgs } from 'node:util'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { drawRelease } from './draw-release.ts'
import { judgeReleases, type Site } from './judge.ts'

const { values } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    count: { type: 'string', default: '200' },
    command: { type: 'string' },
    cluster: { type: 'boolean', default: false },
    previous: { type: 'string' },
  },
})
const { command, previous } = values
const flags = ['--health.checks=true']

async function startSite(stack: AsyncDisposableStack): Promise<Site> {
  if (!values.cluster && previous === undefined)
    return { servers: [stack.use(await TestServer.start({ flags, command }))], command }
  const { servers } = stack.use(await startCluster())
  for (const { url } of servers) {
    await eventually(async () => {
      if (!(await sendRequest(`${url}/readyz`)).ok) throw new Error(`${url} is not ready`)
    })
  }
  // A member of the previous release makes no promise to the commands that it gets.
  return { servers, commanded: previous === undefined ? servers : servers.slice(0, 2), command }
}

async function startCluster(): Promise<Cluster> {
  const cluster = await Cluster.start(['a', 'b'], { flags, command })
  const third = { flags: [...cluster.flagsOf('c'), ...flags], command: previous ?? command }
  cluster.servers.push(await TestServer.start(third))
  return cluster
}

{
  await using stack = new AsyncDisposableStack()
  // A member of 0.10.0 checks its services only on schedule, however long the interval is.
  const excluded = previous === undefined ? undefined : 'long interval'
  const releases = Array.from({ length: Number(values.count) }, (_, i) =>
    drawRelease(Number(values.first) + i, excluded),
  )
  const faults = await judgeReleases(await startSite(stack), releases)
  const good = releases.filter(({ isGood }) => isGood).length
  const summary = `${good} good and ${releases.length - good} bad releases, ${faults.length} faults`
  process.stdout.write(`${[...faults, summary].join('\n')}\n`)
  process.exitCode = faults.length === 0 ? 0 : 1
}
