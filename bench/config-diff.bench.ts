import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { TestServer } from '../test/support/server.ts'
import { buildServer } from './built-server.ts'
import { describeMachine, run } from './process.ts'

/**
 * `src/launcher/node bench/config-diff.bench.ts [--dist DIR]` measures the time and peak memory of
 * `cairn config diff` for two configs of 1 MiB that differ in every line. It needs GNU time.
 */
const { values } = parseArgs({ options: { dist: { type: 'string' } } })
using build = await buildServer(values.dist)
await using server = await TestServer.start({ command: build.command })

function writeConfig(letter: string, width: number): string {
  const lines = Array.from({ length: 2 ** 20 / width }, (_, i) => {
    return `${`${letter}${i}`.padEnd(width, letter).slice(0, width - 1)}\n`
  })
  const file = join(server.folder, letter)
  writeFileSync(file, lines.join(''))
  return file
}

console.log(describeMachine())
for (const width of [32, 8, 2]) {
  await run([
    build.command,
    'config',
    'set',
    'big',
    writeConfig('a', width),
    '--server',
    server.url,
  ])
  const diff = ['config', 'diff', 'big', writeConfig('b', width), '--server', server.url]
  const { stdout, stderr } = spawnSync('time', ['-q', '-f', '%e %M', build.command, ...diff], {
    encoding: 'utf8',
    maxBuffer: Infinity,
  })
  if (stdout.length < 2 ** 21) throw new Error(`the diff is incomplete: ${stderr}`)
  const [seconds, kib = NaN] = stderr.split(' ').map(Number)
  console.log(`lines of ${width} bytes: ${seconds} s, ${(kib / 1_024).toFixed(0)} MiB`)
}
