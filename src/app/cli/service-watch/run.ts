/**
 * `cairn service watch` repeats one round: read every name's list from DNS, write the files that
 * differ, and run the command if any did. The steps are sequential, so no file changes while the
 * command runs.
 *
 * A name without an answer keeps its file, because old instances are better than none. If it has
 * no file yet, it gets an empty list, so that the proxy can start and serve the other names.
 */

import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { listNames } from '../../../core/problems/list-names.ts'
import { errorMessage, ignore } from '../../../kernel/errors.ts'
import type { CommandContext } from '../command-types.ts'
import { runShellCommand } from '../config/run-command.ts'
import { EXIT } from '../exit-codes.ts'
import type { DnsServer } from './dns-connection.ts'
import { claimFiles } from './file-claim.ts'
import { ListFiles } from './list-files.ts'
import { findStaleName, ListReader } from './list-reader.ts'
import type { Lists } from './server-lists.ts'
import type { Upstream } from './read-list.ts'
import type { WatchArgs } from '../services/watch-usage.ts'

const ROUND_MS = 1_000
/** After seeing a change, wait this long for those that belong to it, and read all lists again. */
const SETTLE_MS = 200
/**
 * The pause after a change. It keeps a flapping instance from reloading the proxy every second, and
 * still lets every change arrive within five seconds.
 */
const AFTER_CHANGE_MS = 3_000
/** A failed command is repeated after `AFTER_CHANGE_MS`, and then at doubling intervals. */
const RETRY_MAX_MS = 60_000

export async function runWatch(args: WatchArgs, context: CommandContext): Promise<number> {
  const stop = new AbortController()
  void context.waitForSignal().then(() => stop.abort())
  using watch = new Watch(args, context, stop.signal)
  return await watch.run()
}

class Watch implements Disposable {
  readonly #args: WatchArgs
  readonly #context: CommandContext
  readonly #signal: AbortSignal
  readonly #files: ListFiles
  readonly #reader: ListReader
  /** The warnings of the last round. One that lasts is printed only once. */
  #warnings: ReadonlySet<string> = new Set()
  #retry = { dueAt: 0, pauseMs: AFTER_CHANGE_MS }

  constructor(args: WatchArgs, context: CommandContext, signal: AbortSignal) {
    this.#args = args
    this.#context = context
    this.#signal = signal
    this.#files = new ListFiles(args)
    const dnsNames = new Set(args.names.map((name) => this.#dnsNameOf(name)))
    this.#reader = new ListReader([...dnsNames], () => findServers(args, context))
  }

  async run(): Promise<number> {
    const { isOnce, directory, names } = this.#args
    using _claim = claimFiles(
      directory,
      names.map((name) => this.#files.fileOf(name)),
    )
    for (let isFirst = true; !this.#signal.aborted; isFirst = false) {
      let lists = await this.#reader.read()
      if (!isFirst && this.#findChanges(lists).size > 0) {
        await this.#pause(SETTLE_MS)
        lists = await this.#reader.read()
      }
      const { hasChanged, errors } = await this.#write(lists)
      // At the start, somebody is watching who can correct the directory or its permissions.
      if (isFirst && errors.length > 0) throw errors[0]
      const failures = errors.map((error) => `${errorMessage(error)}; retrying`)
      this.#report(new Set([...failures, ...describeLists(lists, this.#reader.label)]))
      await this.#runCommand(hasChanged)
      if (isOnce) return this.#exitCodeOf(lists)
      await this.#pause(hasChanged ? AFTER_CHANGE_MS : ROUND_MS)
    }
    return isOnce ? EXIT.TRY_AGAIN : 0
  }

  [Symbol.dispose](): void {
    this.#reader[Symbol.dispose]()
  }

  get #zone(): string {
    return this.#context.zone.replace(/\.$/, '').toLowerCase()
  }

  #dnsNameOf(name: string): string {
    return name.includes('.') ? name : `${name}.${this.#zone}`
  }

  /** Returns the lists to write, by the name of their file. */
  #findChanges(lists: Lists): ReadonlyMap<string, readonly Upstream[]> {
    const changes = new Map<string, readonly Upstream[]>()
    for (const name of this.#args.names) {
      const list = lists.get(this.#dnsNameOf(name))
      if (list === undefined || 'problem' in list) {
        if (!existsSync(this.#files.pathOf(name))) changes.set(name, [])
      } else if (!this.#files.has(name, list.upstreams)) changes.set(name, list.upstreams)
    }
    return changes
  }

  /** Writes the files that differ. One that cannot be written does not hold back the others. */
  async #write(lists: Lists): Promise<{ hasChanged: boolean; errors: readonly unknown[] }> {
    const changes = this.#findChanges(lists)
    const errors = await this.#files.write(changes)
    for (const [name, { length }] of changes) {
      if (errors.has(name)) continue
      const count = `${length} ${length === 1 ? 'instance' : 'instances'}`
      this.#context.writeStderr(`wrote ${this.#files.pathOf(name)} with ${count}\n`)
    }
    return { hasChanged: errors.size < changes.size, errors: [...errors.values()] }
  }

  #report(warnings: ReadonlySet<string>): void {
    const { writeStderr } = this.#context
    for (const warning of warnings.difference(this.#warnings)) writeStderr(`warning: ${warning}\n`)
    if (warnings.size === 0 && this.#warnings.size > 0) writeStderr('all lists are current again\n')
    this.#warnings = warnings
  }

  async #runCommand(hasChanged: boolean): Promise<void> {
    const { command, timeoutMs, isOnce } = this.#args
    if (command === undefined || !this.#files.needsRun) return
    if (hasChanged) this.#retry = { dueAt: 0, pauseMs: AFTER_CHANGE_MS }
    const { dueAt, pauseMs } = this.#retry
    if (performance.now() < dueAt) return
    const failure = await runShellCommand(command, timeoutMs, this.#signal)
    if (failure === undefined) {
      this.#files.noteRunSucceeded()
      this.#context.writeStderr('the command succeeded\n')
      return
    }
    const nextPauseMs = Math.min(2 * pauseMs, RETRY_MAX_MS)
    this.#retry = { dueAt: performance.now() + pauseMs, pauseMs: nextPauseMs }
    const when = isOnce || this.#signal.aborted ? 'at the next start' : `in ${pauseMs / 1_000} s`
    this.#context.writeStderr(`warning: the command ${failure}; it runs again ${when}\n`)
  }

  #exitCodeOf(lists: Lists): number {
    if (this.#files.needsRun) return EXIT.FAILED
    const all = [...lists.values()]
    if (all.some((list) => 'problem' in list)) return EXIT.TRY_AGAIN
    const isAnyEmpty = all.some((list) => 'upstreams' in list && list.upstreams.length === 0)
    return isAnyEmpty ? EXIT.NOT_FOUND : 0
  }

  #pause(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#signal }).catch(ignore)
  }
}

/**
 * Yields the warnings about a round's lists. Names that lack an answer for one reason share one.
 */
function* describeLists(lists: Lists, server: string | undefined): Generator<string> {
  if (findStaleName(lists) !== undefined) {
    const cause = `${server} says that its data may be old, and no other server has current data`
    yield `${cause}; the files keep following it; see cairn status`
  }
  const unanswered = new Map<string, string[]>()
  for (const [name, list] of lists) {
    if ('problem' in list) unanswered.getOrInsert(list.problem, []).push(name)
    else yield* list.warnings
  }
  for (const [problem, names] of unanswered) {
    const listed = listNames(names.toSorted())
    yield `no answer for ${listed} (${problem}); existing files stay as they are`
  }
}

async function findServers(
  args: WatchArgs,
  context: CommandContext,
): Promise<readonly DnsServer[]> {
  if (args.servers.length > 0) return args.servers.map(({ host, port = 53 }) => ({ host, port }))
  const { findDnsServer } = await import('../doctor/find-dns-server.ts')
  return [await findDnsServer(args.names[0], context)]
}
