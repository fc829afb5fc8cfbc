/** What the comparisons at steady rates share. They use fixed ports in a network namespace. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { basename } from 'node:path'
import { parseArgs } from 'node:util'
import { enterNamespaces } from '../test/support/network.ts'
import { readMemoryMib } from './built-server.ts'
import { BenchProcess, describeMachine, pinSelf } from './process.ts'

export const ROUNDS = 3

interface Comparison {
  /** Each row's kind of load, and its rate or size. */
  readonly rows: readonly (readonly [kind: string, size: number])[]
  /** The `cairn` commands of builds, and the names of other programs. */
  readonly subjects: readonly string[]
}

/** Enters a network namespace, and reads the arguments `cost [--rows KIND:SIZE,...] SUBJECT...`. */
export async function beginComparison(defaultRows: string): Promise<Comparison> {
  const options = { rows: { type: 'string', default: defaultRows } } as const
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  if (positionals.length < 2) throw new Error('name the programs to compare: see bench/README.md')
  enterNamespaces()
  await pinSelf()
  console.log(describeMachine())
  const rows = values.rows.split(',').map((row) => {
    const [kind = '', size] = row.split(':')
    return [kind, Number(size)] as const
  })
  return { rows, subjects: positionals.slice(1) }
}

export function isCairn(subject: string): boolean {
  return basename(subject) === 'cairn'
}

/** Starts a program on one core, and waits until it accepts TCP connections. */
export function startOn(core: number, port: number, command: string[]): Promise<BenchProcess> {
  const isReady = async (): Promise<boolean> => {
    const socket = connect(port, '127.0.0.1')
    await once(socket, 'connect')
    socket.destroy()
    return true
  }
  return BenchProcess.start({ name: command[0] ?? '', command, cores: [core], isReady })
}

/** Prints the median and the range of a subject's CPU time per operation, given in nanoseconds. */
export function printCost(
  row: string,
  { name, pid }: Pick<BenchProcess, 'name' | 'pid'>,
  costs: number[],
): void {
  const sorted = costs.toSorted((a, b) => a - b).map((cost) => (cost / 1_000).toFixed(1))
  const time = `${sorted[sorted.length >> 1]} µs (${sorted[0]} to ${sorted.at(-1)})`
  console.log(`${row}, ${name}: ${time}, ${readMemoryMib(pid, 'VmRSS').toFixed(0)} MiB`)
}
