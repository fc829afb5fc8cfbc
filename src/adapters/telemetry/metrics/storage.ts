import type { Registry } from 'prom-client'
import type { Engine } from '../../../engine/engine.ts'
import { createCollectors, type MetricRow } from './collectors.ts'

export interface StorageFileStats {
  readonly counts: {
    /** Number of writes by outcome. */
    readonly writes: Readonly<Record<string, number>>
    readonly commits: number
    readonly commitSeconds: number
    readonly isFull: boolean
  }
  readonly bytes: number
  readonly waiting: number
}

/** Pairs of a SQLite file's metric label, such as `durable`, and the statistics of that file. */
export type StorageStatsByFile = Iterable<readonly [file: string, StorageFileStats]>

/** Declares the metrics for the SQLite files on disk. */
export function declareStorageMetrics(
  registry: Registry,
  read: () => StorageStatsByFile,
  engine: () => Engine | undefined,
): void {
  const { gauge, counter } = createCollectors(registry, read)
  counter(
    'cairn_storage_writes_total',
    'Database writes, by file and result.',
    (files) =>
      [...files].flatMap(([file, { counts }]) =>
        Object.entries(counts.writes).map(([result, count]): MetricRow => [file, result, count]),
      ),
    'file',
    'result',
  )
  counter(
    'cairn_storage_commits_total',
    'Database transactions. One transaction can contain several writes.',
    perFile(({ counts }) => counts.commits),
    'file',
  )
  counter(
    'cairn_storage_commit_seconds_total',
    'Total time spent in database transactions, including fsync.',
    perFile(({ counts }) => counts.commitSeconds),
    'file',
  )
  gauge(
    'cairn_storage_waiting_writes',
    'Writes waiting to be stored on disk.',
    perFile(({ waiting }) => waiting),
    'file',
  )
  gauge(
    'cairn_storage_bytes',
    'Size of each database file.',
    perFile(({ bytes }) => bytes),
    'file',
  )
  gauge(
    'cairn_storage_full',
    '1 while the disk that holds the database file is full.',
    perFile(({ counts }) => Number(counts.isFull)),
    'file',
  )
  createCollectors(registry, engine).gauge(
    'cairn_storage_unreadable_entries',
    'Stored entries skipped because they are corrupt or were written by a newer version.',
    ({ durable }) => durable.unreadable,
  )
}

function perFile(
  value: (stats: StorageFileStats) => number,
): (files: StorageStatsByFile) => readonly MetricRow[] {
  return (files) => Array.from(files, ([file, stats]): MetricRow => [file, value(stats)])
}
