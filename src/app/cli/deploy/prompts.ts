import { createInterface } from 'node:readline/promises'
import type { SecretPrompt } from '../../../adapters/ssh/key-files.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { promptHidden } from '../auth/password.ts'

/** Prompts the operator at the terminal, if there is one. Prompts are shown one at a time. */
export class Prompter {
  readonly isInteractive: boolean = process.stdin.isTTY && process.stderr.isTTY
  readonly #serialize = createSerialQueue()
  /** True once the operator has pressed Ctrl+C at a prompt. Later prompts are then skipped. */
  #isStopped = false

  /** Prompts for a secret without echo. Resolves to undefined if there is no terminal. */
  readonly secret: SecretPrompt = (prompt) => {
    if (!this.isInteractive) return Promise.resolve(undefined)
    return this.#serialize(async () => {
      const secret = this.#isStopped
        ? undefined
        : await this.#awaitReply(promptHidden(`${prompt}: `))
      if (secret === undefined) throw new CairnError('permission_denied', 'cancelled by Ctrl+C')
      return secret
    })
  }

  async confirm(question: string): Promise<boolean> {
    if (!this.isInteractive || this.#isStopped) return false
    const answer = await this.#serialize(async () => {
      using lines = createInterface({ input: process.stdin, output: process.stderr })
      return await this.#awaitReply(lines.question(`${question} [y/N] `))
    })
    return /^y(es)?$/i.test(answer?.trim() ?? '')
  }

  /** Gives exclusive use of the terminal to a task that prompts by itself. */
  async withTerminal<T>(task: () => Promise<T>): Promise<T> {
    return await this.#serialize(task)
  }

  /** Awaits the reply to a prompt. Returns undefined if it is aborted with Ctrl+C. */
  async #awaitReply(answer: Promise<string>): Promise<string | undefined> {
    try {
      return await answer
    } catch (error) {
      if (!(error instanceof Error && error.name === 'AbortError')) throw error
      this.#isStopped = true
      return undefined
    }
  }
}

export type SerialQueue = <T>(work: () => Promise<T>) => Promise<T>

/** Returns a function that runs asynchronous tasks one at a time, in submission order. */
export function createSerialQueue(): SerialQueue {
  let last: Promise<unknown> = Promise.resolve()
  return (work) => {
    const done = last.then(work)
    last = done.catch(() => undefined)
    return done
  }
}
