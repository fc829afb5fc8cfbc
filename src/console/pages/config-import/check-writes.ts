import { ApiRequestError, upload } from '../../api/client.ts'
import { describeServerError } from '../../foundation/server-errors.ts'

/** The publication of one config, as the parameters of Nacos' v1 API. */
export interface PlannedWrite {
  readonly key: string
  readonly form: Readonly<Record<string, string>> & { readonly content: string }
}

/** The characters of content in one request, so that it stays below the server's usual limit. */
const PART_LENGTH = 2 ** 20
const TOO_LARGE = 413

let lastUpload: Promise<unknown> = Promise.resolve()

/** Runs an upload after the earlier ones, because the server reads one import at a time. */
export function inTurn<Result>(send: () => Promise<Result>): Promise<Result> {
  const result = lastUpload.then(send)
  lastUpload = result.catch(() => undefined)
  return result
}

/** Asks the server which writes it would refuse, and returns its reasons by key. Writes nothing. */
export async function checkWrites(
  namespaceId: string,
  writes: readonly PlannedWrite[],
): Promise<readonly (readonly [key: string, reason: string])[]> {
  const [first] = writes
  if (first === undefined) return []
  const length = writes.reduce((sum, { form }) => sum + form.content.length, 0)
  if (length > PART_LENGTH && writes.length > 1) return checkHalves(namespaceId, writes)
  const json = JSON.stringify(writes.map(({ form }) => ({ kind: 'configs', form })))
  const file = new File([json], 'entries.json')
  try {
    // With `force`, the rules are those of a single write.
    const params = { namespaceId, force: true }
    const { invalid } = await inTurn(() => upload('POST /import/check', params, file))
    return invalid.map(({ index, reason }) => [writes[index]?.key ?? '', reason.trim()])
  } catch (error) {
    if (!(error instanceof ApiRequestError) || error.status !== TOO_LARGE) throw error
    if (writes.length > 1) return checkHalves(namespaceId, writes)
    return [[first.key, describeServerError(error)]]
  }
}

async function checkHalves(
  namespaceId: string,
  writes: readonly PlannedWrite[],
): ReturnType<typeof checkWrites> {
  const half = Math.ceil(writes.length / 2)
  const first = await checkWrites(namespaceId, writes.slice(0, half))
  return [...first, ...(await checkWrites(namespaceId, writes.slice(half)))]
}
