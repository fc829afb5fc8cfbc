import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ServerQueues } from '../../../src/app/server/request-queues.ts'
import { FairScheduler, leaseQueueKey } from '../../../src/kernel/fair-scheduler.ts'
import { SimClock } from '../../sim/clock.ts'

/** Watches a real listener, which accepts nothing until the test yields to the event loop. */
async function start(cpuShare: number, backlog = 10) {
  const clock = new SimClock()
  const usage = vi.spyOn(process, 'threadCpuUsage')
  usage.mockImplementation(() => ({ user: 1_000 * cpuShare * clock.now(), system: 0 }))
  const scheduler = new FairScheduler(
    () => clock.now(),
    () => undefined,
  )
  const queues = new ServerQueues(clock, scheduler)
  const accepted: Socket[] = []
  const listener = createServer((socket) => accepted.push(socket.resume().end('hello')))
  await once(listener.listen({ host: '127.0.0.1', port: 0, backlog }), 'listening')
  onTestFinished(() => {
    usage.mockRestore()
    listener.close()
  })
  queues.watch('http', listener)
  const { port } = listener.address() as AddressInfo
  const connectAndLeave = () => execFileSync('bash', ['-c', `: </dev/tcp/127.0.0.1/${port}`])
  return { clock, scheduler, queues, accepted, port, connectAndLeave }
}

test.each([
  ['ignores a single waiting client', 1, 0],
  ['counts every client while CPU time is short', 0.1, 4_000],
])("the scheduler's lag %s", async (_name, cpuShare, lagMs) => {
  const { clock, scheduler, queues } = await start(cpuShare)
  scheduler.enqueue(leaseQueueKey('a'), () => undefined)
  clock.pass(4_000)
  expect(queues.read().heartbeatsMs).toBe(lagMs)
})

if (process.platform === 'linux')
  describe('an accept queue', () => {
    test('is as old as its oldest connection, although it is never empty', async () => {
      const { clock, queues, accepted, connectAndLeave } = await start(1)
      connectAndLeave()
      queues.read()
      clock.pass(3_000)
      connectAndLeave()
      expect(queues.read()).toMatchObject({ heartbeatsMs: 3_000, reconnectsMs: 0 })
      queues.relieve(false)
      clock.pass(100)
      expect([accepted.length, queues.read().heartbeatsMs]).toEqual([1, 100])
      await expect.poll(() => queues.read().heartbeatsMs).toBe(0)
    })

    test('has no known age while it is full', async () => {
      const { queues, connectAndLeave } = await start(1, 2)
      connectAndLeave()
      connectAndLeave()
      expect(queues.read().heartbeatsMs).toBe(Infinity)
    })

    test('loses only abandoned connections, and only under overload', async () => {
      const { clock, queues, accepted, port, connectAndLeave } = await start(0.1)
      connectAndLeave()
      const patient = connect(port, '127.0.0.1')
      await new Promise((resolve) => {
        process.nextTick(resolve)
      })
      connectAndLeave()
      queues.read()
      clock.pass(3_000)
      queues.read()
      queues.relieve(false)
      expect(queues.read().heartbeatsMs).toBe(3_000)
      queues.relieve(true)
      expect([accepted.length, queues.read().heartbeatsMs]).toEqual([1, 0])
      expect(String(await patient.toArray())).toBe('hello')
    })
  })
