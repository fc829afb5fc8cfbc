import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect } from 'vitest'
import { query } from '../../core/dns/answer/fixture.ts'
import type { EngineWorkerData, EngineWorkerCommand } from './dns-engine-worker.ts'
import { eventually } from '../../support/server.ts'

const FLOOD_TURN = 32

/** A worker thread that runs the batched DNS engine, a TCP server and timers. */
export class DnsEngineThread implements AsyncDisposable {
  readonly worker: Worker
  readonly #waits = new Int32Array(new SharedArrayBuffer(4))
  port = 0

  private constructor() {
    const workerData: EngineWorkerData = { waits: this.#waits.buffer }
    this.worker = new Worker(new URL('./dns-engine-worker.ts', import.meta.url), { workerData })
  }

  static async start(): Promise<DnsEngineThread> {
    const thread = new DnsEngineThread()
    const [port] = await once(thread.worker, 'message')
    thread.port = Number(port)
    return thread
  }

  get waits(): number {
    return Atomics.load(this.#waits, 0)
  }

  async request(message: EngineWorkerCommand): Promise<unknown> {
    this.worker.postMessage(message)
    const [answer] = await once(this.worker, 'message')
    return answer
  }

  /** Returns the CPU time of the thread so far, in microseconds. */
  async cpu(): Promise<number> {
    const { user, system } = (await this.request('cpu')) as NodeJS.CpuUsage
    return user + system
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.worker.terminate()
  }
}

/** Sends queries continuously until disposed, and counts the responses. */
export function flood(port: number): Disposable & { readonly answers: () => number } {
  const socket = createSocket('udp4')
  let answers = 0
  socket.on('message', () => answers++)
  socket.on('error', () => undefined)
  let isOver = false
  const packet = query('order.nacos', 'A')
  const send = (): void => {
    if (isOver) return
    for (let i = 0; i < FLOOD_TURN; i++) socket.send(packet, port, '127.0.0.1')
    setImmediate(send)
  }
  send()
  return {
    answers: () => answers,
    [Symbol.dispose]: () => {
      isOver = true
      socket.close()
    },
  }
}

/** Runs `check` once while the thread is idle and once while it is flooded with queries. */
export async function checkIdleAndFlooded(
  check: (thread: DnsEngineThread) => Promise<void>,
): Promise<void> {
  await using thread = await DnsEngineThread.start()
  await check(thread)
  using load = flood(thread.port)
  await eventually(() => expect(load.answers()).toBeGreaterThan(0))
  await check(thread)
}
