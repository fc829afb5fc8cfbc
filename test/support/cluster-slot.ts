/**
 * A Vitest setup file that lets one test file per two cores run a cluster, and makes the others
 * wait. More clusters would starve their members, which then reject writes and lose their peers.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { availableParallelism, tmpdir } from 'node:os'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect } from 'vitest'
import { startsCluster } from './test-files.ts'

const SLOTS = Math.ceil(availableParallelism() / 2)

/** A slot is an abstract socket named after the run, which the kernel frees if its holder dies. */
async function takeSlot(): Promise<Server> {
  for (let slot = 0; ; slot = (slot + 1) % SLOTS) {
    const server = createServer().listen(`\0${basename(tmpdir())}-cluster-${slot}`)
    try {
      await once(server, 'listening')
      return server.unref()
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
      await sleep(100)
    }
  }
}

const { testPath } = expect.getState()
if (testPath !== undefined && startsCluster(testPath)) {
  // The wait has no timeout. A hook never runs for a file whose tests are all skipped.
  beforeAll(async () => {
    const slot = await takeSlot()
    return () => void slot.close()
  }, 0)
}
