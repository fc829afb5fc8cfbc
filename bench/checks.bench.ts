import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { runCheckCost } from './checks/cost.ts'
import { runFairness } from './checks/fairness.ts'
import { runHttpsLoad } from './checks/https.ts'
import { runCheckLoad } from './checks/load.ts'
import { runPartition } from './checks/partition.ts'
import { runTargets } from './checks/targets.ts'

/** Reruns this script in a new network namespace. Requires root. */
function runApart(what: string): void {
  const program = [process.execPath, ...process.execArgv, fileURLToPath(import.meta.url), what]
  process.exitCode = spawnSync('unshare', ['-n', ...program], { stdio: 'inherit' }).status ?? 1
}

const [what = 'targets', scale = '1'] = process.argv.slice(2)
if (what === 'targets') await runTargets()
else if (what === 'load') await runCheckLoad()
else if (what === 'cost') await runCheckCost()
else if (what === 'fairness') await runFairness(Number(scale))
else if (what === 'https') await runHttpsLoad()
else if (what === 'partition') runApart('partition-inside')
else if (what === 'partition-inside') await runPartition()
else console.error('one of: targets, load, cost SUBJECT..., fairness [SCALE], https, partition')
