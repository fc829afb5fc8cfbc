import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, expect, test } from 'vitest'
import { isBatchEngineAvailable } from '../../adapters/dns/udp-batch/availability.ts'
import { checkIdleAndFlooded, flood, DnsEngineThread } from './dns-engine-thread.ts'

/** Wake-up latency is measured in `bench/limits`. */
describe.runIf(isBatchEngineAvailable)(
  'a thread that blocks on its sockets and its event loop',
  () => {
    test('serves TCP, both idle and flooded', async () => {
      await checkIdleAndFlooded(async ({ port }) => {
        const socket = connect(port, '127.0.0.1')
        await once(socket, 'connect')
        for (const text of ['a', 'b', 'c']) {
          socket.write(text)
          expect(String((await once(socket, 'data'))[0])).toBe(text)
        }
        socket.destroy()
      })
    })

    test('runs timers, both idle and flooded', async () => {
      await checkIdleAndFlooded(async (thread) =>
        expect(await thread.request('timers')).toHaveLength(20),
      )
    })

    test('receives messages, both idle and flooded', async () => {
      await checkIdleAndFlooded(async (thread) => expect(await thread.request('echo')).toBe('echo'))
    })

    test('can be terminated, both idle and flooded', async () => {
      for (const isFlooded of [false, true]) {
        const thread = await DnsEngineThread.start()
        using _load = isFlooded ? flood(thread.port) : undefined
        expect(await thread.worker.terminate()).toBe(1)
      }
    })
  },
)
