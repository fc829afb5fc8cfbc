import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { TestServer } from '../test/support/server.ts'
import { buildServer } from './built-server.ts'
import { describeMachine, run } from './process.ts'

/**
 * `src/launcher/node bench/commands.bench.ts [--runs 15] [--dist DIR] [--baseline DIR]` measures
 * the elapsed time of short commands. The builds take turns against one server. Prints medians.
 * Commands have a compile cache only if `XDG_RUNTIME_DIR` is set, as it is after a login.
 */
const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '15' },
    dist: { type: 'string' },
    baseline: { type: 'string' },
  },
})
const COMMANDS = ['service list', 'completion names SERVICE']
// The launcher sets this variable, which an installed command lacks.
delete process.env['NODE_COMPILE_CACHE']

using build = await buildServer(values.dist)
await using server = await TestServer.start({ command: build.command })
await run([build.command, 'instance', 'add', 'orders', '127.0.0.1:80', '--server', server.url])
const programs = [build.command, ...(values.baseline ? [join(values.baseline, 'cairn')] : [])]

async function measure(program: string, command: string): Promise<number> {
  const start = performance.now()
  const output = await run([program, ...command.split(' '), '--server', server.url])
  if (!output.includes('orders')) throw new Error(`${program} ${command} printed: ${output}`)
  return performance.now() - start
}

console.log(describeMachine())
for (const command of COMMANDS) {
  const samples = programs.map((program) => ({ program, times: [] as number[] }))
  for (let round = 0; round < Number(values.runs); round++) {
    for (const { program, times } of samples) times.push(await measure(program, command))
  }
  const [ms = NaN, baseline] = samples.map(
    ({ times }) => times.toSorted((a, b) => a - b)[times.length >> 1],
  )
  const ratio = baseline ? `, ${(ms / baseline).toFixed(2)} of ${baseline.toFixed(0)} ms` : ''
  console.log(`cairn ${command}: ${ms.toFixed(0)} ms${ratio}`)
}
