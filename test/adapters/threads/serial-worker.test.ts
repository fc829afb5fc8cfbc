import { expect, test } from 'vitest'
import { SerialWorker } from '../../../src/adapters/threads/serial-worker.ts'
import { HANG_MS } from '../../support/eventually.ts'

test('a thread that fails to start reports the error and returns undefined', async () => {
  const errors: string[] = []
  using thread = new SerialWorker<string, string>({
    name: 'broken',
    file: new URL("data:text/javascript,throw new Error('not permitted')"),
    memoryMb: 64,
    timeoutMs: HANG_MS,
    onError: (error) => errors.push(String(error)),
  })
  expect(await thread.run('anything')).toBeUndefined()
  expect(errors).toEqual(['Error: not permitted'])
})
