import { createServer, type AddressInfo } from 'node:net'
import { parentPort, workerData } from 'node:worker_threads'
import { openLibc } from '../../../src/adapters/libc/libc.ts'
import { at, DnsFixture } from '../../core/dns/answer/fixture.ts'
import { ref } from '../../core/registry/build.ts'
import { openBatchServer } from '../../adapters/dns/udp-batch/fixture.ts'
import { LibcProxy } from '../../adapters/dns/udp-batch/libc-proxy.ts'

/** Commands that the test sends to the worker thread. */
export type EngineWorkerCommand = 'echo' | 'timers' | 'cpu'
export interface EngineWorkerData {
  /** Shared counter of how often the thread called `poll`. */
  readonly waits: SharedArrayBuffer
}

const TIMERS = 20
const TIMER_MS = 10
const waits = new Int32Array((workerData as EngineWorkerData).waits)
const { libc } = new LibcProxy(openLibc(), ({ real }) => ({
  poll: (fds, count, ms) => {
    Atomics.add(waits, 0, 1)
    return real.poll(fds, count, ms)
  },
}))
const fixture = new DnsFixture()
fixture.put(ref('order'), [at('10.0.0.1')])
const { front } = openBatchServer(fixture, { libc })
// Let TCP choose the port, because other programs occupy many TCP ports but few UDP ports.
const echo = createServer((socket) => socket.pipe(socket))
await new Promise<void>((done) => void echo.listen(0, '127.0.0.1', done))
const port = await front.listen('127.0.0.1', (echo.address() as AddressInfo).port)
parentPort?.on('message', (message: EngineWorkerCommand) => {
  if (message === 'echo') parentPort?.postMessage('echo')
  else if (message === 'cpu') parentPort?.postMessage(process.threadCpuUsage())
  else void runTimers()
})
parentPort?.postMessage(port)

/** Runs timers in sequence and reports the duration of each. */
async function runTimers(): Promise<void> {
  const times: number[] = []
  for (let i = 0; i < TIMERS; i++) {
    const started = performance.now()
    await new Promise((done) => setTimeout(done, TIMER_MS))
    times.push(performance.now() - started)
  }
  parentPort?.postMessage(times)
}
