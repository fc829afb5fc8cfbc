import { createSocket } from 'node:dgram'

import { cpuSince, readCpu, sleep } from '../process.ts'
import {
  encodeQuery,
  INSTANCES,
  type Mix,
  type BenchQuestion,
  questionsAbout,
  questionsOf,
} from './packets.ts'
import type { DnsServerSetup } from './subject-types.ts'

/** Readiness checks, run before measuring starts. */

const ANSWER_WITHIN_MS = 200
const TRIES = 100
const TRY_AGAIN_MS = 100
/** Below the servers' limits on concurrent queries per client. */
const WARMING_SOCKETS = 8

/** Returns whether the last name of each kind resolves, which implies that all are loaded. */
export async function servesLast(
  port: number,
  names: number,
  kinds: readonly Mix[],
  instances: number = INSTANCES,
): Promise<boolean> {
  for (const kind of kinds) {
    const question = questionsAbout(kind, names, instances).at(-1)
    if (question !== undefined && !(await query(port, question))) return false
  }
  return true
}

/** Waits until the last name is there, and the static zone, where `stage` has one. */
export async function waitForLast(port: number, stage: DnsServerSetup): Promise<void> {
  const { names, instances } = stage
  for (let i = 0; i < TRIES; i++) {
    if (await servesLast(port, names, kindsOf(stage), instances)) return
    // It may be collecting garbage of a million registrations.
    await sleep(TRY_AGAIN_MS)
  }
  throw new Error('Cairn does not resolve the registered services')
}

const IDLE_SAMPLE_MS = 500
/** Share of a core, all threads. */
const REST_BELOW = 0.05
const REST_WITHIN_MS = 120_000

/**
 * Waits until the process is idle, so that leftover work such as garbage collection is not
 * measured.
 */
export async function waitForIdle(pid: number): Promise<void> {
  const end = performance.now() + REST_WITHIN_MS
  while (performance.now() < end) {
    const before = readCpu(pid)
    const since = performance.now()
    await sleep(IDLE_SAMPLE_MS)
    const ms = performance.now() - since
    if (cpuSince(pid, before).run / 1e6 / ms < REST_BELOW) return
  }
  console.error(`process ${pid} did not become idle: its first results include other work`)
}

export function kindsOf({ hasStatic }: DnsServerSetup): readonly Mix[] {
  return hasStatic ? ['a', 'static'] : ['a']
}

/** Queries every forwarded name once to fill the cache. */
export async function warm(port: number, names: number): Promise<void> {
  const questions = questionsOf('cache', names).values()
  const work = Array.from({ length: WARMING_SOCKETS }, async () => {
    // All workers take from one iterator.
    for (const question of questions) await queryUntilAnswered(port, question)
  })
  await Promise.all(work)
}

async function queryUntilAnswered(port: number, question: BenchQuestion): Promise<void> {
  for (let i = 0; i < TRIES; i++) {
    if (await query(port, question)) return
    await sleep(20)
  }
  throw new Error(`no response for ${question.name} through the cache`)
}

async function query(port: number, question: BenchQuestion): Promise<boolean> {
  const socket = createSocket('udp4')
  try {
    return await new Promise<boolean>((resolve) => {
      const timer = setTimeout(() => resolve(false), ANSWER_WITHIN_MS)
      socket.once('error', () => resolve(false))
      socket.once('message', (answer) => {
        clearTimeout(timer)
        const isRight = answer.length > 12 && (answer.readUInt8(3) & 15) === 0
        resolve(isRight && answer.readUInt16BE(6) >= question.answers)
      })
      socket.send(encodeQuery(question), port, '127.0.0.1')
    })
  } finally {
    socket.close()
  }
}
