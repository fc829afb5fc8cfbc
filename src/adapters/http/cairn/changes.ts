import { Readable } from 'node:stream'
import type { ChangeJson } from '../../../api/history.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { serviceRefOf } from '../../../core/nacos/parse-service.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import type { ChangeSink } from '../../../engine/history/change-streams.ts'
import type { RecentChange } from '../../../engine/history/recent-change.ts'
import { apiEndpoint, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { ApiRequest } from '../messages/request.ts'
import { seesChanges } from '../auth-actions.ts'
import { parseListLimit } from './limit-param.ts'
import { jsonReply } from './json-replies.ts'
import { formatAddress } from '../../../kernel/address.ts'

/** Returns the endpoint that lists recent changes, newest first, optionally for one service. */
export function changesEndpoint({ recentChanges }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /changes',
    parse: (request) => ({
      namespace: parseNamespaceId(optionalParam(request.params, 'namespaceId')),
      before: optionalParam(request.params, 'before'),
      limit: parseListLimit(request.params),
      matches: parseServiceFilter(request),
    }),
    access: seesChanges,
    handle(query, grant) {
      const changes = recentChanges.list(grant, query)
      const rows = changes.map(([id, change]) => changeEventToJson(change, 1, id))
      return jsonReply({ changes: rows })
    },
  })
}

function parseServiceFilter({ params }: ApiRequest): (change: RecentChange) => boolean {
  const service = optionalParam(params, 'serviceName')
  if (service === '') return () => true
  const ref = serviceRefOf('', optionalParam(params, 'groupName'), service)
  return ({ subject, group, name }) =>
    (subject === 'instance' || subject === 'service') && group === ref.group && name === ref.name
}

/**
 * Converts a change event to JSON. `count` is the number of changes merged into the event, and `id`
 * is the pagination cursor for fetching earlier changes.
 */
export function changeEventToJson(change: RecentChange, count: number, id?: string): ChangeJson {
  const { at, subject, what, namespace, group, name, instance, by, edits, error } = change
  return {
    id,
    at: new Date(at).toISOString(),
    subject,
    what,
    namespace,
    group,
    name,
    instance: instance === undefined ? null : formatAddress(instance.ip, instance.port),
    count,
    by: by ?? null,
    edits,
    error,
  }
}

/** Delay before a browser reconnects to the event stream. */
const RETRY_MS = 2_000

const EVENT_STREAM_TYPE = 'text/event-stream'

/** Returns the endpoint that streams changes as server-sent events. */
export function eventsEndpoint({ changeStreams }: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'GET /events',
    file: EVENT_STREAM_TYPE,
    parse: (request) => ({
      namespace: parseNamespaceId(optionalParam(request.params, 'namespaceId')),
      mark: request.header('last-event-id'),
    }),
    access: seesChanges,
    handle({ mark }, grant) {
      const body = new Readable({ read: () => undefined })
      const stream = changeStreams.open(grant, mark, createSseReader(body))
      body.once('close', () => stream[Symbol.dispose]())
      body.push(`retry: ${RETRY_MS}\n\n`)
      // `x-accel-buffering` stops nginx from buffering the events.
      const headers = { 'cache-control': 'no-store', 'x-accel-buffering': 'no' }
      return { status: 200, type: EVENT_STREAM_TYPE, body, headers }
    },
  })
}

/**
 * Returns a sink that writes changes to `body` as server-sent events. For backpressure, its
 * `isReady` returns false while earlier events are unread.
 */
function createSseReader(body: Readable): ChangeSink {
  return {
    isReady: () => body.readableLength === 0,
    send(changes, mark) {
      const events = changes.map(({ change, count }, i) => {
        // Only the last event needs an ID, because receiving it implies receiving the others.
        const id = i === changes.length - 1 ? `id: ${mark}\n` : ''
        const type = change.isUnlisted === true ? 'state' : 'change'
        return `event: ${type}\n${id}data: ${JSON.stringify(changeEventToJson(change, count))}\n\n`
      })
      body.push(events.join(''))
    },
    signalGap: (mark) => void body.push(`event: lost\nid: ${mark}\ndata: {}\n\n`),
    // The keepalive is an event because pages cannot see SSE comments, and could not otherwise
    // detect a dead connection.
    keepAlive: (mark) => void body.push(`event: rest\nid: ${mark}\ndata: {}\n\n`),
    end: () => void body.push(null),
  }
}
