import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'

const MODULES = join(import.meta.dirname, '../../node_modules')
const IMPORTS = `
import { existsSync, writeFileSync } from 'node:fs'
import { beforeAll, describe, test } from 'vitest'
const marker = import.meta.filename + '.ran'
const isFirstRun = !existsSync(marker)
writeFileSync(marker, '')
const race = () => { if (isFirstRun) throw new Error('lost a race\\nsecond line') }
`
const PASSES = "test('passes', () => {})"
const FAILS_ONCE = "test('races', race)"
const FLAKY = 'FLAKY  b.test.js > races\n       lost a race\n'

const runSuite = (...files: readonly string[]) => runSuiteUntil('', files)

/** Runs a suite with the files `a.test.js`, `b.test.js` and so on. */
async function runSuiteUntil(deadline: string, files: readonly string[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'cairn-suite-test-'))
  using _ = { [Symbol.dispose]: () => rmSync(cwd, { recursive: true }) }
  const write = (name: string, content: string): void => writeFileSync(join(cwd, name), content)
  symlinkSync(MODULES, join(cwd, 'node_modules'))
  write(
    'package.json',
    JSON.stringify({ type: 'module', scripts: { test: 'vitest run --no-cache --maxWorkers=3' } }),
  )
  write('verdicts', '')
  for (const [i, code] of files.entries()) write(`${'abc'[i]}.test.js`, IMPORTS + code)
  const args = [join(import.meta.dirname, 'run-suite.ts'), 'verdicts', 'test']
  const env = {
    PATH: process.env['PATH'],
    HOME: cwd,
    TMPDIR: tmpdir(),
    NO_COLOR: '1',
    TESTS_DEADLINE: deadline,
  }
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] })
  const [stdout] = await Promise.all([text(child.stdout), once(child, 'close')])
  return { code: child.exitCode, stdout, verdicts: readFileSync(join(cwd, 'verdicts'), 'utf8') }
}

test('a suite that passes has no verdict', async () => {
  expect(await runSuite(PASSES)).toMatchObject({ code: 0, verdicts: '' })
})

test('a file that fails once is reported with its first error, and counted once', async () => {
  const { code, stdout, verdicts } = await runSuite(PASSES, FAILS_ONCE)
  expect([code, verdicts]).toEqual([78, FLAKY])
  expect(stdout.match(/^ +Tests .*/gm)).toEqual([expect.stringContaining('1 failed | 1 passed')])
})

test('a file that always fails fails the suite, also beside a flaky file', async () => {
  const always = "test('is wrong', () => { throw new Error('wrong') })"
  const { code, verdicts } = await runSuite(always, FAILS_ONCE)
  expect(code).toBe(1)
  expect(verdicts).toContain('FAIL   a.test.js > is wrong\n       wrong\n')
  expect(verdicts).toContain(FLAKY)
})

test('a race in a hook or outside all tests is flaky too', async () => {
  const { code, verdicts } = await runSuite(
    `describe('group', () => { beforeAll(race); ${PASSES} })`,
    "test('leaks', () => new Promise((done) => { setImmediate(race); setImmediate(done) }))",
  )
  expect(code).toBe(78)
  expect(verdicts).toContain('FLAKY  a.test.js > group\n       lost a race\n')
  expect(verdicts).toContain('FLAKY  b.test.js\n       lost a race\n')
})

test('a flaky file does not hide a test that is skipped without a reason', async () => {
  const skipped = "test.skipIf(true)('needs a program', () => {})"
  expect(await runSuite(skipped, FAILS_ONCE)).toMatchObject({ code: 1, verdicts: FLAKY })
})

test('a deadline ends the suite, and names the files that it leaves out', async () => {
  const endless = "test('takes long', { timeout: 600_000 }, () => new Promise(() => {}))"
  expect(await runSuiteUntil('1', [endless, endless])).toMatchObject({
    code: 79,
    verdicts: 'NO TIME for 2 files: a.test.js, b.test.js\n',
  })
})
