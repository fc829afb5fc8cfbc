/** The request behind `cairn apply`, whose response reports its progress while it waits. */
import type {
  ReleaseBody,
  ReleaseEventJson,
  ReleaseProgressJson,
  ReleaseResponse,
} from '../../api/definitions.ts'
import { CairnError } from '../../kernel/errors.ts'
import { isObject, parseJson } from '../../kernel/json.ts'
import { requestOrThrow } from './api-client.ts'
import { ChangeError } from './change-error.ts'
import { readResponse, splitRoute } from './routes.ts'
import { routeUrl } from './server-url.ts'
import type { ParamsOf } from '../../api/sent-params.ts'
import { encodeParams } from '../../kernel/encode-params.ts'

const ROUTE = 'PUT /definitions'

export interface ReleaseCall {
  readonly query: ParamsOf<typeof ROUTE>
  readonly body: ReleaseBody
  readonly signal: AbortSignal
  readonly onProgress: (progress: ReleaseProgressJson) => void
}

export async function sendRelease(
  url: string,
  { query, body, signal, onProgress }: ReleaseCall,
): Promise<ReleaseResponse> {
  const { method, path } = splitRoute(ROUTE)
  const target = routeUrl(url, path)
  target.search = encodeParams({ ...query, progress: true }).toString()
  const decoder = new TextDecoder()
  let unfinished = ''
  let last: ReleaseEventJson = {}
  const onChunk = (chunk: Buffer): void => {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = unfinished + lines[0]
    unfinished = lines.pop() ?? ''
    for (const event of lines.map(parseJson).filter(isEvent)) {
      last = event
      if (event.progress !== undefined) onProgress(event.progress)
    }
  }
  const headers = { 'content-type': 'application/json' }
  const init = { method, headers, body: JSON.stringify(body), signal, onChunk }
  const response = await requestOrThrow(target, init)
  if (response.headers['content-type']?.startsWith('application/x-ndjson') !== true)
    return readResponse(ROUTE, response)
  // A broken connection shows as a missing last line.
  await response.bytes().catch(() => undefined)
  if (last.error !== undefined) throw ChangeError.fromJson(last.error)
  if (last.result !== undefined) return last.result
  const advice = 'The release may have switched just before that; repeat the command'
  throw new CairnError('unavailable', `${target.origin} did not finish its response. ${advice}`)
}

function isEvent(json: unknown): json is ReleaseEventJson {
  return isObject(json)
}
