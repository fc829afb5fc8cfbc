import { useEffect, useState } from 'preact/hooks'
import type { FreeSubjectJson, FreeTimeJson, FreeTimesResponse } from '../../../api/callers.ts'
import type { InstanceJson } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'

/** How often to ask while an instance is not free, because a time can change. */
const POLL_MS = 5_000
/** The most subjects that the server accepts in one request. */
const SUBJECTS_MAX = 1_000

/** An instance that is out of traffic. Its `drain` tells a new drain from an earlier one. */
export type StoppingInstance = FreeSubjectJson & Pick<InstanceJson, 'drain'>

/** When an address may be stopped. The `silentMembers` did not reply, and may still return it. */
export type FreeTime = FreeTimeJson & Pick<FreeTimesResponse, 'silentMembers'>

interface Answer {
  /** The subjects that were asked for. */
  readonly key: string
  readonly times: readonly FreeTime[]
}

/**
 * Asks the server when instances may be stopped, and keeps asking until all may. Returns undefined
 * until the server has answered for exactly these instances.
 */
export function useFreeTimes(
  instances: readonly StoppingInstance[],
): readonly FreeTime[] | undefined {
  const key = JSON.stringify(instances)
  const [answer, setAnswer] = useState<Answer>()
  useEffect(() => {
    if (instances.length === 0) return undefined
    const ended = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const ask = async (): Promise<void> => {
      const times = await fetchFreeTimes(instances, ended.signal).catch(() => undefined)
      if (ended.signal.aborted) return
      if (times !== undefined) setAnswer({ key, times })
      const waits = times
        ?.filter((time) => !isFree(time) || time.silentMembers.length > 0)
        .map((time) => time.freeInMs || POLL_MS)
      if (waits?.length === 0) return
      timer = setTimeout(() => void ask(), Math.min(POLL_MS, ...(waits ?? [])))
    }
    void ask()
    return () => {
      ended.abort()
      clearTimeout(timer)
    }
  }, [key])
  return answer?.key === key ? answer.times : undefined
}

export function isFree({ freeInMs, isServed, isNeeded, offeredBy }: FreeTimeJson): boolean {
  return freeInMs === 0 && !isServed && !isNeeded && offeredBy.length === 0
}

async function fetchFreeTimes(
  instances: readonly StoppingInstance[],
  signal: AbortSignal,
): Promise<readonly FreeTime[]> {
  const times: FreeTime[] = []
  for (let start = 0; start < instances.length; start += SUBJECTS_MAX) {
    const part = instances.slice(start, start + SUBJECTS_MAX)
    const services = JSON.stringify(part.map(({ drain: _drain, ...subject }) => subject))
    const response = await callRoute('POST /instances/free', { services }, { signal })
    const { silentMembers } = response
    for (const time of response.instances) times.push({ ...time, silentMembers })
  }
  return times
}
