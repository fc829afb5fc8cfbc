import { run, sleep } from '../process.ts'
import { generate } from './generator.ts'
import type { DnsLoad } from './load-types.ts'
import type { DnsSubject } from './subject-types.ts'

/**
 * The result of checking the generator against a server's counters. The server's count must lie
 * between the answers received and the queries sent.
 */

export interface VerificationResult {
  readonly sent: number
  readonly answered: number
  readonly lost: number
  readonly counted: number
  readonly isRight: boolean
}

export async function verify(at: DnsSubject, load: DnsLoad): Promise<VerificationResult> {
  const before = await readCounter(at)
  // Without a warm-up, all queries of the run are the measured ones.
  const measured = await generate({ ...load, warmupSeconds: 0 })
  await sleep(300)
  const counted = (await readCounter(at)) - before
  const { sent, lost } = measured
  const answered = sent - lost
  const isClean = Object.keys(measured.faults).length === 0
  const isRight = isClean && counted >= answered && counted <= sent
  return { sent, answered, lost, counted, isRight }
}

export function canVerify({ httpPort, control }: DnsSubject): boolean {
  return httpPort !== undefined || control !== undefined
}

async function readCounter(at: DnsSubject): Promise<number> {
  if (at.httpPort !== undefined) return await readCairn(at.httpPort)
  if (at.control === undefined) throw new Error(`${at.subject.name} has no counters`)
  if (at.subject.name === 'unbound') {
    const stats = await run(['unbound-control', '-c', at.control, 'stats_noreset'])
    return sum(stats, /^total\.num\.queries=(\d+)$/gm)
  }
  const out = await run(['knotc', '-s', at.control, 'stats', 'mod-stats.response-code'])
  return sum(out, /^mod-stats\.response-code\[\w+\] = (\d+)$/gm)
}

async function readCairn(httpPort: number): Promise<number> {
  const answer = await fetch(`http://127.0.0.1:${httpPort}/metrics`)
  return sum(await answer.text(), /^cairn_dns_(?:answers|responses)_total(?:\{.*\})? (\d+)$/gm)
}

function sum(text: string, pattern: RegExp): number {
  let total = 0
  for (const match of text.matchAll(pattern)) total += Number(match[1])
  return total
}
