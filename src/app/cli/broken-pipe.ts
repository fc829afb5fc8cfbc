/** Error codes which mean that the reader of the output has gone. */
const CLOSED_PIPE_CODES = new Set(['EPIPE', 'ERR_STREAM_DESTROYED'])

/**
 * Keeps a command running when the reader of its output exits early, as `head` does, because the
 * command may be in the middle of a change. Other output errors, such as a full disk, are printed
 * once and set exit code 1.
 */
export function ignoreBrokenPipe(printError: (text: string) => void): void {
  process.stderr.on('error', () => undefined)
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (CLOSED_PIPE_CODES.has(error.code ?? '') || process.exitCode === 1) return
    process.exitCode = 1
    printError(`cairn: cannot write to standard output: ${error.message}\n`)
  })
}
