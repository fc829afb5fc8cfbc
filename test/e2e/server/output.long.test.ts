import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { NODE_FLAGS } from '../../support/node-flags.ts'
import { TestServer } from '../../support/server.ts'

const MAIN = fileURLToPath(new URL('../../../src/main.ts', import.meta.url))

/** Runs a command whose stdout is a closed pipe or a full device. */
async function run(line: string, output: 'nobody' | 'full', env = {}) {
  const stdout = output === 'full' ? openSync('/dev/full', 'w') : 'pipe'
  const child = spawn(process.execPath, [...NODE_FLAGS, MAIN, ...line.split(' ')], {
    env: { ...process.env, ...env },
    stdio: ['ignore', stdout, 'pipe'],
  })
  if (typeof stdout === 'number') closeSync(stdout)
  // Closes the pipe as `head` does, but before any output.
  child.stdout?.destroy()
  const [said, [code]] = await Promise.all([
    child.stderr === null ? '' : text(child.stderr),
    once(child, 'exit') as Promise<[number | null]>,
  ])
  return { code, said }
}

test('a command exits silently when its output pipe is closed', async () => {
  await using server = await TestServer.start()
  const env = { CAIRN_SERVER: server.url }
  const lines = [
    'help all',
    'settings',
    'completion bash',
    'services',
    'why orders --namespace public -o json',
    'register orders 10.0.0.7:80 --persistent',
    'config list',
    'config watch a.yaml',
    'cluster status',
  ]
  for (const line of lines) {
    const { code, said } = await run(line, 'nobody', env)
    expect([line, said]).toEqual([line, expect.not.stringMatching(/EPIPE|at /)])
    expect([line, code]).toEqual([line, line.startsWith('why') ? 4 : 0])
  }
})

test('reports a full output device in one line', async () => {
  const { code, said } = await run('help all', 'full')
  expect(code).toBe(1)
  expect(said).toMatch(/^cairn: cannot write to standard output: ENOSPC.*\n$/)
})
