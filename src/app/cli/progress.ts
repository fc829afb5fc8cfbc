import { SingleBar } from 'cli-progress'

/** A progress bar that is drawn only if the output is a terminal. */
export interface Progress extends Disposable {
  /** Increases the total number of steps. */
  add(count: number): void
  step(): void
}

export function createProgressBar(stream: NodeJS.WriteStream, verb: string): Progress {
  const bar = new SingleBar({
    stream,
    noTTYOutput: false,
    // Leave the terminal's modes unchanged, so that an interruption needs no cleanup.
    hideCursor: false,
    linewrap: true,
    clearOnComplete: true,
    format: `${verb} [{bar}] {value}/{total}, {eta_formatted} left`,
  })
  let total = 0
  return {
    add(count) {
      if (count === 0) return
      if (total === 0) bar.start(count, 0)
      total += count
      bar.setTotal(total)
    },
    step: () => bar.increment(),
    [Symbol.dispose]: () => bar.stop(),
  }
}
