import { workerData } from 'node:worker_threads'
import { HistoryDirectory } from '../../src/adapters/history/history-directory.ts'
import { reconstructAnswers } from '../../src/core/history/past-answers.ts'
import { changesBefore } from '../../src/core/history/changes-before.ts'
import { nameFilterOf } from '../../src/core/history/name-filter.ts'
import { readRecords } from '../../src/core/history/record-reader.ts'
import { serviceAt } from '../../src/core/history/service-at.ts'
import type { ServiceRef } from '../../src/core/registry/state.ts'

const MINUTE_MS = 60_000

/** The expected DNS answer for a service at one time. */
export interface Sample {
  readonly at: number
  readonly service: ServiceRef
  readonly answered: string
}

interface HistoryQueryJob {
  readonly path: string
  readonly bytesMax: number
  readonly samples: readonly Sample[]
  /** The service with the most instances. */
  readonly largest: ServiceRef
}

function runQueries(folder: HistoryDirectory, { samples, largest }: HistoryQueryJob): void {
  const from = Math.min(...folder.segments.map((part) => part.from))
  const kept = samples.filter(({ at }) => at >= from + MINUTE_MS)
  console.log(`retained: the last ${((kept.at(-1)?.at ?? 0) - from) / 3_600_000} h`)
  const took = {
    service: [] as number[],
    largest: [] as number[],
    changes: [] as number[],
    all: [] as number[],
  }
  for (const { at, service, answered } of kept) {
    const names = nameFilterOf(service.namespace, service.group, service.name)
    const startedAt = process.threadCpuUsage()
    const then = serviceAt(folder.segments, names, at)
    folder.closeIdleFiles()
    took[service.name === largest.name ? 'largest' : 'service'].push(msSince(startedAt))
    const shown = (reconstructAnswers(then.state, readRecords(then.records))?.answers ?? []).filter(
      ({ isReturned }) => isReturned,
    )
    const isRight =
      shown
        .map(({ instance }) => instance.ip)
        .toSorted()
        .join() === answered
    if (!isRight)
      throw new Error(`${service.name} at ${at}: the result differs from the recorded state`)
    for (const [what, wanted] of [
      ['changes', names],
      ['all', nameFilterOf('public')],
    ] as const) {
      const listed = process.threadCpuUsage()
      const bounds = { until: at, limit: 100, marginMs: 0 }
      changesBefore(folder.segments, {
        names: [wanted],
        subjects: ['instance', 'service'],
        ...bounds,
      })
      folder.closeIdleFiles()
      took[what].push(msSince(listed))
    }
  }
  for (const [what, times] of Object.entries(took)) {
    const sorted = times.toSorted((a, b) => a - b)
    const ms = (part: number): string =>
      (sorted[Math.floor((sorted.length - 1) * part)] ?? 0).toFixed(1)
    console.log(`${what}: ${sorted.length} queries, median ${ms(0.5)} ms, longest ${ms(1)} ms`)
    if (Number(ms(1)) > 100) process.exitCode = 1
  }
}

/** Returns the thread CPU time since `before`, which excludes other processes. */
function msSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / 1_000
}

const questions = workerData as HistoryQueryJob
const folder = new HistoryDirectory(questions.path, {
  bytesMax: questions.bytesMax,
  ageMs: 30 * 86_400_000,
})
runQueries(folder, questions)
folder.close()
