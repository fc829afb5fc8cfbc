import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { WatchedFile } from '../../../../src/app/cli/config/watched-file.ts'

function build() {
  const dir = mkdtempDisposableSync(join(tmpdir(), 'cairn-watch-'))
  onTestFinished(() => dir.remove())
  const state = { seconds: 0, failing: '', failures: [] as number[] }
  const stop = new AbortController()
  const start = () =>
    new WatchedFile(
      { file: join(dir.path, 'f'), check: 'check', command: 'reload', isOnce: false, timeoutMs: 1 },
      {
        now: () => state.seconds * 1_000,
        stop: stop.signal,
        writeStderr: () => undefined,
        async run(command) {
          if (command !== state.failing) return undefined
          state.failures.push(state.seconds)
          return 'failed'
        },
      },
    )
  let file = start()
  const restart = (): void => void (file = start())
  /** Offers a version every 10 s, and returns the applied one. A version is its own MD5. */
  const offer = async (version: string, seconds = 10): Promise<string> => {
    for (const end = state.seconds + seconds; state.seconds < end; state.seconds += 10) {
      await file.update(version, version)
    }
    return file.appliedMd5
  }
  return { state, offer, restart, stop }
}

test('a failed reload is repeated five times with growing pauses, anew for each version', async () => {
  const { state, offer } = build()
  state.failing = 'reload'
  expect(await offer('1', 3_000)).toBe('')
  expect(await offer('2')).toBe('')
  expect(state.failures).toEqual([0, 30, 90, 210, 450, 930, 3_000])
  state.failing = ''
  expect([await offer('2', 20), await offer('2')]).toEqual(['', '2'])
})

test('a rejected version is checked again every 30 s, and its correction at once', async () => {
  const { state, offer } = build()
  await offer('1')
  state.failing = 'check'
  expect(await offer('2', 70)).toBe('1')
  expect(state.failures).toEqual([10, 40, 70])
  state.failing = ''
  expect(await offer('3')).toBe('3')
})

test('a rollback counts only once its own reload has succeeded', async () => {
  const { state, offer } = build()
  await offer('1')
  state.failing = 'reload'
  expect([await offer('2'), await offer('1')]).toEqual(['', ''])
})

test('a restarted watch repeats a failed reload, but not a successful one', async () => {
  const { state, offer, restart } = build()
  const applied = []
  for (const failing of ['reload', 'reload', '', 'reload']) {
    state.failing = failing
    applied.push(await offer('1'))
    restart()
  }
  expect(applied).toEqual(['', '', '1', '1'])
  expect(state.failures).toEqual([0, 10])
})

test('a command that restarts the watch itself runs once', async () => {
  const { state, offer, restart, stop } = build()
  state.failing = 'reload'
  stop.abort()
  await offer('1')
  restart()
  expect([await offer('1'), state.failures]).toEqual(['1', [0]])
})
