import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { makeMemoryDirectory, startedIn } from './own-run.ts'

const CLEANUP_SCRIPT = fileURLToPath(new URL('own-run.ts', import.meta.url))

test('a killed test run leaves no process or directory behind', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-killed-'))
  const env = { ...process.env, TMPDIR: folder }
  const server = spawn('sleep', ['1000'], { env, detached: true, stdio: 'ignore' })
  const ended = once(server, 'exit')
  const keeper = spawn(process.execPath, [CLEANUP_SCRIPT, folder], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })
  const kept = once(keeper, 'exit')
  // `spawn` can return before the kernel shows the environment of the new program.
  await expect
    .poll(() => startedIn(folder))
    .toEqual([{ pid: server.pid, parent: process.pid, command: 'sleep 1000' }])
  const inMemory = makeMemoryDirectory(folder)
  // Simulates a killed run, whose pipes the kernel closes.
  keeper.stdin.end()
  expect(await ended).toEqual([null, 'SIGKILL'])
  expect(await kept).toEqual([0, null])
  expect([folder, inMemory].filter(existsSync)).toEqual([])
})
