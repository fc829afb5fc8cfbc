import { SingleBar } from 'cli-progress'
import { sanitizeForTerminal } from './format-output.ts'

/** Returns to the start of the line, and erases the line. */
const CLEAR_LINE = '\r\u001B[K'

/** A progress bar that is drawn only if the output is a terminal. */
export interface Progress extends Disposable {
  /** Increases the total number of steps. */
  add(count: number): void
  step(): void
}

export interface ProgressWithText extends Progress {
  /** Replaces the bar with one line of text, for a wait that has no steps. */
  show(text: string): void
}

export function createProgressBar(stream: NodeJS.WriteStream, verb: string): ProgressWithText {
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
  let isShowingText = false
  const clear = (): void => {
    bar.stop()
    total = 0
    if (isShowingText) stream.write(CLEAR_LINE)
    isShowingText = false
  }
  return {
    add(count) {
      if (count === 0) return
      if (total === 0) bar.start(count, 0)
      total += count
      bar.setTotal(total)
    },
    step: () => bar.increment(),
    show(text) {
      if (!stream.isTTY) return
      clear()
      // A line that wraps could not be erased. A terminal without a size reports 0 columns.
      stream.write(sanitizeForTerminal(text).slice(0, (stream.columns || 80) - 1))
      isShowingText = true
    },
    [Symbol.dispose]: clear,
  }
}
