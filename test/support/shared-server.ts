import { afterAll, afterEach, beforeEach } from 'vitest'

/**
 * Shares one server among the tests of a file or `describe`, because a start costs two seconds of
 * CPU. The server is replaced after a failed test, so that no state leaks into the next test or a
 * retry.
 */
export function sharedServer<Server extends AsyncDisposable>(
  start: () => Promise<Server>,
): () => Server {
  let server: Server | undefined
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
