import { afterAll, afterEach, beforeEach } from 'vitest'
import type { TestServer } from './server.ts'

/**
 * Shares one server among the tests of a file or `describe`, because a start costs two seconds of
 * CPU. The server is replaced after a failed test, so that no state leaks into the next test or a
 * retry.
 */
export function sharedServer(start: () => Promise<TestServer>): () => TestServer {
  let server: TestServer | undefined
  const stop = async (): Promise<void> => {
    await server?.[Symbol.asyncDispose]()
    server = undefined
  }
  beforeEach(async () => {
    server ??= await start()
  })
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') await stop()
  })
  afterAll(stop)
  return () => {
    if (server === undefined) throw new Error('the shared server was requested outside a test')
    return server
  }
}
