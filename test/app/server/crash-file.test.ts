import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openCrashFile } from '../../../src/app/server/crash-file.ts'
import { makeDirectory } from '../../support/server.ts'

test('only a start without an orderly stop before it counts as a crash', () => {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'crashes.json')
  expect([1, 2, 3].map((now) => openCrashFile(path, now).crashes)).toEqual([[], [2], [2, 3]])
  openCrashFile(path, 4)[Symbol.dispose]()
  expect(openCrashFile(path, 5).crashes).toEqual([])
  writeFileSync(path, '{"cra')
  expect(openCrashFile(path, 6).crashes).toEqual([])
})
