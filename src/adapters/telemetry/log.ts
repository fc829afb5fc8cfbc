import { writeSync } from 'node:fs'
import { Socket } from 'node:net'
import { destination, pino, symbols, type DestinationStream } from 'pino'
import type { LogFields, LogLevel } from '../../engine/ports.ts'
import { LogBatcher } from './log-batcher.ts'

export interface LogOptions {
  readonly level: LogLevel
  /**
   * True if the log goes to systemd's journal (`JOURNAL_STREAM` is set). Lines then start with a
   * syslog priority and have no timestamp.
   */
  readonly isJournal: boolean
  /** True for human-readable lines instead of JSON. Ignored under systemd. */
  readonly isText?: boolean
  /** Receives the name of each event, whatever the log level. */
  readonly onEvent?: (name: string) => void
}

/** The structured event log, which writes one line per event. */
export interface Log {
  event(level: LogLevel, name: string, fields: LogFields): void
  /** Changes the minimum log level. */
  setLevel(level: LogLevel): void
  /** Number of lines dropped because the reader was too slow or gone. */
  readonly droppedLines: number
  /** Writes all buffered lines synchronously. Used at process exit. */
  flush(): void
}

/**
 * The destination of log lines. It must not block, because a slow reader must not stall the
 * registry.
 */
export interface LogSink {
  write(line: string): void
  flushSync(): void
}

/** Maximum size of log lines buffered for a slow reader. Further lines are dropped and counted. */
const BACKLOG_MAX_BYTES = 16 * 2 ** 20

/** syslog(3) priorities, which journald takes from `<N>` at the start of a line. */
const PRIORITIES: Readonly<Record<LogLevel, number>> = { debug: 7, info: 6, warn: 4, error: 3 }

/** The events of the audit trail, which are written at every log level. */
const AUDIT_EVENTS: ReadonlySet<string> = new Set(['audit', 'login_failed'])

/** Without a `sink`, the log goes to stderr, and events are written in batches while it is busy. */
export function createLog(options: LogOptions, sink?: LogSink): Log {
  let droppedLines = 0
  const out = sink ?? standardError((lines) => (droppedLines += lines))
  let text = ''
  let eventTime = 0
  const append = (line: string): void => void (text += line)
  const lines = { write: options.isText ? (line: string) => append(formatLine(line)) : append }
  const logger = pino(
    {
      level: 'debug',
      base: null,
      messageKey: 'event',
      timestamp: !options.isJournal && (() => `,"time":"${new Date(eventTime).toISOString()}"`),
      formatters: { level: (label) => ({ level: label }) },
    },
    options.isJournal ? new PriorityStream({ write: append }) : lines,
  )
  const batcher = new LogBatcher((events) => {
    text = ''
    for (const { level, name, fields, at } of events) {
      eventTime = at
      logger[level](fields, name)
    }
    out.write(text)
  })
  const flush = (): void => {
    batcher.release()
    flushQuietly(out)
  }
  if (sink === undefined) process.once('exit', flush)
  let lowest = PRIORITIES[options.level]
  return {
    event(level, name, fields) {
      options.onEvent?.(name)
      const priority = PRIORITIES[level]
      if (priority > lowest && !AUDIT_EVENTS.has(name)) return
      batcher.add({ level, name, fields, at: Date.now() })
      // A killed process must not lose the audit record of a change that it has acknowledged.
      const isUrgent = priority < PRIORITIES.info || name === 'audit'
      if (sink !== undefined || isUrgent) batcher.release()
    },
    setLevel: (level) => {
      batcher.release()
      lowest = PRIORITIES[level]
    },
    get droppedLines() {
      return droppedLines
    },
    flush,
  }
}

/**
 * Returns a sink that writes to stderr in order and without blocking. A pipe or socket, such as the
 * journal's, has the lines when `write` returns, unless its reader has fallen behind. Files and
 * terminals can block, so another thread writes to them.
 */
function standardError(onDrop: (lines: number) => void): LogSink {
  // Node makes a pipe or socket non-blocking when it creates `process.stderr`.
  const isNonBlocking = !process.stderr.isTTY && process.stderr instanceof Socket
  const maxLength = BACKLOG_MAX_BYTES
  const backlog = destination({ dest: 2, sync: false, contentMode: 'buffer', maxLength })
  // The types of pino's destination omit the buffer mode.
  const queue: { write(bytes: string | Buffer): unknown } = backlog
  let hasBacklog = false
  backlog.on('drain', () => (hasBacklog = false))
  backlog.on('drop', (bytes: Buffer) => onDrop(bytes.toString().split('\n').length - 1))
  // A closed reader (EPIPE) must not crash the server.
  backlog.on('error', () => onDrop(1))
  return {
    write(lines) {
      const bytes = Buffer.from(lines)
      const written = isNonBlocking && !hasBacklog ? writeDirectly(bytes) : 0
      if (written === bytes.length) return
      hasBacklog = true
      queue.write(bytes.subarray(written))
    },
    flushSync: () => backlog.flushSync(),
  }
}

/** Returns the number of bytes that stderr took. */
function writeDirectly(bytes: Buffer): number {
  try {
    return writeSync(2, bytes)
  } catch {
    // The backlog waits for a full pipe, and reports a broken one.
    return 0
  }
}

/** Flushes the sink and ignores errors, because the reader may already be gone at exit. */
function flushQuietly(out: LogSink): void {
  try {
    out.flushSync()
  } catch {
    // The reader is gone.
  }
}

/** Converts a JSON log line to text, such as `20:15:03 warn  zone_refused  file=a.zone`. */
function formatLine(line: string): string {
  const { level, time, event, ...fields }: Readonly<Record<string, unknown>> = JSON.parse(line)
  const pairs = Object.entries(fields).map(([name, value]) => `  ${name}=${formatValue(value)}`)
  const clock = String(time).slice(11, 19)
  return `${clock} ${String(level).padEnd(5)} ${String(event)}${pairs.join('')}\n`
}

/**
 * Formats a log field's value. Anything but a simple word is quoted, so that a value cannot forge
 * another log line.
 */
function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return /^[\w.:/@+-]+$/.test(text) ? text : JSON.stringify(value).replaceAll(CONTROLS, escape)
}

/** Control characters that terminals interpret but `JSON.stringify` does not escape. */
const CONTROLS = /[\u007f-\u009f]/g

function escape(control: string): string {
  return `\\u00${control.charCodeAt(0).toString(16)}`
}

/** Prefixes each log line with its syslog priority. pino sets `lastLevel` before each write. */
class PriorityStream implements DestinationStream {
  readonly [symbols.needsMetadataGsym] = true
  lastLevel = 30
  readonly #out: DestinationStream

  constructor(out: DestinationStream) {
    this.#out = out
  }

  write(line: string): void {
    this.#out.write(`<${priorityOf(this.lastLevel)}>${line}`)
  }
}

function priorityOf(pinoLevel: number): number {
  if (pinoLevel >= 50) return PRIORITIES.error
  if (pinoLevel >= 40) return PRIORITIES.warn
  return pinoLevel >= 30 ? PRIORITIES.info : PRIORITIES.debug
}
