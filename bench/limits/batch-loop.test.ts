import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { isBatchEngineAvailable } from '../../test/adapters/dns/udp-batch/availability.ts'
import { DnsClient } from '../../test/support/dns-client.ts'
import {
  checkIdleAndFlooded,
  flood,
  DnsEngineThread,
} from '../../test/e2e/dns/dns-engine-thread.ts'

/** A longer latency means that the thread was not woken and relied on its 250 ms poll. */
const PROMPT_MS = 100

/** Round trips over one TCP connection, ms each; the slowest last. */
async function echoTimes(port: number, count: number): Promise<readonly number[]> {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  const times: number[] = []
  for (let i = 0; i < count; i++) {
    const started = performance.now()
    socket.write('x')
    await once(socket, 'data')
    times.push(performance.now() - started)
  }
  socket.destroy()
  return times.toSorted((a, b) => a - b)
}

function median(sorted: readonly number[]): number {
  return sorted[sorted.length >> 1] ?? Number.NaN
}

describe.runIf(isBatchEngineAvailable)(
  'a thread that blocks on its sockets and its event loop',
  () => {
    test('serves TCP both when idle and when flooded', async () => {
      await checkIdleAndFlooded(async ({ port }) => {
        expect(median(await echoTimes(port, 20))).toBeLessThan(PROMPT_MS)
      })
    })

    test('answers infrequent queries promptly', async () => {
      await using thread = await DnsEngineThread.start()
      using client = new DnsClient(thread.port)
      const times: number[] = []
      for (let i = 0; i < 10; i++) {
        // Long enough for the thread to be asleep again.
        await sleep(30)
        const started = performance.now()
        await client.query('order.nacos', 'A')
        times.push(performance.now() - started)
      }
      expect(median(times.toSorted((a, b) => a - b))).toBeLessThan(PROMPT_MS)
    })

    test('runs timers both when idle and when flooded', async () => {
      await checkIdleAndFlooded(async (thread) => {
        const times = (await thread.request('timers')) as number[]
        expect(median(times.toSorted((a, b) => a - b))).toBeLessThan(PROMPT_MS)
      })
    })

    test('receives messages both when idle and when flooded', async () => {
      await checkIdleAndFlooded(async (thread) => {
        const times: number[] = []
        for (let i = 0; i < 20; i++) {
          const started = performance.now()
          expect(await thread.request('echo')).toBe('echo')
          times.push(performance.now() - started)
        }
        expect(median(times.toSorted((a, b) => a - b))).toBeLessThan(PROMPT_MS)
      })
    })

    test('terminates promptly both when idle and when flooded', async () => {
      for (const isFlooded of [false, true]) {
        const thread = await DnsEngineThread.start()
        using _load = isFlooded ? flood(thread.port) : undefined
        await sleep(300)
        const started = performance.now()
        await thread.worker.terminate()
        expect(performance.now() - started).toBeLessThan(500)
      }
    })

    test('wakes fewer than 20 times per second and uses almost no CPU when idle', async () => {
      await using thread = await DnsEngineThread.start()
      await sleep(200)
      const cpu = await thread.cpu()
      const waits = thread.waits
      await sleep(2_000)
      expect(thread.waits - waits).toBeLessThan(40)
      expect((await thread.cpu()) - cpu).toBeLessThan(20_000)
    })
  },
)
