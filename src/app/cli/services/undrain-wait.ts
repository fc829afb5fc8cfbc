import { setTimeout as sleep } from 'node:timers/promises'
import type { AwaitedJson } from '../../../api/services.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { parseTimeout } from '../config/usage.ts'
import { UNDRAIN_TIMEOUT } from '../define-command.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import type { ParamsOf } from '../../../api/sent-params.ts'

/** Each request runs the instances' checks, which count only once per second. */
const POLL_MS = 1_000

/** Returns the limit of `undrain --wait` in milliseconds. */
export function parseUndrainTimeout(text: string = UNDRAIN_TIMEOUT): number {
  const timeoutMs = parseTimeout(text)
  if (typeof timeoutMs === 'string') throw new CairnError('invalid_argument', timeoutMs)
  return timeoutMs
}

export type ReadinessParams = Pick<ParamsOf<'DELETE /hosts/drain'>, 'ifReady' | 'heardWithinMs'>

/**
 * Repeats a request with `ifReady=true` until the server awaits no service, or the time is up.
 * Returns a sentence for each service that is not back.
 */
export async function undrainWhenReady(
  { writeStderr }: ClientCommandContext,
  timeoutMs: number,
  send: (
    form: ReadinessParams,
  ) => Promise<readonly Pick<AwaitedJson, 'name' | 'reason'>[] | undefined>,
): Promise<readonly string[]> {
  const startedAt = performance.now()
  const deadline = startedAt + timeoutMs
  const printed = new Set<string>()
  for (;;) {
    const heardWithinMs = Math.ceil(performance.now() - startedAt)
    const awaited = await send({ ifReady: true, heardWithinMs })
    if (awaited === undefined)
      throw new CairnError('conflict', 'the drain has ended, but this server is too old for --wait')
    const lines = awaited.map(({ name, reason }) => sanitizeForTerminal(`${name}: ${reason}`))
    const leftMs = deadline - performance.now()
    if (lines.length === 0 || leftMs <= 0) return lines
    for (const line of lines) {
      if (!printed.has(line)) writeStderr(`waiting for ${line}\n`)
      printed.add(line)
    }
    await sleep(Math.min(POLL_MS, leftMs))
  }
}

export function notBackError(awaited: readonly string[], timeoutMs: number): CairnError {
  const problem = `not back after ${Math.round(timeoutMs / 1_000)} s: ${awaited.join('; ')}`
  const advice = 'No drain was ended for what is not back. To end it anyway, omit --wait.'
  return new CairnError('conflict', `${problem}\n${advice}`)
}
