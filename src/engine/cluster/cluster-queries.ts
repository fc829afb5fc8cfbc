import {
  decodeClusterQuery,
  encodeQueryReply,
  encodeClusterQuery,
  isClusterQuery,
  type ClusterQueryMessage,
} from '../../core/distro/cluster-query.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock, MemberAddress, Peers, Telemetry } from '../ports.ts'

/** How long to wait for replies from peers. Kept short because a user is waiting for the result. */
const REPLY_TIMEOUT_MS = millis(1_000)
/**
 * Maximum number of pending queries per topic, so that client-triggered queries cannot delay other
 * peer messages.
 */
const PENDING_MAX = 100

/** The replies to a query that was broadcast to all other cluster members. */
export interface ClusterReplies {
  readonly answers: readonly string[]
  /** Members that did not reply in time. */
  readonly silent: readonly MemberName[]
}

interface QueryOptions {
  readonly to?: readonly MemberName[]
  readonly timeoutMs?: Millis
}

/** Produces this member's reply to a cluster query, or undefined for a one-way message. */
type TopicHandler = (query: string, from: MemberName) => string | Promise<string> | undefined

interface PendingQuery {
  readonly topic: string
  readonly replies: Map<MemberName, string>
  /** Fragments of incomplete replies, by member. */
  readonly fragments: Map<MemberName, Map<number, string>>
  /** The number of members that the query was sent to. */
  recipientCount: number
  readonly finish: () => void
}

/**
 * Broadcasts operator queries to all other members and collects the replies. Wraps `Peers`, because
 * queries share the peer connections with Distro.
 */
export class ClusterQueries implements Peers {
  readonly #peers: Peers
  readonly #ports: { readonly clock: EngineClock; readonly telemetry: Pick<Telemetry, 'event'> }
  readonly #pending = new Map<number, PendingQuery>()
  #lastId = 0
  readonly #handlers = new Map<string, TopicHandler>()

  constructor(peers: Peers, ports: { readonly clock: EngineClock; readonly telemetry: Telemetry }) {
    this.#peers = peers
    this.#ports = ports
  }

  get self(): MemberName {
    return this.#peers.self
  }

  get others(): readonly MemberName[] {
    return this.#peers.others
  }

  get members(): readonly MemberAddress[] {
    return this.#peers.members
  }

  send(to: MemberName, message: Uint8Array): boolean {
    return this.#peers.send(to, message)
  }

  listen(...[onMessage, onConnect]: Parameters<Peers['listen']>): Disposable {
    return this.#peers.listen((from, bytes) => {
      if (isClusterQuery(bytes)) this.#onMessage(from, bytes)
      else onMessage(from, bytes)
    }, onConnect)
  }

  /**
   * Registers the handler for a topic, which must be a single word. An async handler must not
   * reject, and must finish within the sender's one-second timeout.
   */
  handle(topic: string, handler: TopicHandler): void {
    this.#handlers.set(topic, handler)
  }

  /** Sends a one-way message. A member that does not know the topic ignores it. */
  notify(to: MemberName, topic: string, text: string): void {
    this.send(to, encodeClusterQuery({ kind: 'ask', id: 0, text: `${topic} ${text}` }))
  }

  /**
   * Sends a query and returns the replies that arrive in time. By default, the query goes to all
   * other members, which have one second to reply.
   */
  async query(
    topic: string,
    query: string,
    { to = this.others, timeoutMs = REPLY_TIMEOUT_MS }: QueryOptions = {},
  ): Promise<ClusterReplies> {
    const sameTopic = this.#pending.values().filter((other) => other.topic === topic)
    if (sameTopic.toArray().length >= PENDING_MAX) {
      throw new CairnError('overloaded', 'too many queries to other members are in progress')
    }
    const id = ++this.#lastId
    const message = encodeClusterQuery({ kind: 'ask', id, text: `${topic} ${query}` })
    const replies = new Map<MemberName, string>()
    const done = Promise.withResolvers<void>()
    const finish = done.resolve
    const pending: PendingQuery = {
      topic,
      replies,
      fragments: new Map(),
      recipientCount: Infinity,
      finish,
    }
    this.#pending.set(id, pending)
    pending.recipientCount = to.filter((other) => this.send(other, message)).length
    if (replies.size < pending.recipientCount) {
      const timer = this.#ports.clock.after(timeoutMs, done.resolve)
      await done.promise
      timer[Symbol.dispose]()
    }
    this.#pending.delete(id)
    const silent = to.filter((other) => !replies.has(other))
    return { answers: [...replies.values()], silent }
  }

  #onMessage(from: MemberName, bytes: Uint8Array): void {
    try {
      const decoded = decodeClusterQuery(bytes)
      const { kind, id, text } = decoded
      if (kind === 'ask') {
        const [topic = ''] = text.split(' ', 1)
        const handler = this.#handlers.get(topic)
        // Unknown topic from a newer version. The sender times out after a second.
        if (handler === undefined) return
        const sendReply = (result: string): void => {
          for (const fragment of encodeQueryReply(id, result)) this.send(from, fragment)
        }
        const result = handler(text.slice(topic.length + 1), from)
        if (typeof result === 'string') sendReply(result)
        else void result?.then(sendReply)
        return
      }
      const pending = this.#pending.get(id)
      const reply = pending && assembleReply(pending, from, decoded)
      if (pending === undefined || reply === undefined) return
      pending.replies.set(from, reply)
      if (pending.replies.size === pending.recipientCount) pending.finish()
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      const { message } = error
      this.#ports.telemetry.event('warn', 'peer_message_invalid', { from, message })
    }
  }
}

/**
 * Adds a reply fragment and returns the complete reply, or undefined if fragments are still
 * missing.
 */
function assembleReply(
  { fragments }: PendingQuery,
  from: MemberName,
  { text, part }: ClusterQueryMessage,
): string | undefined {
  if (part === undefined) return text
  const received = fragments.get(from) ?? new Map<number, string>()
  fragments.set(from, received.set(part.number, text))
  if (received.size < part.count) return undefined
  return Array.from({ length: part.count }, (_, number) => received.get(number)).join('')
}
