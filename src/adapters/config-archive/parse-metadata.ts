import { Worker } from 'node:worker_threads'
import { invalid, errorMessage } from '../../kernel/errors.ts'
import type { ArchiveMetadataItem } from './metadata-yaml.ts'
import { METADATA_FILE } from './entry-names.ts'

/**
 * Time limit of the thread that parses `.metadata.yml`; the next constant is its memory limit. The
 * metadata of 10,000 configs takes 1 s of CPU time, and up to 400 MB if it cannot be parsed in
 * batches.
 */
const TIMEOUT_MS = 20_000
const MEMORY_MB = 512

/** Parses `.metadata.yml` in a worker thread, because crafted YAML can take minutes. */
export async function parseMetadataInWorker(text: string): Promise<readonly ArchiveMetadataItem[]> {
  const { promise, resolve, reject } = Promise.withResolvers<readonly ArchiveMetadataItem[]>()
  const fail = (reason: string): void =>
    reject(invalid(`${METADATA_FILE} cannot be read: ${reason}`))
  const worker = new Worker(new URL('./metadata-worker.ts', import.meta.url), {
    name: 'metadata',
    workerData: text,
    resourceLimits: { maxOldGenerationSizeMb: MEMORY_MB },
  })
  const timer = setTimeout(() => fail('parsing timed out'), TIMEOUT_MS)
  worker.on('message', resolve)
  worker.on('error', (error) => fail(errorMessage(error)))
  try {
    return await promise
  } finally {
    clearTimeout(timer)
    await worker.terminate()
  }
}
