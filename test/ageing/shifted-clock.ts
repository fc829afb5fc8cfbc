import { execFileSync, spawnSync } from 'node:child_process'
import { closeSync, openSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectory } from '../support/server.ts'

export const CAN_SHIFT_CLOCKS: boolean =
  process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0

/** Moves the wall and monotonic clocks of all processes that were started with `env`. */
export class ShiftedClock implements Disposable {
  readonly env: Readonly<Record<string, string>>
  readonly #folder = makeDirectory()
  readonly #file: number
  #offsetNs = 0n
  #slot = 0

  constructor() {
    const library = join(this.#folder, 'clock.so')
    const offsets = join(this.#folder, 'offsets')
    const source = join(import.meta.dirname, 'shifted-clock.c')
    execFileSync('cc', ['-O2', '-shared', '-fPIC', '-o', library, source, '-ldl'])
    this.#file = openSync(offsets, 'w')
    writeSync(this.#file, new BigInt64Array(3))
    this.env = { LD_PRELOAD: library, CLOCK_OFFSET_FILE: offsets }
  }

  get offsetMs(): number {
    return Number(this.#offsetNs / 1_000_000n)
  }

  advance(ms: number): void {
    this.#offsetNs += BigInt(ms) * 1_000_000n
    this.#slot = 1 - this.#slot
    writeSync(this.#file, BigInt64Array.of(this.#offsetNs), 0, 8, 8 * this.#slot)
    writeSync(this.#file, BigInt64Array.of(BigInt(this.#slot)), 0, 8, 16)
  }

  [Symbol.dispose](): void {
    closeSync(this.#file)
    rmSync(this.#folder, { recursive: true })
  }
}
