import type { MessagePort } from 'node:worker_threads'
import { unreachable } from '../../kernel/assert.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import type { KeyRange } from '../../core/store/write.ts'
import { EntriesFile } from './entries-file.ts'
import { decodeWriteColumns } from './write-encoding.ts'
import { ReplicaFile } from './replica-file.ts'
import type {
  SqliteReadResult,
  SqlitePage,
  ReplicaStep,
  StorageReply,
  StorageRequest,
  StorageWorkerData,
} from './worker-messages.ts'

/**
 * A page of entries that the worker read ahead while the main thread was processing the previous
 * page.
 */
interface PrefetchedPage extends KeyRange {
  readonly page: SqlitePage
}

type PageReader = Pick<EntriesFile, 'page'>

/**
 * Main function of the SQLite worker thread: opens the database file and handles requests from the
 * main thread. An uncaught error in a request ends the process.
 */
function run(port: MessagePort, { path, durability }: StorageWorkerData): void {
  const reply = (message: StorageReply): void => port.postMessage(message, [])
  const file = new EntriesFile(path, durability, {
    onLoss: (message) => reply({ kind: 'loss', message }),
  })
  const replica = durability === 'replica' ? new ReplicaFile(file) : undefined
  const reader = replica ?? file
  const { id, revision } = file
  reply({ kind: 'opened', id, revision, archiveNext: replica?.archiveNext })
  let prefetched: PrefetchedPage | undefined
  port.on('message', (request: StorageRequest) => {
    const response =
      request.kind === 'replicate'
        ? replicate(replica, request.step)
        : handleRequest(file, reader, request, prefetched)
    reply(response)
    // Any other request discards the prefetched page, which a write could make stale.
    prefetched = request.kind === 'page' ? readAhead(reader, request.range, response) : undefined
    if (request.kind === 'write' || request.kind === 'replicate') file.checkpoint()
    if (request.kind === 'close') port.close()
  })
}

function readAhead(
  reader: PageReader,
  { to }: KeyRange,
  response: StorageReply,
): PrefetchedPage | undefined {
  const from = response.kind === 'page' ? response.page.next : undefined
  return from === undefined ? undefined : { from, to, page: reader.page({ from, to }) }
}

function replicate(replica: ReplicaFile | undefined, step: ReplicaStep): StorageReply {
  const startedAt = performance.now()
  const written = replica?.apply(step) ?? 'full'
  return { kind: 'written', written: [written], seconds: (performance.now() - startedAt) / 1_000 }
}

function handleRequest(
  file: EntriesFile,
  reader: PageReader,
  request: Exclude<StorageRequest, { kind: 'replicate' }>,
  prefetched: PrefetchedPage | undefined,
): StorageReply {
  switch (request.kind) {
    case 'write': {
      const startedAt = performance.now()
      const written = file.write(decodeWriteColumns(request.writes))
      return { kind: 'written', written, seconds: (performance.now() - startedAt) / 1_000 }
    }
    case 'page': {
      const { from, to } = request.range
      const isPrefetched = prefetched?.from === from && prefetched.to === to
      return { kind: 'page', page: isPrefetched ? prefetched.page : reader.page(request.range) }
    }
    case 'read':
      return { kind: 'read', found: readOnDemand(reader, request.range) }
    case 'close':
      file.close()
      return { kind: 'closed' }
    default:
      return unreachable(request)
  }
}

/**
 * Reads one page of entries requested at run time. Returns a damaged entry as an error result
 * instead of throwing, because throwing would end the process.
 */
function readOnDemand(reader: PageReader, range: KeyRange): SqliteReadResult {
  try {
    return reader.page(range)
  } catch (error) {
    if (error instanceof CairnError) return { damaged: error.message }
    throw error
  }
}

/** Serves one database file on a port of a `SharedThread`. */
export function serve(port: MessagePort, data: StorageWorkerData): void {
  try {
    run(port, data)
  } catch (error) {
    const code = error instanceof CairnError ? error.code : 'internal'
    const reason = error instanceof CairnError ? error.reason : undefined
    const { path } = data
    const text = errorMessage(error)
    const message = text.includes(path) ? text : `${path}: ${text}`
    port.postMessage({ kind: 'failed', code, message, reason } satisfies StorageReply, [])
    port.close()
  }
}
