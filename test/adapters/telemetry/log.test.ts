import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { LogBatcher } from '../../../src/adapters/telemetry/log-batcher.ts'
import { createLog } from '../../../src/adapters/telemetry/log.ts'
import { createTelemetry } from '../../../src/adapters/telemetry/telemetry.ts'
import type { LogLevel } from '../../../src/engine/ports.ts'

function collect(level: LogLevel, isJournal: boolean) {
  const lines: string[] = []
  const sink = { write: (line: string) => lines.push(line), flushSync: () => undefined }
  return { log: createLog({ level, isJournal }, sink), lines }
}

test('an event is one JSON line with its name and fields', () => {
  const { log, lines } = collect('info', false)
  log.event('info', 'instance_expired', { service: 'DEFAULT_GROUP@@a\n"b"', port: 80 })
  expect(lines).toHaveLength(1)
  expect(lines[0]?.endsWith('}\n')).toBe(true)
  const line: unknown = JSON.parse(lines[0] ?? '')
  expect(line).toEqual({
    level: 'info',
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/),
    event: 'instance_expired',
    service: 'DEFAULT_GROUP@@a\n"b"',
    port: 80,
  })
})

test.each<[LogLevel, number]>([
  ['debug', 7],
  ['info', 6],
  ['warn', 4],
  ['error', 3],
])('in the journal %s has priority %i and no timestamp', (level, priority) => {
  const { log, lines } = collect('debug', true)
  log.event(level, 'started', { a: true })
  expect(lines).toEqual([`<${priority}>{"level":"${level}","a":true,"event":"started"}\n`])
})

test('terminal output is plain text, and values cannot forge another line', () => {
  const lines: string[] = []
  const sink = { write: (line: string) => lines.push(line), flushSync: () => undefined }
  const log = createLog({ level: 'info', isJournal: false, isText: true }, sink)
  log.event('warn', 'zone_refused', { file: 'a.zone', line: 3, message: 'no\nSOA\u009b2J' })
  const time = expect.stringMatching(/^\d\d:\d\d:\d\d /)
  expect(lines).toEqual([time])
  expect(lines[0]?.slice(9)).toBe(
    'warn  zone_refused  file=a.zone  line=3  message="no\\nSOA\\u009b2J"\n',
  )
})

test('events below the level are not written', () => {
  const { log, lines } = collect('warn', true)
  log.event('info', 'started', {})
  log.event('debug', 'started', {})
  expect(lines).toEqual([])
})

test('the telemetry port sends events to the log and counts to the metrics', () => {
  const { log, lines } = collect('info', true)
  const counted: unknown[] = []
  const telemetry = createTelemetry(log, { count: (...args) => counted.push(args) })
  telemetry.event('info', 'started', {})
  telemetry.count('expiry_looks', 'lease', 3)
  expect(lines).toHaveLength(1)
  expect(counted).toEqual([['expiry_looks', 'lease', 3]])
})

test('an event after a pause is written at once, and the events that follow it together', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const batches: number[] = []
  const batcher = new LogBatcher((events) => batches.push(events.length))
  const add = (count: number): void => {
    for (let at = 0; at < count; at++) batcher.add({ level: 'info', name: 'a', fields: {}, at })
  }
  add(3)
  expect(batches).toEqual([1])
  vi.advanceTimersByTime(50)
  expect(batches).toEqual([1, 2])
  vi.advanceTimersByTime(50)
  add(150)
  expect(batches).toEqual([1, 2, 1, 100])
})

function childArguments(ending: string): string[] {
  const log = new URL('../../../src/adapters/telemetry/log.ts', import.meta.url).href
  const program = `import { createLog } from ${JSON.stringify(log)}
    const log = createLog({ level: 'info', isJournal: false })
    for (let i = 0; i < 1000; i++) log.event('info', 'line', { i })
    ${ending}`
  const args = ['--input-type=module-typescript', '--disable-warning=ExperimentalWarning']
  return [...args, '-e', program]
}

function child(ending: string) {
  return spawnSync(process.execPath, childArguments(ending), { encoding: 'utf8' })
}

test('all lines reach standard error in order on a normal exit', () => {
  const numbers = child('')
    .stderr.trimEnd()
    .split('\n')
    .map((line) => Number(/"i":(\d+)/.exec(line)?.[1]))
  expect(numbers).toEqual(Array.from({ length: 1_000 }, (_, i) => i))
})

test('all lines reach a file on a normal exit', () => {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-log-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'log')
  const fd = openSync(path, 'a')
  const { status } = spawnSync(process.execPath, childArguments(''), { stdio: [null, null, fd] })
  closeSync(fd)
  expect([status, readFileSync(path, 'utf8').trimEnd().split('\n').length]).toEqual([0, 1_000])
})

test('flushed lines survive when the process is killed', () => {
  const { stderr } = child("log.flush(); process.kill(process.pid, 'SIGKILL')")
  expect(stderr.trimEnd().split('\n')).toHaveLength(1_000)
})

test('an audit event of a busy log survives when the process is killed at once', () => {
  const { stderr } = child("log.event('info', 'audit', {}); process.kill(process.pid, 'SIGKILL')")
  const lines = stderr.trimEnd().split('\n')
  expect(lines).toHaveLength(1_001)
  expect(lines.at(-1)).toContain('"event":"audit"')
})

test('held lines are written when the process exits without a flush', () => {
  expect(child('process.exit(1)').stderr.trimEnd().split('\n')).toHaveLength(1_000)
})

test('a reader that pauses blocks nothing, and later gets whole lines in order', async () => {
  const ending = `for (let i = 1000; i < 3000; i++) log.event('info', 'audit', { i, s: '中'.repeat(300) })
    console.log('logged')`
  const { stdout, stderr } = spawn(process.execPath, childArguments(ending))
  await once(stdout, 'data')
  const lines = (await text(stderr)).trimEnd().split('\n')
  const numbers = lines.map((line) => (JSON.parse(line) as { i: number }).i)
  expect(numbers).toEqual(Array.from({ length: 3_000 }, (_, i) => i))
})
