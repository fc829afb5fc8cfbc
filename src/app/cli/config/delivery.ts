/** Waits until a config's listeners have a published version, for `--wait`. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConfigClientsResponse } from '../../../api/configs.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { md5 as md5Of } from '../../../kernel/hash.ts'
import type { ConfigApi } from '../../remote/api-client.ts'
import { countOf, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'

const POLL_MS = 250
/** An HTTP client is not listed between two polls, while it fetches the content. */
const ABSENCE_MAX_MS = 10_000
/** A server that has just restarted knows no listeners, and `config watch` retries every second. */
const RECONNECT_MS = 2_000
const NAMED_MAX = 50

type Listener = ConfigClientsResponse['clients'][number]

interface DeliveryContext extends Pick<ClientCommandContext, 'writeStderr'> {
  readonly api: Pick<ConfigApi, 'call'>
}

interface DeliveryClock {
  readonly now: () => number
  readonly sleep: (ms: number) => Promise<unknown>
}

interface Survey {
  /** The MD5 of the formal release. */
  readonly md5: string
  readonly isWhole: boolean
  readonly listeners: readonly Listener[]
}

/** Follows the listeners of one config across a publish. */
export class DeliveryWait {
  readonly #context: DeliveryContext
  readonly #dataId: string
  readonly #clock: DeliveryClock
  /** The number of listeners that each address first had, and since when one has been absent. */
  readonly #expected = new Map<string, { readonly count: number; absentAt?: number | undefined }>()
  /** The MD5 that the command has published, if any. */
  #md5: string | undefined

  constructor(
    context: DeliveryContext,
    dataId: string,
    clock: DeliveryClock = { now: () => performance.now(), sleep },
  ) {
    this.#context = context
    this.#dataId = dataId
    this.#clock = clock
  }

  /** Notes who listens. Call it before the publish, which ends the polls of HTTP clients. */
  async begin(content: string): Promise<void> {
    this.#md5 = md5Of(content)
    await this.#survey()
  }

  async #survey(): Promise<Survey> {
    const query = { dataId: this.#dataId }
    const response = await this.#context.api.call('GET /config/clients', query)
    const listeners = response.clients
    // The server lists a client between polls until it has been silent for as long as an absence
    // may last. If it counted as present here, a client that has left would be awaited twice.
    const connected = listeners.filter(({ isBetweenPolls }) => isBetweenPolls !== true)
    const present = Map.groupBy(connected, ({ address }) => address)
    for (const [address, { length: count }] of present) {
      if (!this.#expected.has(address)) this.#expected.set(address, { count })
    }
    for (const [address, entry] of this.#expected) {
      const isAbsent = (present.get(address)?.length ?? 0) < entry.count
      entry.absentAt = isAbsent ? (entry.absentAt ?? this.#clock.now()) : undefined
    }
    return { md5: response.md5, isWhole: response.isWhole, listeners }
  }

  /** Throws `conflict` unless all listeners have the published content in time. */
  async finish(timeoutMs: number): Promise<void> {
    const { now } = this.#clock
    const md5 = this.#md5 ?? (await this.#survey()).md5
    const deadline = now() + timeoutMs
    const reconnectedAt = Math.min(now() + RECONNECT_MS, deadline)
    let progress = ''
    let wasComplete = false
    for (;;) {
      await this.#clock.sleep(POLL_MS)
      const { listeners, isWhole, md5: published } = await this.#survey()
      if (published !== md5) {
        throw new CairnError('conflict', `${this.#dataId} was published, but has changed again`)
      }
      const outdated = listeners.filter((listener) => !isUpToDate(listener, md5))
      const polling = outdated.filter(({ isBetweenPolls }) => isBetweenPolls === true)
      const named = new Set(polling.map(({ address }) => address))
      const missing = this.#findAbsent((at) => now() - at < ABSENCE_MAX_MS)
      const absent = missing.filter((address) => !named.has(address))
      const behind = [...outdated.map(describeListener), ...absent]
      const isComplete = isWhole && behind.length === 0
      // The second look finds a listener that was between two polls.
      if (isComplete && wasComplete && now() >= reconnectedAt) return this.#reportSuccess(listeners)
      wasComplete = isComplete
      if (isComplete) continue
      const obstacles = describeObstacles(behind, isWhole)
      if (now() >= deadline) {
        const problem = `is published, but not confirmed after ${timeoutMs / 1_000} s`
        throw new CairnError('conflict', `${this.#dataId} ${problem}. ${obstacles}`)
      }
      const total = countOf(listeners.length + absent.length, 'listener')
      const cause = isWhole ? '' : ' for a member to list its listeners'
      const line = `${listeners.length - outdated.length} of ${total} up to date; waiting${cause}\n`
      if (line !== progress) this.#context.writeStderr(line)
      progress = line
    }
  }

  #findAbsent(isSelected: (absentAt: number) => boolean): readonly string[] {
    return [...this.#expected]
      .filter(([, { absentAt }]) => absentAt !== undefined && isSelected(absentAt))
      .map(([address]) => address)
  }

  #reportSuccess(listeners: readonly Listener[]): void {
    const gone = this.#findAbsent(() => true)
    if (gone.length > 0) warn(this.#context, `stopped listening meanwhile: ${formatNames(gone)}`)
    if (listeners.length === 0) return warn(this.#context, `nobody listens to ${this.#dataId}`)
    const gray = listeners.filter(hasGrayRelease).length
    const note = gray === 0 ? '' : `, ${gray} of them with a gray release`
    this.#context.writeStderr(`${countOf(listeners.length, 'listener')} up to date${note}\n`)
  }
}

function hasGrayRelease({ release }: Listener): boolean {
  return (release ?? 'all') !== 'all'
}

/** A member that lacks the publish calls the old version current, so the MD5 decides. */
function isUpToDate(listener: Listener, md5: string): boolean {
  return hasGrayRelease(listener) ? listener.isCurrent : listener.md5 === md5
}

function describeListener({ address, program }: Listener): string {
  return address + (program ? ` (${program})` : '')
}

function describeObstacles(behind: readonly string[], isWhole: boolean): string {
  const unknown = 'A member did not list all its listeners; see cairn status'
  return [
    ...(behind.length > 0 ? [`Behind: ${formatNames(behind)}`] : []),
    ...(isWhole ? [] : [unknown]),
  ].join('. ')
}

function formatNames(names: readonly string[]): string {
  const rest = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : ''
  return names.toSorted().slice(0, NAMED_MAX).join(', ') + rest
}
